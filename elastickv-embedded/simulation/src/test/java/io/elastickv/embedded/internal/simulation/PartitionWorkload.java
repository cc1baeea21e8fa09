package io.elastickv.embedded.internal.simulation;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;

import io.elastickv.embedded.history.Operation.Outcome;
import io.elastickv.embedded.history.Verdict.Answer;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.command.query.RangePage;
import io.elastickv.embedded.internal.simulation.PartitionRequest.Bound;
import io.elastickv.embedded.internal.simulation.PartitionRequest.Page;
import io.elastickv.embedded.internal.simulation.PartitionRequest.Range;
import io.elastickv.embedded.internal.simulation.RangeCoverage.Situation;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** Generates the operations on partitions, records their results, and checks the history of each partition. */
final class PartitionWorkload {

    /** The name of the property in a {@link Violation}. */
    static final String PROPERTY = "range linearizability";

    /** A history that needs more checker steps counts as undecided. */
    private static final long MAX_STEPS = 50_000;

    /** Only these keys expire, because each expiring entry doubles the states that the checker must consider. */
    private static final List<Integer> EXPIRING_KEYS = List.of(0, 23, Partition.KEYS - 1);

    final RangeCoverage coverage;

    private final Simulation simulation;
    private final SplittableRandom random;
    private final Map<Partition, PartitionHistory> histories = new LinkedHashMap<>();

    /** The calls that continue earlier pages at their cursors. */
    private final Queue<Call> nextPages = new ArrayDeque<>();

    private int values;
    private boolean expiryIsOver;

    PartitionWorkload(Simulation simulation, SplittableRandom random) {
        this.simulation = simulation;
        this.random = random;
        coverage = new RangeCoverage(simulation.time);
        Partition.ALL.forEach(partition -> histories.put(partition, new PartitionHistory()));
    }

    // ---- background work

    /** Starts the stores' background work. In some seeds the work is so rare that deleted entries stay for seconds. */
    void startUpkeep() {
        maintainAfter((random.nextBoolean() ? 100 : 4_000) * MILLI);
    }

    private void maintainAfter(long maxPauseNanos) {
        simulation.time.after(1 + random.nextLong(maxPauseNanos), () -> {
            SimProcess process = simulation
                    .nodes
                    .get(random.nextInt(simulation.nodes.size()))
                    .process();
            if (process != null && process.isRunning()) {
                process.replicas.values().forEach(this::maintain);
            }
            maintainAfter(maxPauseNanos);
        });
    }

    private void maintain(Replica replica) {
        if (random.nextInt(8) == 0) {
            replica.machine.compact();
        }
        for (int steps = random.nextInt(4); steps > 0 && replica.machine.maintain(); steps--) {
            coverage.count(Situation.UPKEEP_STEP);
        }
    }

    // ---- generating operations

    /** Returns the mean pause between two operations, which is shorter while shards are split, merged or moved. */
    long thinkNanos() {
        return simulation.scenario.thinkNanos / (simulation.catalog().running().isEmpty() ? 1 : 3);
    }

    Call nextCall() {
        Call nextPage = nextPages.poll();
        return nextPage != null
                ? nextPage
                : Partition.ALL.get(random.nextInt(Partition.ALL.size())).call(nextRequest());
    }

    private PartitionRequest nextRequest() {
        int dice = random.nextInt(100);
        int key = random.nextInt(Partition.KEYS);
        if (dice < 12) {
            return new PartitionRequest.Put(random.nextInt(6), Partition.KEYS - 1 - random.nextInt(6), value(), 0);
        } else if (dice < 22) {
            return new PartitionRequest.Put(key, key, value(), 0);
        } else if (dice < 28) {
            int expiring = EXPIRING_KEYS.get(random.nextInt(EXPIRING_KEYS.size()));
            long ttlMillis = 1 + random.nextLong(simulation.scenario.maxTtlMillis);
            return new PartitionRequest.Put(expiring, expiring, value(), ttlMillis);
        } else if (dice < 33) {
            return new PartitionRequest.Delete(key);
        } else if (dice < 48) {
            return new PartitionRequest.DeleteRange(range());
        } else if (dice < 53) {
            return new PartitionRequest.Get(key);
        } else if (dice < 68) {
            return new PartitionRequest.Count(range());
        }
        return new Page(range(), random.nextBoolean(), dice < 78 ? 1 : 2 + random.nextInt(Partition.KEYS));
    }

    /** Returns a range that covers most of the partition, or a range with arbitrary bounds, which may be empty. */
    private Range range() {
        int reach = random.nextBoolean() ? 6 : Partition.KEYS;
        return new Range(bound(random.nextInt(reach)), bound(Partition.KEYS - 1 - random.nextInt(reach)));
    }

    private @Nullable Bound bound(int key) {
        return random.nextInt(4) == 0 ? null : new Bound(key, random.nextBoolean());
    }

    private String value() {
        return "v" + values++;
    }

    /** Returns the call that reads a whole partition after every time to live has passed. */
    Call finalRead(Partition partition) {
        expiryIsOver = true;
        return partition.call(new Page(Range.ALL, false, Partition.KEYS + 1));
    }

    // ---- recording results

    void written(Call.InPartition call, Outcome outcome, @Nullable CommandResult result, long invokedNanos) {
        if (outcome == Outcome.OK) {
            completed(call, Partition.resultOf(call.request(), Objects.requireNonNull(result)), invokedNanos);
        } else if (outcome == Outcome.UNKNOWN) {
            history(call).addUnknown(call.request(), invokedNanos);
            coverage.count(Situation.UNKNOWN_WRITE);
        }
    }

    void answered(Call.InPartition call, QueryResult result, long invokedNanos) {
        if (result instanceof RangePage page && call.request() instanceof Page request) {
            answered(call, request, page, invokedNanos);
        } else if (result instanceof QueryResult.Count count) {
            completed(call, count.count(), invokedNanos);
        } else if (result instanceof QueryResult.Value found) {
            StoredValue value = found.value();
            completed(call, value == null ? List.of() : List.of(Partition.text(value)), invokedNanos);
        } else {
            simulation.oracle.violated(PROPERTY, call + " received the unexpected result " + result);
        }
    }

    /**
     * Records a page of results as a read of the whole key range that the page covers. The last page has no cursor and
     * covers the whole requested range. Any other page covers the keys up to its cursor.
     */
    private void answered(Call.InPartition call, Page request, RangePage page, long invokedNanos) {
        Partition partition = call.partition();
        List<Map.Entry<Integer, String>> entries = partition.entries(page);
        byte[] resumeKey = page.resumeKey();
        boolean outside = entries.stream().anyMatch(entry -> !request.range().contains(entry.getKey()));
        if (outside || (resumeKey == null ? entries.size() > request.limit() : entries.size() != request.limit())) {
            simulation.oracle.violated(PROPERTY, call + " ignored its bounds or its limit and returned " + entries);
        }
        if (expiryIsOver && entries.stream().anyMatch(history(call)::expires)) {
            simulation.oracle.violated("expiry", call + " returned an entry that should have expired: " + entries);
        }
        Page covered = new Page(request.range(), request.reverse(), Integer.MAX_VALUE);
        if (resumeKey != null) {
            covered = request.through(partition.sortKey(resumeKey));
            if (random.nextInt(3) == 0) {
                nextPages.add(partition.call(request.beyond(partition.sortKey(resumeKey))));
            }
        }
        completed(new Call.InPartition(partition, covered), entries, invokedNanos);
    }

    private void completed(Call.InPartition call, Object result, long invokedNanos) {
        history(call).addCompleted(call.request(), result, invokedNanos, simulation.time.now());
        coverage.completed(call, result, invokedNanos);
        simulation.note(result.hashCode());
    }

    private PartitionHistory history(Call.InPartition call) {
        return Objects.requireNonNull(histories.get(call.partition()));
    }

    /**
     * Checks the history of each partition.
     *
     * @throws Violation if a history is not linearizable
     */
    void check() {
        histories.forEach((partition, history) -> {
            Answer answer = history.check(MAX_STEPS);
            if (answer == Answer.NOT_LINEARIZABLE) {
                throw new Violation(PROPERTY, "partition " + partition.prefix() + ": " + history.explainFailure());
            } else if (answer == Answer.UNDECIDED) {
                simulation.histories.undecided++;
            }
        });
    }
}
