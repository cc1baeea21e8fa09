package io.elastickv.embedded.internal.replicas.control;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.load.MemoryReport;
import io.elastickv.embedded.internal.placement.plan.model.DataSize;
import io.elastickv.embedded.internal.placement.plan.model.MemoryRoom;
import io.elastickv.embedded.internal.placement.plan.model.MemoryRoom.Margin;
import io.elastickv.embedded.internal.raft.contract.ReplicaStatus;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import io.elastickv.embedded.internal.transport.Rpc;
import io.elastickv.embedded.internal.transport.RpcMethod;
import io.elastickv.embedded.internal.transport.RpcSender;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reserves memory for new replicas. Before a shard's leader creates a replica on a node, the leader asks the node to
 * reserve the replica's expected size (its footprint). As the replica's data arrives, the reservation shrinks. The
 * reservation ends when the replica is an up-to-date voter, or has been removed. Thread-safe.
 *
 * <p>The node that is to receive a replica decides on the memory reservation itself, based on its current memory use.
 * The node is therefore protected even if the placement planner chose the node from outdated memory reports. The node
 * is also protected if the replica was placed without the planner.
 *
 * <pre>
 * reserve: shard i32 | restores u8 | footprint as in {@link MemoryReport}
 * answer:  text of the refusal, empty if the memory is reserved
 * </pre>
 */
public final class MemoryReservations implements ReplicaChanges.Admission {

    private static final RpcMethod<Answer> RESERVE =
            new RpcMethod<>(RpcMethods.RESERVE_MEMORY, 5_000_000_000L, MemoryReservations::decodeAnswer);

    /** How long a reservation waits for its replica to be created. */
    private static final long UNUSED_NANOS = 10_000_000_000L;

    /** A replica counts as still catching up if it has more than this number of committed entries left to apply. */
    private static final long MAX_UNAPPLIED_ENTRIES = 1_000;

    private record Request(int shard, boolean restores, DataSize footprint) {}

    private record Reservation(DataSize footprint, long sinceNanos) {}

    private final String self;
    private final Map<Integer, ShardHost> hosts;
    private final Supplier<MemoryRoom> room;
    private final RpcSender<String> calls;
    private final LongSupplier nanos;
    private final ReplicaFootprints footprints = new ReplicaFootprints();
    private final Map<Integer, Reservation> reservations = new HashMap<>();

    /**
     * Creates the reservations of a node that stores data.
     *
     * @param hosts the node's open replicas by group
     * @param room measures the node's free memory
     */
    public MemoryReservations(
            String self,
            Map<Integer, ShardHost> hosts,
            Supplier<MemoryRoom> room,
            RpcSender<String> calls,
            LongSupplier nanos) {
        this.self = self;
        this.hosts = hosts;
        this.room = room;
        this.calls = calls;
        this.nanos = nanos;
    }

    /**
     * Starts answering requests to reserve memory. The requests are handled on {@code executor}, because measuring the
     * memory use of the process reads a file.
     */
    public void register(Rpc rpc, Executor executor, Function<DataSize, CompletableFuture<?>> whenRoomIsKnown) {
        rpc.register(RpcMethods.RESERVE_MEMORY, (from, payload, responder) -> {
            Request request = ByteReader.decodeNext(
                    "a request for memory",
                    payload,
                    in -> new Request(in.getInt(), in.getBoolean(), MemoryReport.readFootprint(in)));
            Runnable answer = () -> {
                String refusal = reserve(request.shard, request.restores, request.footprint);
                responder.reply(ByteWriter.encode(out -> out.putText(refusal == null ? "" : refusal)));
            };
            executor.execute(() -> {
                CompletableFuture<?> known = whenRoomIsKnown.apply(request.footprint);
                if (known.isDone()) {
                    answer.run();
                } else {
                    Futures.ignore(known.thenRunAsync(answer, executor), "reserving memory");
                }
            });
        });
    }

    @Override
    public void request(ShardHost leader, String node, boolean restores, Consumer<Answer> outcome) {
        int shard = leader.groupId();
        if (shard == Catalog.GROUP) {
            // Always accept a replica of the catalog (the Raft group for cluster metadata), without a reservation. The
            // catalog is tiny. Also, the cluster needs a working catalog to replace the lost replicas of any shard.
            outcome.accept(Answer.DONE);
            return;
        }
        request(calls, node, shard, restores, footprints.peak(leader), outcome);
    }

    /**
     * Asks {@code node} to reserve memory so that its replica of {@code shard} can grow to the size {@code footprint}.
     * For a replica that has already caught up with its leader, the node only checks that enough memory is free.
     */
    static void request(
            RpcSender<String> calls,
            String node,
            int shard,
            boolean restores,
            DataSize footprint,
            Consumer<Answer> outcome) {
        byte[] request = ByteWriter.encode(
                out -> MemoryReport.write(footprint, out.putInt(shard).putBoolean(restores)));
        // A node without a handler for this request runs an earlier release, which accepts every replica.
        RESERVE.call(
                calls,
                node,
                request,
                reply -> outcome.accept(reply.answer()
                        .orElseGet(() -> reply.wasNotSent() ? Answer.DONE : Answer.later(reply.problem()))));
    }

    private static Answer decodeAnswer(ByteBuffer answer) {
        String refusal = ByteReader.decodeNext("an answer about memory", answer, ByteReader::getText);
        return refusal.isEmpty() ? Answer.DONE : Answer.refused(refusal);
    }

    /** Reserves memory for a replica. Returns the reason for a refusal, or null. Repeating a request is harmless. */
    synchronized @Nullable String reserve(int shard, boolean restores, DataSize footprint) {
        reservations.remove(shard);
        MemoryRoom left = unreserved();
        DataSize missing = missing(shard, footprint);
        if (!left.fits(missing, restores ? Margin.OVERDRAFT : Margin.NONE)) {
            return "there is not enough free memory: node " + self + " " + left.describeShortage(missing);
        }
        reservations.put(shard, new Reservation(footprint, nanos.getAsLong()));
        return null;
    }

    /**
     * Measures this node's free memory and the sizes of the node's replicas, and returns a report. Call this method
     * about once a second.
     */
    public synchronized MemoryReport report() {
        MemoryRoom left = unreserved();
        Map<Integer, DataSize> complete = new HashMap<>();
        hosts.forEach((shard, host) -> {
            if (shard != Catalog.GROUP && isComplete(host)) {
                complete.put(shard, footprints.peak(host));
            }
        });
        return new MemoryReport(left, complete, reservations.keySet());
    }

    private MemoryRoom unreserved() {
        reservations.entrySet().removeIf(entry -> {
            ShardHost host = hosts.get(entry.getKey());
            return host == null ? nanos.getAsLong() - entry.getValue().sinceNanos > UNUSED_NANOS : isComplete(host);
        });
        // Compute the outstanding reservations before measuring the free memory. Data that arrives between the two
        // steps is then counted twice, which is safer than not counting it at all.
        List<DataSize> expected = new ArrayList<>();
        reservations.forEach((shard, reservation) -> expected.add(missing(shard, reservation.footprint)));
        MemoryRoom left = room.get();
        for (DataSize footprint : expected) {
            left = left.minus(footprint);
        }
        return left;
    }

    private DataSize missing(int shard, DataSize footprint) {
        ShardHost host = hosts.get(shard);
        return host == null ? footprint : footprint.beyond(ReplicaFootprints.current(host));
    }

    private static boolean isComplete(ShardHost host) {
        ReplicaStatus status = host.group().status();
        return !status.stateLost()
                && status.committedConfiguration().isVoter(host.member())
                && status.commitIndex() - status.appliedIndex() <= MAX_UNAPPLIED_ENTRIES;
    }
}
