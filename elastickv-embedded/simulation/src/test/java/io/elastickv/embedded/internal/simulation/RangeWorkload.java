package io.elastickv.embedded.internal.simulation;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.KeyRange;
import io.elastickv.api.OrderedCodecs;
import io.elastickv.api.PartitionedMap;
import io.elastickv.api.Transaction;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Function;

/**
 * Runs two kinds of transactions that read key ranges. Both kinds give a wrong result after a phantom read, which
 * misses a concurrently inserted key.
 *
 * <ul>
 *   <li>Each transaction finds the highest number in two partitions, and inserts the next number under a new key. No
 *       two transactions write the same key. Only the validation of the ranges that were read can therefore stop two
 *       transactions from inserting the same number.
 *   <li>Plain puts add jobs to a queue, and a transaction removes the first job.
 * </ul>
 */
final class RangeWorkload extends Workload {

    static final String PROPERTY = "phantoms";

    private static final List<String> PARTITIONS = List.of("left", "right");
    private static final String QUEUE = "queue";
    private static final int ALL = 1_000;
    private static final long NO_JOB = Long.MAX_VALUE;

    /** A sort key consists of a number or a priority, followed by the ID of the call that wrote the entry. */
    private static final int IDS = 10_000;

    private final Map<Long, ServiceCall> inserts = new LinkedHashMap<>();
    private final Map<Long, ServiceCall> addedJobs = new LinkedHashMap<>();
    private final Map<ServiceCall, Long> takenJobs = new LinkedHashMap<>();
    private final List<Long> finalNumbers = new ArrayList<>();
    private final Set<Long> finalJobs = new HashSet<>();
    private long lastId;

    RangeWorkload(ServiceRun run, SplittableRandom random) {
        super(run, random);
    }

    private static PartitionedMap<String, Long, String> map(ClientLayer client) {
        return client.partitionedMap("ranges", OrderedCodecs.string(), OrderedCodecs.int64(), Codecs.utf8());
    }

    @Override
    void startCall(ClientLayer client) {
        if (!client.isUpgraded()) {
            addJob(client); // Transactions can read ranges only with cluster version 3.
            return;
        }
        switch (random.nextInt(4)) {
            case 0 -> addJob(client);
            case 1 -> takeJob(client);
            default -> insertNextNumber(client);
        }
    }

    /**
     * Returns the key that a transaction announces to the store before it starts. Half of the transactions announce the
     * same key, which allows the store to run them as one batch with a single commit. The workload thus tests that a
     * range read sees the writes of earlier transactions in the same batch.
     */
    private List<Bytes> declaredKey() {
        return keys(random.nextBoolean() ? "shared" : "own" + lastId);
    }

    private void insertNextNumber(ClientLayer client) {
        PartitionedMap<String, Long, String> map = map(client);
        long id = ++lastId;
        String partition = anyOf(PARTITIONS);
        boolean readsAll = random.nextBoolean();
        if (inserts.values().stream().anyMatch(ServiceCall::isInProgress)) {
            run.reached(ServiceSituation.CONCURRENT_RANGE_INSERTS);
        }
        ServiceCall call = run.call(client, "insert " + id + " into " + partition);
        inserts.put(id, call);
        Function<Transaction, Bytes> body = tx -> {
            List<Long> seen = new ArrayList<>();
            for (String each : PARTITIONS) {
                KeyRange<Long, String> range = map.partition(each);
                tx.list(readsAll ? range : range.reversed(), readsAll ? ALL : 1)
                        .forEach(entry -> seen.add(entry.getKey()));
            }
            if (readsAll) {
                checkNumbers(call.toString(), seen);
            }
            long number = seen.stream().mapToLong(key -> key / IDS + 1).max().orElse(0);
            tx.put(map, new PartitionedMap.Key<>(partition, number * IDS + id), "");
            return bytes(number);
        };
        run.transactions.startBlocking(call, declaredKey(), body, number -> {});
    }

    private void checkNumbers(String reader, List<Long> keys) {
        List<Long> sorted = keys.stream().sorted().toList();
        for (int i = 0; i < sorted.size(); i++) {
            if (sorted.get(i) / IDS != i) {
                run.violated(PROPERTY, reader + " found a number twice or not at all in the keys " + sorted);
            }
        }
    }

    private void addJob(ClientLayer client) {
        long job = random.nextLong(10) * IDS + ++lastId;
        ServiceCall call = run.call(client, "put of job " + job);
        addedJobs.put(job, call);
        call.async(() -> map(client).async().put(new PartitionedMap.Key<>(QUEUE, job), ""), version -> {});
    }

    private void takeJob(ClientLayer client) {
        PartitionedMap<String, Long, String> map = map(client);
        ServiceCall call = run.call(client, "take " + ++lastId + " of the first job");
        Function<Transaction, Bytes> body = tx -> {
            Optional<Long> job = tx.first(map.partition(QUEUE)).map(Map.Entry::getKey);
            job.ifPresent(key -> tx.delete(map, new PartitionedMap.Key<>(QUEUE, key)));
            return bytes(job.orElse(NO_JOB));
        };
        run.transactions.startBlocking(call, declaredKey(), body, result -> {
            long job = number(Optional.of(result), NO_JOB);
            if (job != NO_JOB && takenJobs.containsValue(job)) {
                run.violated("exactly once", call + " received job " + job + ", which another call has received");
            }
            takenJobs.put(call, job);
        });
    }

    @Override
    void readFinalState(ClientLayer client) {
        for (String partition : PARTITIONS) {
            read(client, partition, finalNumbers);
        }
        read(client, QUEUE, finalJobs);
    }

    private void read(ClientLayer client, String partition, Collection<Long> keys) {
        run.call(client, "final read of " + partition)
                .async(
                        () -> map(client).partition(partition).async().list(ALL),
                        entries -> entries.forEach(entry -> keys.add(entry.getKey())));
    }

    @Override
    void check() {
        checkNumbers("the final read", finalNumbers);
        inserts.forEach((id, call) -> {
            long times = finalNumbers.stream().filter(key -> key % IDS == id).count();
            if (times > (call.result == ServiceCall.Result.NOT_APPLIED ? 0 : 1)
                    || times < (call.result == ServiceCall.Result.OK ? 1 : 0)) {
                run.violated("exactly once", call + " took effect " + times + " times");
            }
        });
        takenJobs.forEach(this::checkTake);
    }

    /**
     * Checks a call that took the first job from the queue. The call must not have skipped an earlier job that was in
     * the queue during the whole call.
     */
    private void checkTake(ServiceCall take, long job) {
        if (finalJobs.contains(job)) {
            run.violated("lost writes", take + " received job " + job + ", which is still in the queue");
        }
        Set<Long> stillQueued = new HashSet<>(finalJobs);
        takenJobs.forEach((later, itsJob) -> {
            if (later.began > take.ended) {
                stillQueued.add(itsJob);
            }
        });
        addedJobs.forEach((skipped, put) -> {
            if (skipped < job
                    && put.result == ServiceCall.Result.OK
                    && put.ended < take.began
                    && stillQueued.contains(skipped)) {
                run.violated(PROPERTY, take + " skipped job " + skipped);
            }
        });
    }
}
