package io.elastickv.benchmarks;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.benchmarks.cluster.ChildJvm;
import io.elastickv.benchmarks.measure.ThreadLoad;
import io.elastickv.benchmarks.measure.Workload;
import io.elastickv.samples.LocalCluster;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Runs the lease holder or the two surviving nodes in a separate JVM on behalf of {@link HolderFailures}. */
final class HolderFailureMain {
    /** The writers must be slower than {@link LeaseReader}, or the holder would return its leases. */
    private static final long WRITE_PAUSE_NANOS = 10_000_000;

    private final List<ElastickvNode> nodes;
    private final AtomicLong longestPutNanos = new AtomicLong();
    private @Nullable LeaseReader reader;
    private @Nullable ThreadLoad writers;

    private HolderFailureMain(String[] members) {
        nodes = Stream.of(members)
                .map(member -> LocalCluster.Member.parse(member)
                        .builder()
                        .shards(8)
                        .leaseReads()
                        .start())
                .toList();
        nodes.forEach(node -> node.awaitReady(Duration.ofMinutes(2)));
    }

    /** Each argument is a member to start. */
    public static void main(String[] args) {
        ChildJvm.serve(() -> new HolderFailureMain(args)::answer);
    }

    private Object answer(String[] request) throws InterruptedException {
        return switch (request[0]) {
            case "hold" -> hold(Integer.parseInt(request[1]));
            case "write" -> startWriters(request[1]);
            case "stop" -> {
                ContenderMain.requireNoFailures(Objects.requireNonNull(writers).stopAndCountFailed());
                yield longestPutNanos.get() / 1e6;
            }
            default -> throw new IllegalArgumentException("unknown request " + request[0]);
        };
    }

    private String hold(int roundTripMicros) throws InterruptedException {
        if (reader == null) {
            reader = new LeaseReader(nodes, roundTripMicros);
        }
        reader.awaitLeases();
        return "done";
    }

    /** Starts a writer for each shard, and returns their number. */
    private int startWriters(String holder) throws InterruptedException {
        ElastickvNode first = nodes.get(0);
        List<Bytes> keys = LeaseReader.keyOfEachShard(first, "written-");
        if (keys.stream().allMatch(key -> leaderOf(key).orElse(holder).equals(holder))) {
            throw new IllegalStateException("the surviving nodes lead no shard");
        }
        Bytes value = Workload.value(0, 100);
        boolean[] ledByHolder = new boolean[keys.size()];
        writers = new ThreadLoad(keys.size(), thread -> {
            ElastickvNode node = nodes.get(ThreadLocalRandom.current().nextInt(nodes.size()));
            LockSupport.parkNanos(WRITE_PAUSE_NANOS);
            // A put to a shard that the holder leads would measure the failure of a leader.
            // Without a leader, the last known leader decides, so that an election among the survivors counts.
            leaderOf(keys.get(thread)).ifPresent(leader -> ledByHolder[thread] = leader.equals(holder));
            long startNanos = System.nanoTime();
            node.store().put(keys.get(thread), value);
            if (!ledByHolder[thread]) {
                longestPutNanos.accumulateAndGet(System.nanoTime() - startNanos, Math::max);
            }
        });
        writers.awaitSteady();
        longestPutNanos.set(0);
        return keys.size();
    }

    private Optional<String> leaderOf(Bytes key) {
        return nodes.get(0).cluster().explain(key).leader();
    }
}
