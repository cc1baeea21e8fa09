package io.elastickv.embedded.internal.client;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Batch;
import io.elastickv.api.BatchResult;
import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.ReadConsistency;
import io.elastickv.api.Transaction;
import io.elastickv.api.UnavailableException;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.client.call.Call;
import io.elastickv.embedded.internal.client.call.ShardCalls;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.command.query.RangeQuery;
import io.elastickv.embedded.internal.command.query.SlotAnswer;
import io.elastickv.embedded.internal.command.query.SlotQuery;
import io.elastickv.embedded.internal.routing.Completion;
import io.elastickv.embedded.internal.routing.FenceDeadlines;
import io.elastickv.embedded.internal.routing.FullNodes;
import io.elastickv.embedded.internal.routing.LeasedReads;
import io.elastickv.embedded.internal.routing.OutageDetector;
import io.elastickv.embedded.internal.routing.Requests;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.routing.Scheduler;
import io.elastickv.embedded.internal.routing.SlowCalls;
import io.elastickv.embedded.internal.routing.leader.ShardEndpoint;
import io.elastickv.embedded.internal.shared.CallWait;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The object through which the client code sends requests to the router. A {@code Store} combines the router with a
 * timeout and with the executor that completes futures. Instances are immutable and thread-safe.
 *
 * <p>The blocking API and the asynchronous API share one {@code Store}. Maps, watches, locks and transactions are also
 * built on this class.
 */
public final class Store {
    /** The operations that can span slots. A higher layer implements them. */
    public interface AcrossSlots {
        /**
         * Runs a transaction and blocks until the transaction has finished.
         *
         * @param keys the keys that the caller has declared in advance, which may be empty
         */
        <T extends @Nullable Object> T transact(Store store, Collection<Bytes> keys, Function<Transaction, T> body);

        <T extends @Nullable Object> CompletableFuture<T> transactAsync(
                Store store, Collection<Bytes> keys, Function<Transaction, T> body);

        Map<Bytes, VersionedValue> snapshot(Store store, Collection<Bytes> keys);

        CompletableFuture<BatchResult> executeFenced(Store store, Batch batch);
    }

    private final Router router;
    private final Executor callbacks;
    private final long timeoutNanos;
    private final @Nullable AcrossSlots acrossSlots;
    private final Requests requests;

    /**
     * Whether a blocking call first waits for a starting node. A timeout that the caller has chosen includes that wait.
     */
    private final boolean awaitsStartup;

    private final BlockingStore blocking = new BlockingStore(this);
    private final AsyncStore async = new AsyncStore(this, null);

    /**
     * Creates a store that sends its requests through the given router.
     *
     * @param router routes requests to the shards
     * @param callbacks completes the futures
     * @param timeout the time limit of each call
     */
    public Store(Router router, CallbackBatcher callbacks, Duration timeout) {
        this(router, callbacks::add, Timeouts.nanos(timeout), null, new Requests(router, false), true);
    }

    private Store(
            Router router,
            Executor callbacks,
            long timeoutNanos,
            @Nullable AcrossSlots acrossSlots,
            Requests requests,
            boolean awaitsStartup) {
        this.router = router;
        this.callbacks = callbacks;
        this.timeoutNanos = timeoutNanos;
        this.acrossSlots = acrossSlots;
        this.requests = requests;
        this.awaitsStartup = awaitsStartup;
    }

    /** Returns a store that also offers the operations that span slots. */
    public Store with(AcrossSlots operations) {
        return new Store(router, callbacks, timeoutNanos, operations, requests, awaitsStartup);
    }

    /**
     * Returns a store that handles overload differently. If the node has too many operations in flight, the new store's
     * requests wait instead of being rejected.
     */
    public Store patient() {
        return new Store(router, callbacks, timeoutNanos, acrossSlots, requests.patient(), awaitsStartup);
    }

    /** Returns a store whose writes are not refused when the memory of a node is full. */
    public Store evenIfFull() {
        return new Store(router, callbacks, timeoutNanos, acrossSlots, requests.evenIfFull(), awaitsStartup);
    }

    /** Returns a store for restoring a backup while {@link Router#hold} makes all other callers wait. */
    public Store evenIfHeld() {
        return new Store(router, callbacks, timeoutNanos, acrossSlots, requests.evenIfHeld(), false);
    }

    /** Returns a store whose calls do or do not fail at once while their shard is known to be unavailable. */
    public Store failingFast(boolean fast) {
        return fast == failsFast()
                ? this
                : new Store(router, callbacks, timeoutNanos, acrossSlots, requests.failingFast(fast), awaitsStartup);
    }

    public boolean failsFast() {
        return requests.failsFast();
    }

    public OutageDetector outages() {
        return router.outages();
    }

    public FenceDeadlines fenceDeadlines() {
        return router.fenceDeadlines();
    }

    public SlowCalls slowCalls() {
        return router.slowCalls();
    }

    public FullNodes fullNodes() {
        return router.fullNodes();
    }

    /** Returns this node's view of the owners of slots. */
    public KnownShards shards() {
        return new KnownShards(router);
    }

    /** Returns the blocking API of this store. */
    public KeyValueStore blocking() {
        return blocking;
    }

    /** Returns the asynchronous API of this store. */
    public AsyncKeyValueStore async() {
        return async;
    }

    /** Returns an asynchronous API whose reads and writes of keys do not overtake the calls that wait at a gate. */
    public AsyncKeyValueStore asyncBehind(CallGate gate) {
        return new AsyncStore(this, gate);
    }

    public Duration timeout() {
        return Duration.ofNanos(timeoutNanos);
    }

    public Store withTimeout(Duration timeout) {
        return new Store(router, callbacks, Timeouts.nanos(timeout), acrossSlots, requests.forNewCalls(), false);
    }

    /** Returns the time of the node's monotonic clock, to which all deadlines refer. */
    public long nanoTime() {
        return router.scheduler().nanoTime();
    }

    public Scheduler scheduler() {
        return router.scheduler();
    }

    /** Returns whether this node knows that the cluster has activated the feature. */
    public boolean isActive(ClusterFeature feature) {
        return router.isActive(feature);
    }

    /** Asks the cluster to activate the feature as soon as all nodes support it. */
    public void need(ClusterFeature feature) {
        router.upgradeDelay().need(feature.version());
    }

    /** Returns a future that completes when the feature is active, and that fails after this store's timeout. */
    public CompletableFuture<Boolean> whenActive(ClusterFeature feature) {
        if (hasEnded()) {
            return CompletableFuture.failedFuture(
                    new UnavailableException("the node is closed or has stopped serving"));
        }
        return isActive(feature)
                ? CompletableFuture.completedFuture(true)
                : future(
                        (ignored, deadlineNanos, completion) -> router.awaitActive(feature, deadlineNanos, completion));
    }

    /** Returns the deadline of a call that starts now, as a value of {@link #nanoTime}. */
    public long deadlineNanos() {
        return nanoTime() + timeoutNanos;
    }

    /**
     * Returns a store whose timeout is the time that remains until the given deadline. Use this method for the next
     * step of a call that is already in progress.
     */
    public Store until(long deadlineNanos) {
        long nowNanos = nanoTime();
        long leftNanos = Math.max(0, deadlineNanos - nowNanos);
        Requests later = requests.continuing(nowNanos - Math.max(0, timeoutNanos - leftNanos));
        return new Store(router, callbacks, leftNanos, acrossSlots, later, false);
    }

    /**
     * Returns a store for the steps of a call that began at the given time. Under overload, these steps go before newer
     * calls. Without this method, {@link #until} derives the time from this store's timeout.
     */
    public Store continuing(long startNanos) {
        return new Store(router, callbacks, timeoutNanos, acrossSlots, requests.continuing(startNanos), awaitsStartup);
    }

    /**
     * Returns a store that completes its futures directly on the event loops. The dependent stages must be short and
     * must not run application code.
     */
    public Store direct() {
        return completingOn(Runnable::run);
    }

    public Store completingOn(Executor executor) {
        return new Store(router, executor, timeoutNanos, acrossSlots, requests, awaitsStartup);
    }

    /**
     * Runs an asynchronous operation and blocks until the operation completes. The function receives a store whose
     * futures complete on the calling thread (see {@link CallerThread}).
     *
     * @param changes whether the operation modifies data, in which case an interrupt makes the outcome unknown
     * @param call starts the operation
     */
    public <T> T await(boolean changes, Function<Store, CompletableFuture<T>> call) {
        CallerThread.checkMayBlock();
        awaitStartup();
        CallerThread caller = new CallerThread(router.scheduler().newCallerQueue());
        return caller.await(
                call.apply(new Store(router, caller, timeoutNanos, acrossSlots, requests.patient(), false)), changes);
    }

    /**
     * Sends a command to the shard that owns the command's slot. A command that carries data counts toward the node's
     * limits on requests in flight. Any other command bypasses the limits, because such a command only finishes or
     * keeps alive work that has already started.
     */
    public CompletableFuture<CommandResult> write(Command.OnSlot command) {
        boolean carriesData = command.phase().carriesWrites();
        return write(command.slot(), command, carriesData ? ByteWriter.sizeOf(command) : Router.ALWAYS_ADMITTED);
    }

    /**
     * Reserves a share of the node's limits on requests in flight, for a call that sends several commands. The future
     * completes with the action that releases the reservation.
     */
    public CompletableFuture<Runnable> reserve(int bytes) {
        return future(ShardCalls.since(
                ClusterFeature.TRANSACTIONS,
                (requests, deadlineNanos, completion) -> requests.reserve(bytes, deadlineNanos, completion)));
    }

    public CompletableFuture<CommandResult> write(int slot, Command command, int bytes) {
        Call<CommandResult> call = ShardCalls.command(slot, command, bytes, CommandResult.class, result -> result);
        boolean permitted = isActive(ClusterFeature.SERVICE_COMMANDS) || ShardCalls.isOfFirstVersion(command);
        return future(permitted ? call : ShardCalls.since(ClusterFeature.SERVICE_COMMANDS, call));
    }

    /** Reads keys of one slot atomically, with a query that every cluster version understands. */
    public CompletableFuture<QueryResult.Values> readKeys(int slot, List<byte[]> keys, ReadConsistency consistency) {
        return readKeys(slot, new Query.GetMany(keys), consistency);
    }

    /** Works like {@link #readKeys(int, List, ReadConsistency)}, for a query that may have a limit. */
    public CompletableFuture<QueryResult.Values> readKeys(int slot, Query.GetMany query, ReadConsistency consistency) {
        return future(ShardCalls.query(slot, query, consistency, QueryResult.Values.class, values -> values));
    }

    /** Sends a linearizable query to the shard that owns the query's slot. */
    public <R extends SlotAnswer> CompletableFuture<R> read(SlotQuery query, Class<R> type) {
        return readSince(ClusterFeature.SERVICE_COMMANDS, query, type);
    }

    /** Like {@link #read}, for a query that needs the given feature. */
    public <R extends QueryResult> CompletableFuture<R> readSince(
            ClusterFeature feature, Query.OnSlot query, Class<R> type) {
        return future(ShardCalls.since(feature, ShardCalls.query(query.slot(), query, type, result -> result)));
    }

    public LeasedReads leasedReads() {
        return router.leasedReads();
    }

    /** Reads a key on the calling thread. Returns null if the read needs a request. See {@link LeasedReads}. */
    @SuppressWarnings("NullableOptional") // An empty optional is an absent key.
    public @Nullable Optional<VersionedValue> getUnderLease(Bytes key) {
        QueryResult.Value found = router.leasedReads().get(ApiMapping.checkKey(key));
        return found == null ? null : ApiMapping.toApi(found.value());
    }

    /** Reads a key under a lease if possible, and otherwise through {@link #await}. */
    public Optional<VersionedValue> awaitValue(Bytes key) {
        CallerThread.checkMayBlock();
        Optional<VersionedValue> leased = getUnderLease(key);
        return leased != null ? leased : await(false, here -> here.async().get(key));
    }

    /**
     * Gives the local leader one iteration of its event loop, if a follower may be ahead. A follower acknowledges a
     * write before it returns the result, so the leader then has usually applied the earlier writes of a caller (ADR
     * 0089).
     */
    public CompletableFuture<Boolean> letLeaderCatchUp(int slot) {
        ShardEndpoint local = shards().localEndpoint(slot);
        if (local == null || !local.group().mayTrailFollower()) {
            return CompletableFuture.completedFuture(true);
        }
        return future((ignored, deadlineNanos, completion) ->
                local.group().loop().afterIteration(() -> completion.success(true)));
    }

    /** Sends a range query to the shard that owns the query's slot. */
    public <R extends QueryResult> CompletableFuture<R> readRange(RangeQuery query, Class<R> type) {
        return readSince(ClusterFeature.RANGES, query, type);
    }

    /**
     * Runs a task after a delay, on the executor that completes this store's futures. If the node {@linkplain #hasEnded
     * has ended}, there is no delay. Returns an action that cancels the task.
     */
    public Runnable after(long nanos, Runnable task) {
        return router.scheduler().after(nanos, () -> callback(task));
    }

    /**
     * Returns a future that completes after the pause that should follow a conflict with concurrent writes. The future
     * fails with an {@link OverloadedException} if too little time remains for another attempt.
     */
    public CompletableFuture<Boolean> backOff(int attempt, long deadlineNanos) {
        long pauseNanos = router.scheduler().backoffNanos(attempt);
        // Give up if too little time would be left after the pause. The next attempt could time out, and the caller
        // would then not know whether the write was applied.
        if (deadlineNanos - nanoTime() < pauseNanos + timeoutNanos / 10) {
            return CompletableFuture.failedFuture(new OverloadedException(
                    "the operation conflicted with concurrent writes to its keys in all " + (attempt + 1)
                            + " attempts; retry later",
                    Duration.ofMillis(50)));
        }
        CompletableFuture<Boolean> over = new CompletableFuture<>();
        after(pauseNanos, () -> over.complete(true));
        return over;
    }

    /** Returns whether the node has been closed or has failed. */
    public boolean hasEnded() {
        return router.isShutDown();
    }

    /** Runs a callback on the executor that completes this store's futures. */
    public void callback(Runnable callback) {
        callbacks.execute(callback);
    }

    AcrossSlots acrossSlots() {
        return Objects.requireNonNull(acrossSlots, "this store was created without transactions");
    }

    /** Starts a call that waits for capacity if the node has too many operations in flight. */
    <T extends @Nullable Object> void startPatiently(Call<T> call, Completion<T> completion) {
        awaitStartup();
        long nowNanos = nanoTime();
        call.start(requests.patient().continuing(nowNanos), nowNanos + timeoutNanos, new Completion<>() {
            @Override
            public void success(T result) {
                completion.success(result);
            }

            @Override
            public void failure(ElastickvException failure) {
                failed(failure, nowNanos);
                completion.failure(failure);
            }
        });
    }

    private void failed(ElastickvException failure, long startNanos) {
        router.outcomes().failures.add(failure, startNanos, nanoTime());
        if (failsFast() && failure instanceof UnavailableException) {
            router.outages().callFailed();
        }
    }

    private void awaitStartup() {
        if (awaitsStartup) {
            router.gate().awaitStartup();
        }
    }

    /** Starts a call with this store's timeout. */
    public <T extends @Nullable Object> CompletableFuture<T> future(Call<T> call) {
        if (timeoutNanos == 0) {
            return CompletableFuture.failedFuture(new UnavailableException(
                    "the operation timed out before its next step could start. The timeout includes the"
                            + " time spent in your own code; use withTimeout to allow more time"));
        }
        CompletableFuture<T> future = new CompletableFuture<>();
        CallWait wait = CallWait.current();
        long nowNanos = nanoTime();
        call.start(requests.continuing(nowNanos), nowNanos + timeoutNanos, new Completion<>() {
            @Override
            public void success(T result) {
                callback(CallWait.within(wait, () -> future.complete(result)));
            }

            @Override
            public void failure(ElastickvException failure) {
                failed(failure, nowNanos);
                callback(() -> future.completeExceptionally(failure));
            }
        });
        return future;
    }
}
