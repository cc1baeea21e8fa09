package io.elastickv.embedded.internal.servicestate;

import io.elastickv.embedded.internal.command.Blocker;
import io.elastickv.embedded.internal.storage.engine.ByteKey;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The keys that a blocked write waits for. New transactions do not get to read them for a moment; otherwise their locks
 * could overlap for ever. Only queries depend on it, so replicas need not agree.
 */
public final class WaitingWriters {
    /** No key is empty. */
    static final ByteKey ALL_KEYS = new ByteKey(new byte[0]);

    /** Longer than a blocked write pauses. */
    private static final long PATIENCE_MILLIS = 100;

    private record Waiting(Blocker blocker, long untilMillis) {}

    private final Map<ByteKey, Waiting> waiting = new HashMap<>();

    /** @param blocker null if the write has got through */
    void note(ByteKey key, @Nullable Blocker blocker, long nowMillis) {
        if (blocker == null) {
            waiting.remove(key);
        } else {
            waiting.put(key, new Waiting(blocker, nowMillis + PATIENCE_MILLIS));
        }
    }

    boolean isEmpty(long nowMillis) {
        forgetOld(nowMillis);
        return waiting.isEmpty();
    }

    private void forgetOld(long nowMillis) {
        if (!waiting.isEmpty()) {
            waiting.values().removeIf(one -> one.untilMillis <= nowMillis);
        }
    }

    /** What a writer of one of these keys waits for. */
    public Optional<Blocker> of(List<byte[]> keys, long nowMillis) {
        return isEmpty(nowMillis)
                ? Optional.empty()
                : Stream.concat(Stream.of(ALL_KEYS), keys.stream().map(ByteKey::new))
                        .flatMap(key -> Stream.ofNullable(waiting.get(key)))
                        .map(Waiting::blocker)
                        .findFirst();
    }
}
