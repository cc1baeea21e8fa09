package io.elastickv.embedded.workloads;

import io.elastickv.api.Change;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Watch;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/**
 * Starts watchers on a map while the map is being written. Each watcher receives the map's current entries and then its
 * changes. A watcher must never miss a key, see a key revert to an older value, or miss a write.
 */
public final class MirrorWorkload extends Workload {
    /** Enough keys that the initial state is delivered in several steps. */
    private static final int KEYS = 3_000;

    private static final int HOT_KEYS = 30;
    private static final long PATIENCE_NANOS = 10_000_000_000L;

    private final AtomicLong synced = new AtomicLong();

    public MirrorWorkload(List<ElastickvNode> nodes, long seed) {
        super(nodes, seed);
        map(nodes.get(0))
                .withTimeout(Duration.ofSeconds(30))
                .putAll(LongStream.range(0, KEYS).boxed().collect(Collectors.toMap(key -> key, key -> 0L)));
        repeat(1, (node, random) -> map(node).merge(random.nextLong(HOT_KEYS), 1L, Long::sum));
        repeat(1, this::mirror);
    }

    private static DistributedMap<Long, Long> map(ElastickvNode node) {
        return node.map("mirrored", Codecs.int64(), Codecs.int64());
    }

    private void mirror(ElastickvNode node, SplittableRandom random) throws InterruptedException {
        Map<Long, Long> counts = new HashMap<>();
        CountDownLatch complete = new CountDownLatch(1);
        Consumer<Change<Long, Long>> listener = change -> {
            if (change.kind() == Change.Kind.SYNCED) {
                expect(counts.size() == KEYS, "synced with " + counts.size() + " keys");
                complete.countDown();
            } else if (change.kind() == Change.Kind.RESET) {
                expect(counts.isEmpty(), "a reset, although the history has room");
            } else {
                Long before = counts.put(change.key(), change.value());
                expect(before == null || change.value() == before + 1, change.value() + " after " + before);
                if (change.key() < HOT_KEYS) {
                    LockSupport.parkNanos(5_000_000); // Lets writes overtake the delivery of the state.
                }
            }
        };
        try (Watch.Registration ignored =
                map(node).watch().withState().listen(listener, failure -> expect(false, "ended: " + failure))) {
            if (complete.await(PATIENCE_NANOS, TimeUnit.NANOSECONDS)) {
                synced.incrementAndGet();
                pause(random, 2_000);
            }
        }
    }

    @Override
    long check(ElastickvNode node) throws InterruptedException {
        mirror(node, new SplittableRandom(0));
        return synced.get();
    }

    @Override
    public String toString() {
        return "each a state of " + KEYS + " keys";
    }
}
