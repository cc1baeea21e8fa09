package io.elastickv.embedded.workloads;

import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.EphemeralEntry;
import io.elastickv.api.OrderedCodecs;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.awaitility.core.ConditionTimeoutException;

/**
 * Writes ephemeral entries, and replaces some of these entries with permanent values. An ephemeral entry must be
 * visible for as long as its lease lasts, and must disappear after the entry has ended. Every permanent value must
 * stay.
 */
public final class EphemeralWorkload extends Workload {
    private static final Duration LEASE = Duration.ofSeconds(2);
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final Bytes EPHEMERAL = Bytes.utf8("ephemeral");
    private static final Bytes PERMANENT = Bytes.utf8("permanent");

    private final AtomicLong keys = new AtomicLong();
    private final AtomicLong written = new AtomicLong();
    private final AtomicLong lost = new AtomicLong();
    private final Set<Long> replaced = ConcurrentHashMap.newKeySet();

    public EphemeralWorkload(List<ElastickvNode> nodes, long seed) {
        super(nodes, seed);
        repeat(2, (node, random) -> live(node, map(nodes.get(random.nextInt(nodes.size()))), random));
    }

    private static DistributedMap<Long, Bytes> map(ElastickvNode node) {
        return node.map("presence", OrderedCodecs.int64(), Codecs.bytes());
    }

    private void live(ElastickvNode owner, DistributedMap<Long, Bytes> observer, SplittableRandom random) {
        long key = keys.incrementAndGet();
        EphemeralEntry entry = owner.coordination().withLease(LEASE).putEphemeral(observer.storeKey(key), EPHEMERAL);
        written.incrementAndGet();
        try {
            // Keep some entries for longer than one lease period. A fault then makes some of these entries lose their
            // lease.
            pause(random, random.nextInt(30) == 0 ? 4_000 : 50);
            if (observer.get(key).isEmpty()) {
                await("the end of entry " + key + ", whose value has disappeared")
                        .atMost(PATIENCE)
                        .until(entry.ended()::isDone);
            } else if (random.nextInt(4) == 0) {
                observer.put(key, PERMANENT);
                replaced.add(key);
            }
        } finally {
            // The value of an entry that has lost its lease must disappear without a call to close().
            if (entry.ended().isDone()) {
                lost.incrementAndGet();
            } else {
                entry.close();
            }
        }
    }

    private static Set<Long> keysWith(ElastickvNode node, Bytes value) {
        return map(node).withTimeout(PATIENCE).range().stream()
                .filter(entry -> entry.getValue().equals(value))
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
    }

    @Override
    long check(ElastickvNode node) {
        try {
            await().atMost(PATIENCE).until(() -> keysWith(node, EPHEMERAL).isEmpty());
        } catch (ConditionTimeoutException e) {
            expect(false, "ephemeral values were left over: " + keysWith(node, EPHEMERAL));
        }
        Set<Long> permanent = keysWith(node, PERMANENT);
        replaced.forEach(key -> expect(permanent.contains(key), "the permanent value of " + key + " was deleted"));
        return written.get();
    }

    @Override
    public String toString() {
        return lost + " ended before they were closed, " + replaced.size() + " replaced";
    }
}
