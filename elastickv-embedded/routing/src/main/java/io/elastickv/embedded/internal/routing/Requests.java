package io.elastickv.embedded.internal.routing;

import io.elastickv.api.OverloadedException;
import io.elastickv.api.ReadConsistency;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.query.Execution;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.raft.contract.ProposalCallback;
import io.elastickv.embedded.internal.routing.leader.ShardEndpoint;
import io.elastickv.embedded.internal.servicestate.Footprint;
import io.elastickv.embedded.internal.shared.CallWait;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends the requests of API calls through the {@link Router}. This class is thread-safe.
 *
 * <p>The node limits the requests in flight. When a limit is reached, a request of the asynchronous API is rejected,
 * whereas a request of a blocking caller waits until its deadline. Waiting is safe for blocking callers, because the
 * number of caller threads bounds the number of waiting requests.
 */
public final class Requests {

    private static final long NEW_CALL = Long.MIN_VALUE;

    private final Router router;
    private final boolean patient;
    private final boolean evenIfFull;
    private final boolean evenIfHeld;
    private final boolean failsFast;
    private final long callStartNanos;
    private final @Nullable CallWait wait;

    /**
     * Creates an instance for one kind of caller.
     *
     * @param patient whether the requests wait for admission capacity instead of being rejected
     */
    public Requests(Router router, boolean patient) {
        this(router, patient, false, false, false, NEW_CALL, null);
    }

    private Requests(
            Router router,
            boolean patient,
            boolean evenIfFull,
            boolean evenIfHeld,
            boolean failsFast,
            long callStartNanos,
            @Nullable CallWait wait) {
        this.router = router;
        this.patient = patient;
        this.evenIfFull = evenIfFull;
        this.evenIfHeld = evenIfHeld;
        this.failsFast = failsFast;
        this.callStartNanos = callStartNanos;
        this.wait = wait;
    }

    /** Returns an instance that also sends writes to shards that have a replica on a node whose memory is full. */
    public Requests evenIfFull() {
        return new Requests(router, patient, true, evenIfHeld, failsFast, callStartNanos, wait);
    }

    /** Returns an instance whose requests pass {@link Router#hold}. The router must already be open. */
    public Requests evenIfHeld() {
        return new Requests(router, patient, evenIfFull, true, failsFast, callStartNanos, wait);
    }

    /** Returns an instance whose requests wait for admission capacity, and are refused if a node is full. */
    public Requests patient() {
        return new Requests(router, true, false, evenIfHeld, failsFast, callStartNanos, wait);
    }

    /** Returns an instance whose requests do or do not fail at once during an outage. See {@link OutageDetector}. */
    public Requests failingFast(boolean fast) {
        if (fast) {
            router.outages().start();
        }
        return new Requests(router, patient, evenIfFull, evenIfHeld, fast, callStartNanos, wait);
    }

    public boolean failsFast() {
        return failsFast;
    }

    /** Returns an instance for the later steps of a call. A start that this instance already knows is kept. */
    public Requests continuing(long startNanos) {
        return callStartNanos == NEW_CALL
                ? new Requests(router, patient, evenIfFull, evenIfHeld, failsFast, startNanos, CallWait.current())
                : this;
    }

    /** Returns an instance whose requests begin new calls. */
    public Requests forNewCalls() {
        return callStartNanos == NEW_CALL
                ? this
                : new Requests(router, patient, evenIfFull, evenIfHeld, failsFast, NEW_CALL, null);
    }

    /** See {@link Router#whenOpen}. */
    public void whenOpen(long deadlineNanos, Completion<?> completion, Runnable start) {
        if (evenIfHeld) {
            start.run();
        } else if (failsFast
                && (router.table() == null || router.isHeld())
                && router.outages().any()) {
            completion.failure(router.outages().refusal());
        } else {
            router.whenOpen(deadlineNanos, completion, start);
        }
    }

    /** See {@link Router#whenActive}. */
    public void whenActive(ClusterFeature feature, long deadlineNanos, Completion<?> completion, Runnable start) {
        if (failsFast && !router.isActive(feature) && router.outages().any()) {
            completion.failure(router.outages().refusal());
        } else {
            router.whenActive(feature, deadlineNanos, completion, start);
        }
    }

    /** See {@link Router#openTable}. */
    public RouteTable openTable() {
        return router.openTable();
    }

    /** See {@link Router#route}. */
    @Nullable
    public ShardRoute route(int group) {
        return router.route(group);
    }

    /** Returns whether the requests wait for admission capacity, as those of a blocking caller do. */
    public boolean isPatient() {
        return patient;
    }

    /** Returns how many operations this node admits at a time. */
    public int maxOperations() {
        return router.admission().maxOperations();
    }

    /** Returns how many bytes of keys and values this node admits at a time. */
    public long maxBytes() {
        return router.admission().maxBytes();
    }

    /**
     * Reserves admission capacity for a call that sends several commands, and completes with the action that releases
     * the capacity.
     */
    public void reserve(int bytes, long deadlineNanos, Completion<Runnable> completion) {
        Reservation reservation = new Reservation(scheduler().nanoTime(), deadlineNanos, completion);
        describeCall(reservation);
        reservation.take(router.admission(), bytes);
    }

    /** Sends a command to the shard that owns {@code slot}. Must be called through {@link #whenOpen}. */
    public void write(int slot, Command command, int bytes, long deadlineNanos, Completion<CommandResult> completion) {
        if (!router.isActive(ClusterFeature.HIDDEN_KEYS) && usesHiddenKey(command)) {
            whenActive(
                    ClusterFeature.HIDDEN_KEYS,
                    deadlineNanos,
                    completion,
                    () -> write(slot, command, bytes, deadlineNanos, completion));
            return;
        }
        new BlockedRequests<>(
                        scheduler(),
                        deadlineNanos,
                        command.transaction(),
                        callback -> writeOnce(slot, command, bytes, deadlineNanos, callback),
                        completion)
                .send();
    }

    private static boolean usesHiddenKey(Command command) {
        return command instanceof Command.Step step
                ? HiddenKeys.isHidden(step.key())
                : Footprint.of(command).keys().keySet().stream().anyMatch(key -> HiddenKeys.isHidden(key.bytes));
    }

    /** Like {@link #write}, but the result may be {@link CommandResult.Blocked}. */
    private void writeOnce(
            int slot, Command command, int bytes, long deadlineNanos, Completion<CommandResult> completion) {
        FullNodes fullNodes = router.fullNodes();
        ShardRoute shard = openTable().ofSlot(slot);
        OverloadedException shortage = router.writeLimits().refusal(shard, command);
        if (shortage == null && !evenIfFull) {
            shortage = fullNodes.descriptorRefusal(command);
        }
        if (shortage != null) {
            completion.failure(shortage);
            return;
        }
        OverloadedException refusal = evenIfFull ? null : fullNodes.refusal(shard, command);
        if (refusal == null) {
            send(slot, command, bytes, deadlineNanos, completion);
            return;
        }
        FullNodeWrite write = new FullNodeWrite(
                router,
                slot,
                command,
                deadlineNanos,
                (accepted, callback) -> send(slot, accepted, bytes, deadlineNanos, callback),
                completion);
        if (!write.start(patient)) {
            completion.failure(refusal);
        }
    }

    private void send(int slot, Command command, int bytes, long deadlineNanos, Completion<CommandResult> completion) {
        ShardRoute owner = openTable().ofSlot(slot);
        ShardOperation.Write write =
                new ShardOperation.Write(slot, command, scheduler().nanoTime(), deadlineNanos, completion);
        if (bytes == Router.ALWAYS_ADMITTED && command.phase().carriesWrites()) {
            write.reservedBytes = ByteWriter.sizeOf(command);
        }
        write.mayCombine = router.isActive(ClusterFeature.COMPACT_WRITES);
        write.followersCommit = router.isActive(ClusterFeature.FOLLOWER_COMMITS);
        router.leasedReads().countWrite(owner, command);
        submit(owner.client(), write, bytes);
    }

    /** Sends a query to the shard that owns {@code slot}. Must be called through {@link #whenOpen}. */
    public void read(
            int slot,
            Query query,
            ReadConsistency consistency,
            long deadlineNanos,
            Completion<QueryResult> completion) {
        if (consistency.kind() == ReadConsistency.Kind.LINEARIZABLE
                && readUnderLease(openTable().ofSlot(slot), query, completion)) {
            return;
        }
        new BlockedRequests<>(
                        scheduler(),
                        deadlineNanos,
                        null,
                        callback -> readOnce(slot, query, consistency, deadlineNanos, callback),
                        completion)
                .send();
    }

    /** Completes a read on the calling thread if the local replica's lease permits, and returns whether it has. */
    private boolean readUnderLease(ShardRoute owner, Query query, Completion<QueryResult> completion) {
        QueryResult result = router.leasedReads().query(owner, query);
        if (result == null) {
            return false;
        }
        try {
            completion.success(result);
        } catch (RuntimeException | Error e) {
            completion.failure(new UnavailableException("could not deliver the result to the caller: " + e, e));
        }
        return true;
    }

    /** Like {@link #read}, but the result may be {@link QueryResult.Blocked}. */
    private void readOnce(
            int slot,
            Query query,
            ReadConsistency consistency,
            long deadlineNanos,
            Completion<QueryResult> completion) {
        ShardClient client = openTable().ofSlot(slot).client();
        long maxStalenessNanos = stalenessNanos(consistency);
        ShardOperation.Read read = new ShardOperation.Read(
                slot, null, query, maxStalenessNanos, scheduler().nanoTime(), deadlineNanos, completion);
        ShardEndpoint local = client == null ? null : client.local();
        if (maxStalenessNanos != Long.MAX_VALUE || client == null || local == null || router.isShutDown()) {
            // A long poll or a request for key locks waits until other requests have run. It must not count toward the
            // node's limits on requests in flight. Otherwise waiting requests could fill the limits and keep out the
            // requests that they are waiting for.
            boolean waits = query.execution() == Execution.LONG_POLL || query.execution() == Execution.LOCK_TABLE;
            submit(client, read, waits ? Router.ALWAYS_ADMITTED : 0);
            return;
        }
        local.queryLocally(query, new ShardEndpoint.QueryReply() {
            @Override
            public void answered(QueryResult result) {
                if (result instanceof QueryResult.WrongShard) {
                    submit(client, read, 0); // The shard's client finds the slot's current owner.
                } else {
                    completion.success(result);
                }
            }

            @Override
            public void refused(ProposalCallback.Refusal reason, @Nullable String leaderHint) {
                // The local replica was removed, has failed or has lost its state, so another replica has to answer.
                submit(client, read, 0);
            }
        });
    }

    /**
     * Sends a linearizable query about several slots to the shard that owns all these slots. If some of the slots have
     * moved to another shard, the route table is updated and the result is {@link QueryResult.WrongShard}. Must be
     * called through {@link #whenOpen}.
     *
     * @param dividedBy the route table that the caller used to choose {@code owner} as the shard for the query's slots.
     *     Pass null if the query does not depend on which slots the shard owns, as with a query for a random key.
     */
    public void readOfSeveral(
            @Nullable RouteTable dividedBy,
            ShardRoute owner,
            Query query,
            long deadlineNanos,
            Completion<QueryResult> completion) {
        if (readUnderLease(owner, query, completion)) {
            return;
        }
        Consumer<Completion<QueryResult>> send = callback -> submit(
                owner.client(),
                new ShardOperation.Read(
                        ShardOperation.NO_SLOT, dividedBy, query, 0, scheduler().nanoTime(), deadlineNanos, callback),
                0);
        new BlockedRequests<>(scheduler(), deadlineNanos, null, send, completion).send();
    }

    private void describeCall(ShardOperation operation) {
        operation.patient = patient;
        if (callStartNanos != NEW_CALL) {
            operation.callStartNanos = callStartNanos;
        }
    }

    private void submit(@Nullable ShardClient client, ShardOperation operation, int bytes) {
        describeCall(operation);
        operation.expectsPromptAnswer =
                !(operation instanceof ShardOperation.Read read && read.query.execution() == Execution.LONG_POLL);
        if (wait != null) {
            operation.observers = List.of(wait);
        }
        operation.leadersQueue = router.isActive(ClusterFeature.WAIT_QUEUES);
        operation.failsFast = failsFast && mayFailFast(operation, bytes);
        if (client != null
                && operation.failsFast
                && operation.isStoppedBy(client.route().outage())) {
            operation.fail(client.outageRefusal());
        } else {
            router.submit(client, operation, bytes);
        }
    }

    /** Stale reads need no majority. Long polls and the commands that finish earlier work have no waiting caller. */
    private static boolean mayFailFast(ShardOperation operation, int bytes) {
        return operation instanceof ShardOperation.Read read
                ? read.maxStalenessNanos == 0 && read.query.execution() != Execution.LONG_POLL
                : bytes != Router.ALWAYS_ADMITTED || operation.isNewWork();
    }

    static long stalenessNanos(ReadConsistency consistency) {
        return switch (consistency.kind()) {
            case LINEARIZABLE -> 0;
            case LOCAL -> Long.MAX_VALUE;
            case BOUNDED_STALE -> boundedNanos(consistency);
        };
    }

    private static long boundedNanos(ReadConsistency consistency) {
        return Math.min(TimeUnit.NANOSECONDS.convert(consistency.maxStaleness()), Long.MAX_VALUE - 1);
    }

    public Scheduler scheduler() {
        return router.scheduler();
    }
}
