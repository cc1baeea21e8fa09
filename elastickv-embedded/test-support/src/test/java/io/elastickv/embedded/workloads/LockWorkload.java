package io.elastickv.embedded.workloads;

import io.elastickv.api.Batch;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedSemaphore;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Grant;
import io.elastickv.api.KeyValueStore;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Runs lock holders that read a counter and increment the counter with a fenced write. A fenced write must fail unless
 * the writer still holds the lock. Some holders deliberately write after losing or releasing the lock. No counter value
 * may be issued twice. Half of the lock acquisitions are asynchronous.
 */
public final class LockWorkload extends Workload {
    private final Tenures tenures = new Tenures();
    private final Map<Bytes, ConcurrentSkipListMap<Long, Long>> tokensByCount = Map.of(
            Bytes.utf8("{lock}count"),
            new ConcurrentSkipListMap<>(),
            Bytes.utf8("count"),
            new ConcurrentSkipListMap<>());
    private final AtomicInteger refused = new AtomicInteger();

    public LockWorkload(List<ElastickvNode> nodes, long seed) {
        super(nodes, seed);
        repeat(4, (node, random) -> {
            Optional<Grant> granted = random.nextBoolean()
                    ? mutex(node).tryAcquire(Duration.ofSeconds(3))
                    : acquireOrCancel(mutex(node), random.nextInt(4) == 0 ? random.nextInt(50) : 3_000);
            try (Grant grant = granted.orElse(null)) {
                if (grant != null) {
                    count(grant, nodes.get(random.nextInt(nodes.size())).store(), random);
                }
            }
        });
    }

    private static DistributedSemaphore mutex(ElastickvNode node) {
        return node.coordination().withLease(Duration.ofSeconds(2)).mutex("{lock}");
    }

    /**
     * Requests the lock asynchronously, and cancels the request after a short wait. The cancellation races with the
     * grant of the lock. If the two coincide, the lock must not stay held without an owner.
     */
    private static Optional<Grant> acquireOrCancel(DistributedSemaphore mutex, long waitMillis) {
        try {
            return Optional.ofNullable(mutex.acquireAsync()
                    .completeOnTimeout(null, waitMillis, TimeUnit.MILLISECONDS)
                    .join());
        } catch (CompletionException e) {
            throw e.getCause() instanceof ElastickvException cause ? cause : e;
        }
    }

    private void count(Grant grant, KeyValueStore store, SplittableRandom random) {
        Bytes key = Bytes.utf8(random.nextBoolean() ? "{lock}count" : "count");
        long next = store.get(key)
                        .map(found -> Codecs.int64().decode(found.value()))
                        .orElse(0L)
                + 1;
        tenures.hold(grant.fence(), grant::isHeld, random.nextInt(200) == 0 ? 3_000 : 2);
        if (random.nextInt(8) == 0) {
            grant.close();
            pause(random, 50);
        }
        if (store.execute(Batch.builder()
                        .require(grant.fence())
                        .put(key, Codecs.int64().encode(next))
                        .build())
                .applied()) {
            expect(
                    tokensByCount.get(key).put(next, grant.fence().token()) == null,
                    "count " + next + " was written twice");
        } else {
            refused.incrementAndGet();
        }
    }

    @Override
    long check(ElastickvNode node) throws InterruptedException {
        Optional<Grant> last = mutex(node).tryAcquire(Duration.ofSeconds(30));
        expect(last.isPresent(), "the lock stayed held after all holders had closed their grants");
        last.ifPresent(Grant::close);
        tokensByCount
                .values()
                .forEach(tokens -> expect(
                        List.copyOf(tokens.values())
                                .equals(tokens.values().stream().sorted().toList()),
                        "an older token has written after a newer one"));
        return tenures.check(this);
    }

    @Override
    public String toString() {
        return tenures + ", " + refused + " late writes refused";
    }
}
