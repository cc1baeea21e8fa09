package io.elastickv.embedded.workloads;

import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Election;
import io.elastickv.api.Fence;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * Runs candidates that enter an election, lead for a while, and resign. Each token must belong to one leader, and two
 * candidates must never lead at the same time.
 */
public final class ElectionWorkload extends Workload {
    private final Tenures tenures = new Tenures();
    private final Set<Long> tokens = ConcurrentHashMap.newKeySet();

    public ElectionWorkload(List<ElastickvNode> nodes, long seed) {
        super(nodes, seed);
        repeat(3, (node, random) -> {
            BlockingQueue<Fence> elected = new LinkedBlockingQueue<>();
            try (Election election = node.coordination()
                    .withLease(Duration.ofSeconds(1))
                    .elect("leader", fence -> {
                        expect(tokens.add(fence.token()), "two holders of " + fence);
                        elected.add(fence);
                    })) {
                Fence fence = elected.poll(3, TimeUnit.SECONDS);
                if (fence != null) {
                    tenures.hold(
                            fence,
                            () -> election.leadership().equals(Optional.of(fence)),
                            random.nextInt(10) == 0 ? 2_000 : 50);
                }
            }
        });
    }

    @Override
    long check(ElastickvNode node) {
        return tenures.check(this);
    }

    @Override
    public String toString() {
        return tenures.toString();
    }
}
