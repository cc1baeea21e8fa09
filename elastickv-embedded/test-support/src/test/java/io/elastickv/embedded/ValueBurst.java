package io.elastickv.embedded;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.NotAppliedException;
import io.elastickv.api.OutcomeUnknownException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** Writes many large values concurrently, and reports the outcome of each write as one character. */
public final class ValueBurst {

    /** The write was acknowledged. */
    public static final char WRITTEN = 'w';
    /** The write was rejected, and must have had no effect. */
    public static final char REFUSED = 'r';
    /** The write may or may not have been applied. */
    static final char UNKNOWN = 'u';
    /** The write failed in a way that a caller should never see. */
    public static final char WRONG = '!';

    private ValueBurst() {}

    public static Bytes key(String prefix, int i) {
        return Bytes.utf8(prefix + i);
    }

    /** Writes {@code count} values of {@code bytes} bytes at once, and waits for all answers. */
    public static String run(KeyValueStore store, String prefix, int count, int bytes) {
        Bytes value = Bytes.copyOf(new byte[bytes]);
        List<CompletableFuture<Character>> fates = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            fates.add(store.withTimeout(Duration.ofSeconds(20))
                    .async()
                    .put(key(prefix, i), value)
                    .handle((version, failure) -> {
                        if (failure == null) {
                            return WRITTEN;
                        }
                        if (failure instanceof NotAppliedException) {
                            return REFUSED;
                        }
                        return failure instanceof OutcomeUnknownException ? UNKNOWN : WRONG;
                    }));
        }
        return fates.stream().map(fate -> fate.join().toString()).collect(Collectors.joining());
    }
}
