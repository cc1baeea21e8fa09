package io.elastickv.embedded.internal.routing;

import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.common.Backoff;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.raft.ClockedLoops;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.raft.GivenLeases;
import io.elastickv.embedded.internal.raft.HeldLeases;
import io.elastickv.embedded.internal.raft.ManualLoop;
import io.elastickv.embedded.internal.raft.core.LocalLeases;
import io.elastickv.embedded.internal.raft.core.model.NodeLeases;
import io.elastickv.embedded.internal.routing.leader.ShardEndpoint;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Future;
import java.util.random.RandomGenerator;

/**
 * A node that reads two keys under a lease. The public methods are the steps of a {@link Race}.
 *
 * <p>Every write gives both keys the next number. A read may always decline to answer. An answer must not be older than
 * a number that any node could see before the read began, and must not be newer than the last write.
 */
public abstract class LeaseRace {
    static final byte[] FIRST = "{k}1".getBytes(StandardCharsets.UTF_8);
    static final byte[] SECOND = "{k}2".getBytes(StandardCharsets.UTF_8);
    static final List<byte[]> KEYS = List.of(FIRST, SECOND);
    static final int SLOT = KeySlot.of(FIRST);
    static final long EXPIRY_MILLIS = 3_600_000;

    /** The number of an absent key. No write follows a removal. */
    static final int ABSENT = Integer.MAX_VALUE;

    /** All runs share the router, because building its table takes far longer than a race. */
    private static final Router ROUTER = openRouter();

    /** Not static, because Lincheck saves and restores everything that a race reaches from a static field. */
    final ShardRoute route = ROUTER.route(0);

    private volatile long nanos;
    private final GivenLeases grantor = new GivenLeases(() -> nanos, 0);
    private final NodeLeases.Given nodeLease;

    final LocalLeases nodeLeases = new LocalLeases(() -> nanos, () -> nanos / 1_000_000, 0);
    final EventLoop loop = ClockedLoops.create("loop", null, () -> nanos, () -> nanos / 1_000_000);
    final LeasedReads reads = new LeasedReads(ROUTER);

    /** The number of the last write that has begun. */
    volatile int written;

    private volatile int committed;
    private volatile boolean writerEnded;

    /** How often the reader has seen a new number while the writer was running. */
    private volatile int overlaps;

    /** The last answer. Only one thread of a race reads. */
    private int seen;

    LeaseRace() {
        nodeLeases.heldFrom("leader");
        renewNodeLease();
        nodeLease = grantor.to("self", nodeLeases.heldFrom("leader").epoch());
    }

    private static Router openRouter() {
        Router router = new Router(
                "self",
                new RpcStub(null, (method, handler) -> {}),
                1000,
                1 << 20,
                Backoff.RANDOM,
                new StoppedScheduler());
        router.open(
                List.of(new Claim(0, 1, List.of(new SlotRange(0, KeySlot.COUNT - 1)), List.of("leader"))),
                id -> new ManualLoop(null).loop());
        router.activated(ClusterVersion.CURRENT);
        router.route(0).learn(1, "leader");
        return router;
    }

    /** Directs the reads to this node's loop and replica, which may be null. */
    final void attach(ShardEndpoint replica) {
        route.client(new ShardClient("self", route, loop, null, ROUTER.admission(), ROUTER, Backoff.RANDOM, replica));
    }

    /** Writes in a way that depends on the round, and leaves the node with a lease. */
    abstract void write(int round);

    /** Writes until the reader has seen enough of the writes, or has failed. */
    final void keepWriting(Future<?> reader) {
        try {
            for (int round = 0; (round < 5_000 || overlaps < 20) && !reader.isDone(); round++) {
                if (round == 2_000_000) {
                    throw new IllegalStateException("the reads do not overlap the writes");
                }
                write(round);
                renewNodeLease();
            }
        } finally {
            writerEnded = true;
        }
    }

    final void keepReading() {
        while (!writerEnded) {
            int before = seen;
            // Each miss of readBoth gives the event loop a task, and these tasks must not pile up.
            if (read(FIRST) && read(SECOND)) {
                readBoth();
                readSnapshot();
            }
            if (seen != before) {
                overlaps++;
            }
        }
    }

    /** Lets other nodes see the last write. */
    public void commit() {
        committed = written;
    }

    /** Commits a write without notifying this node. */
    public void writeElsewhere() {
        written++;
        commit();
    }

    public void passLeaseTime() {
        nanos += 5 * HeldLeases.RENEWAL_NANOS;
    }

    public void renewNodeLease() {
        for (HeldLeases.Renewal renewal : nodeLeases.held().renewals()) {
            nodeLeases.held().renewed(renewal, grantor.renew("self"), nanos / 1_000_000);
        }
    }

    public void returnNodeLease() {
        grantor.takeBack("self", nodeLeases.held().stop().get("leader"));
    }

    public void writeIfNodeLeaseEnded() {
        if (nodeLease.hasEnded()) {
            writeElsewhere();
        }
    }

    public void readFirst() {
        read(FIRST);
    }

    public void readSecond() {
        read(SECOND);
    }

    /** Requires an answer, so that a race cannot pass because the node has no lease. */
    public void expectLease() {
        if (!read(FIRST) || !read(SECOND)) {
            throw new IllegalStateException("the lease does not answer");
        }
    }

    private boolean read(byte[] key) {
        int oldest = committed;
        QueryResult.Value found = reads.get(key);
        if (found != null) {
            check(oldest, found.value());
        }
        return found != null;
    }

    public void readBoth() {
        int oldest = committed;
        if (reads.query(route, new Query.GetMany(KEYS, 1024)) instanceof QueryResult.Values found) {
            checkBoth(oldest, found.values());
        }
    }

    public void readSnapshot() {
        int oldest = committed;
        List<StoredValue> values = reads.snapshot(KEYS, 1024);
        if (values != null) {
            checkBoth(oldest, values);
        }
    }

    final void checkBoth(int oldest, List<StoredValue> values) {
        if (numberOf(values.get(0)) != numberOf(values.get(1))) {
            throw new IllegalStateException("torn read");
        }
        check(oldest, values.get(0));
    }

    final void check(int oldest, StoredValue value) {
        int number = numberOf(value);
        if (number < Math.max(oldest, seen)) {
            throw new IllegalStateException("stale read");
        } else if (number > written) {
            throw new IllegalStateException("dirty read");
        }
        seen = number;
    }

    private static int numberOf(StoredValue value) {
        return value == null ? ABSENT : ByteBuffer.wrap(value.value()).getInt();
    }

    static byte[] bytesOf(int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }

    /** Keeps time and randomness out, because the model checker must be able to repeat an execution. */
    private static final class StoppedScheduler implements Scheduler {
        @Override
        public long nanoTime() {
            return 0;
        }

        @Override
        public Runnable after(long nanos, Runnable task) {
            return () -> {};
        }

        @Override
        public RandomGenerator random() {
            return new SplittableRandom(1);
        }

        @Override
        public long randomId() {
            return 1;
        }

        @Override
        public BlockingQueue<Runnable> newCallerQueue() {
            throw new AssertionError("a lease read must not wait");
        }

        @Override
        public void close() {}
    }
}
