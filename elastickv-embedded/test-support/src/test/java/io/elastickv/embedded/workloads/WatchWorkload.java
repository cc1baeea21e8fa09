package io.elastickv.embedded.workloads;

import io.elastickv.api.Change;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.NotAppliedException;
import io.elastickv.api.Watch;
import io.elastickv.api.WatchCursor;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Runs writers that put and remove entries of a map, and a watcher that repeatedly resumes from its cursor on a
 * different node.
 */
public final class WatchWorkload extends Workload {
    private static final int KEYS = 64;

    private final AtomicLong values = new AtomicLong();

    /** Each event is identified by the unique value that it writes or removes. */
    private final Set<String> acknowledged = ConcurrentHashMap.newKeySet();

    private final Set<String> notApplied = ConcurrentHashMap.newKeySet();
    private final Set<String> seen = ConcurrentHashMap.newKeySet();
    private final Map<Long, Change<Long, Long>> last = new HashMap<>();
    private WatchCursor cursor;
    private int restarts;

    public WatchWorkload(List<ElastickvNode> nodes, long seed) {
        super(nodes, seed);
        cursor = map(nodes.get(0)).withTimeout(Duration.ofSeconds(30)).watch().now();
        repeat(3, (node, random) -> write(map(node), random.nextLong(KEYS), random.nextInt(4) == 0));
        repeat(1, (node, random) -> follow(node, random.nextInt(1, 400), 200));
    }

    private static DistributedMap<Long, Long> map(ElastickvNode node) {
        return node.map("watched", Codecs.int64(), Codecs.int64());
    }

    private void write(DistributedMap<Long, Long> map, long key, boolean removes) {
        if (removes) {
            map.getAndRemove(key).ifPresent(value -> acknowledged.add("DELETE " + value));
            return;
        }
        long value = values.incrementAndGet();
        try {
            map.put(key, value);
            acknowledged.add("PUT " + value);
        } catch (NotAppliedException e) {
            notApplied.add("PUT " + value);
        }
    }

    /**
     * Watches the map until {@code events} events have been processed, and ignores any further events that have
     * arrived. Stops earlier if no event arrives for {@code silenceMillis}.
     */
    private void follow(ElastickvNode node, int events, long silenceMillis) throws InterruptedException {
        restarts++;
        BlockingQueue<Change<Long, Long>> arrived = new LinkedBlockingQueue<>();
        try (Watch.Registration ignored =
                map(node).watch().from(WatchCursor.of(cursor.text())).listen(arrived::add)) {
            Change<Long, Long> change;
            for (int i = 0; i < events && (change = arrived.poll(silenceMillis, TimeUnit.MILLISECONDS)) != null; i++) {
                take(change);
            }
        }
    }

    private void take(Change<Long, Long> change) {
        cursor = change.cursor();
        Change<Long, Long> before = last.put(change.key(), change);
        expect(change.key() != null, "a reset, although the history has room");
        expect(before == null || before.version() < change.version(), "out of order: " + change.version());
        String event = change.kind() + " "
                + (change.kind() == Change.Kind.DELETE && before != null ? before.value() : change.value());
        expect(seen.add(event), "seen twice: " + event);
    }

    @Override
    long check(ElastickvNode node) throws InterruptedException {
        long deadlineNanos = System.nanoTime() + Duration.ofSeconds(15).toNanos();
        while (!seen.containsAll(acknowledged) && System.nanoTime() < deadlineNanos) {
            follow(node, Integer.MAX_VALUE, 500);
        }
        acknowledged.forEach(event -> expect(seen.contains(event), "never seen: " + event));
        notApplied.forEach(event -> expect(!seen.contains(event), "refused, and seen: " + event));
        return seen.size();
    }

    @Override
    public String toString() {
        return restarts + " restarts of the watcher";
    }
}
