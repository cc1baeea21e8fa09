package io.elastickv.embedded.internal.lifecycle.shipping.stored;

import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.shared.MeetingStore;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Reads the tail records once, in ascending order. Waiting writes stall meanwhile, so a slow meeting place is asked for
 * several records at a time. A record that was read ahead is at worst outdated, which a compare-and-set detects.
 */
final class TailReader {
    private static final long SLOW_NANOS = 200_000_000L;
    private static final int READ_AHEAD = 8;

    private final MeetingStore place;
    private final @Nullable Environment environment;
    private final long startNanos;
    private final Queue<CompletableFuture<Optional<MeetingStore.Entry>>> ahead = new ArrayDeque<>();
    private int requested;

    /** Creates a reader, which uses only the calling thread if the environment is null. */
    TailReader(MeetingStore place, @Nullable Environment environment) {
        this.place = place;
        this.environment = environment;
        this.startNanos = environment == null ? 0 : environment.nanoTime();
    }

    /** Returns the next record, or null if that record does not exist. Blocks. */
    MeetingStore.@Nullable Entry next() throws IOException {
        if (environment == null || environment.nanoTime() - startNanos < SLOW_NANOS) {
            return place.read(ShippedLog.tailName(requested++)).orElse(null);
        }
        while (ahead.size() < READ_AHEAD && requested < ShippedLog.TAIL_RECORDS) {
            ahead.add(request(environment, ShippedLog.tailName(requested++)));
        }
        return IoTasks.join(environment, ahead.remove()).orElse(null);
    }

    private CompletableFuture<Optional<MeetingStore.Entry>> request(Environment threads, String name) {
        return IoTasks.start(task -> threads.startThread("elastickv-meeting-place", task), () -> place.read(name));
    }
}
