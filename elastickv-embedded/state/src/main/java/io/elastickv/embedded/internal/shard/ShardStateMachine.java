package io.elastickv.embedded.internal.shard;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.MergeChunk;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.command.StateChange;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.command.query.RangeQuery;
import io.elastickv.embedded.internal.command.query.SlotQuery;
import io.elastickv.embedded.internal.heap.HeapBudget;
import io.elastickv.embedded.internal.raft.contract.StateMachine;
import io.elastickv.embedded.internal.shard.meter.LoadMeter;
import io.elastickv.embedded.internal.shard.session.SessionLimits;
import io.elastickv.embedded.internal.shard.session.SessionStore;
import io.elastickv.embedded.internal.shard.session.SessionTable;
import io.elastickv.embedded.internal.storage.CaptureBound;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.SlotMovedException;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDirectory;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointManifest;
import io.elastickv.embedded.internal.storage.checkpoint.GivenSlots;
import io.elastickv.embedded.internal.storage.engine.StorageException;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import io.elastickv.embedded.internal.storage.memory.MemoryStore;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The replicated state machine of a shard. The outcome of {@link #apply} depends only on the entry and the entries
 * before it. A single thread applies entries, and any number of threads may run queries concurrently.
 *
 * <p>The state machine's clock is the log time, which is the largest timestamp of all commands applied so far. Only the
 * log time determines whether a key has expired when a command is applied. Every command treats an expired key as
 * absent.
 */
public final class ShardStateMachine implements StateMachine, AutoCloseable {

    private static final CommandResult DONE = new CommandResult.Done();

    private static final Logger LOG = LoggerFactory.getLogger(ShardStateMachine.class);

    private static final long CAPTURE_BYTES = 128L << 20;

    /**
     * The number of bits in a session ID that hold the shard ID. The other bits hold a log index. This division allows
     * half a million shards with 2^44 log entries each.
     */
    private static final int SESSION_SHARD_BITS = 19;

    private final int shardId;
    private volatile Runnable threadCheck = () -> {};
    private volatile BiConsumer<Envelope, CommandResult> resultListener = (envelope, result) -> {};
    private final SessionLimits limits;
    private final LoadMeter meter;
    /** Written by the apply thread only. */
    private volatile AppliedState state;

    private final CaptureBound captureBound =
            // Limits the memory of a copy-on-write view of the state. A view keeps the old versions of modified
            // entries, and fails if they exceed the limit. The limit starts small, because a backup opens a view of
            // every shard at once. After a view has exceeded the limit, the next view gets twice as much, up to a
            // quarter of the heap.
            new CaptureBound(Math.min(CAPTURE_BYTES, HeapBudget.HEAP_BYTES / 16), HeapBudget.HEAP_BYTES / 4);

    private final AtomicLong appliedIndex = new AtomicLong();
    private final OwnershipExecutor ownership;
    private final MapChanges mapChanges = new MapChanges();

    /**
     * Creates a state machine to which no entry has been applied.
     *
     * @param shardId the ID of the shard
     * @param epoch the version of the shard's slot assignment, which grows whenever the shard's slots change. If the
     *     shard receives a request for a slot that belongs to another shard, the answer includes this version.
     * @param owned the slots of the shard
     * @param store an empty store. The state machine takes ownership of the store and is responsible for closing the
     *     store.
     * @param limits the session limits that apply until a log entry sets others; must be equal on all replicas
     */
    public ShardStateMachine(int shardId, long epoch, SlotRanges owned, ShardStore store, SessionLimits limits) {
        this.shardId = shardId;
        this.limits = limits;
        this.meter = new LoadMeter(owned.first(), owned.last());
        this.state = new AppliedState(epoch, owned, store, new SessionTable(limits), meter, 0, null, null);
        this.ownership = new OwnershipExecutor(this, meter, SplitHost.NONE);
        publish(state, false);
    }

    /**
     * Creates the state machine of a new shard that the log entry at {@code index} has split off from {@code parent}.
     * The new shard inherits the parent's {@link SplitHost}, the callback that creates a replica after a split.
     */
    ShardStateMachine(ShardStateMachine parent, int shardId, AppliedState state, LoadMeter meter, long index) {
        this.shardId = shardId;
        this.meter = meter;
        this.limits = parent.limits;
        this.state = state;
        this.appliedIndex.set(index);
        this.ownership = new OwnershipExecutor(this, meter, parent.ownership.host());
        publish(state, false);
    }

    /** Creates a state machine with a new, empty store for the given slots. */
    public static ShardStateMachine create(
            int shardId, long epoch, SlotRanges owned, StorageKind engine, StorageOptions options) {
        ShardStore store = new MemoryStore(engine, options, owned.first(), owned.last(), KeySlot::of);
        return new ShardStateMachine(shardId, epoch, owned, store, SessionLimits.FIRST);
    }

    /**
     * Sets the callback that creates the new shard's replica when this shard splits. The new shard inherits the
     * callback. Call this method before the first entry is applied.
     */
    public void onSplit(SplitHost host) {
        ownership.onSplit(host);
    }

    /**
     * Applies the entry at {@code index}, which must be larger than every earlier index. The indexes of entries that
     * are not commands may be skipped. Must be called on the apply thread.
     *
     * @param envelope the entry as encoded by {@link CommandCodec}; the array is not retained
     * @return the result, which is the same on every replica
     * @throws RuntimeException if the entry cannot be applied; after any exception, the replica has failed and must
     *     stop
     */
    @Override
    public CommandResult apply(long index, byte[] envelope) {
        threadCheck.run();
        if (index <= appliedIndex.getPlain()) {
            throw new IllegalStateException(
                    "shard " + shardId + ": cannot apply entry " + index + " after entry " + appliedIndex.getPlain());
        }
        AppliedState present = completeState();
        try {
            long begin = meter.beginApply();
            Envelope decoded = CommandCodec.decode(envelope);
            CommandResult result = apply(present, index, decoded);
            meter.applied(begin, envelope.length);
            appliedIndex.setRelease(index);
            resultListener.accept(decoded, result);
            return result;
        } catch (RuntimeException | Error e) {
            present.store.fail(e);
            // The command may have installed a new state with a different store before it failed, so mark that store as
            // failed too.
            state.store.fail(e);
            throw e;
        }
    }

    /** Sets the listener that receives each applied command and its result. The listener must not throw. */
    public void onResult(BiConsumer<Envelope, CommandResult> listener) {
        resultListener = listener;
    }

    @Override
    public void describe(byte[] envelope, Changes changes) {
        ChangedParts.describe(CommandCodec.decode(envelope), changes);
    }

    /** Advances {@link #appliedIndex} past an entry that is not a command. Must be called on the apply thread. */
    @Override
    public void skip(long index) {
        threadCheck.run();
        appliedIndex.setRelease(index);
    }

    private CommandResult apply(AppliedState present, long index, Envelope envelope) {
        threadCheck.run();
        ShardStore store = present.store;
        SessionTable sessions = present.sessions;
        store.beginCommand(index);
        Command command = envelope.command();
        long now = Math.max(store.logTimeMillis(), envelope.timeMillis());
        if (command instanceof Command.AdvanceTime advance) {
            store.advanceTime(Math.max(now, advance.millis()));
            return DONE;
        }
        store.advanceTime(now);
        if (command instanceof Command.OpenSession) {
            long id = sessionId(index);
            sessions.open(id, now);
            return new CommandResult.SessionOpened(id, now);
        }
        if (command instanceof Command.LimitSessions limits) {
            sessions.limit(SessionLimits.of(limits), now);
            return DONE;
        }
        if (envelope.sessionId() == 0) {
            return execute(present, index, now, command);
        }
        CommandResult known = sessions.begin(
                envelope.sessionId(), envelope.openedMillis(), envelope.sequence(), envelope.ackedBelow(), now);
        if (known != null) {
            return known;
        }
        CommandResult result = execute(present, index, now, command);
        // WrongShard means that nothing was changed. That result is not stored, so that a retry is evaluated again.
        if (!(result instanceof CommandResult.WrongShard)) {
            sessions.finish(envelope.sessionId(), envelope.sequence(), result);
        }
        return result;
    }

    /**
     * Returns a session ID that is unique across shards. Uniqueness is needed because sessions move between shards
     * together with slots. The ID includes the shard ID, because different shards use the same log indexes.
     */
    private long sessionId(long index) {
        return index << SESSION_SHARD_BITS | (shardId & ((1 << SESSION_SHARD_BITS) - 1));
    }

    private CommandResult execute(AppliedState present, long index, long now, Command command) {
        present.system.entries.begin(index + present.versionOffset, now);
        return command instanceof StateChange change
                ? ownership.execute(present, index, now, change)
                : present.executor.execute(command);
    }

    /** See {@link ShardStore#needsMaintenance}. May be called from any thread. */
    public boolean needsMaintenance() {
        return state.store.needsMaintenance();
    }

    /** See {@link ShardStore#maintain}. May be called from any thread that is allowed to block. */
    public boolean maintain() {
        return state.store.maintain();
    }

    /** See {@link ShardStore#compact}. May be called from any thread that is allowed to block. */
    public void compact() {
        state.store.compact();
    }

    /** See {@link ShardStore#reviewIndexes}. May be called from any thread that is allowed to block. */
    public void reviewIndexes(double memoryUse) {
        state.store.reviewIndexes(memoryUse);
    }

    /** See {@link ShardStore#hasIndexes}. May be called from any thread. */
    public boolean hasIndexes() {
        return state.store.hasIndexes();
    }

    /** See {@link ShardStore#mayHaveExpiries}. May be called from any thread. */
    public boolean mayHaveExpiries() {
        return state.store.mayHaveExpiries();
    }

    /**
     * Records that a child shard can be recovered without this shard's log. May be called from any thread. Idempotent.
     *
     * @see SplitHost
     */
    public void childIsSafe(int shard) {
        ownership.childIsSafe(shard);
    }

    /**
     * Returns the child shards that were split off from this shard and that still depend on this shard's log. After a
     * crash, such a child can be recovered only by replaying the split from this shard's log. May be called from any
     * thread.
     *
     * <p>While any child shard still depends on this shard's log, two restrictions apply:
     *
     * <ul>
     *   <li>This replica's data must not be deleted, because the data includes the log.
     *   <li>After a crash, this shard must recover from a checkpoint that is older than the log entry that split off
     *       the child. Replaying that entry is the only way to recreate the child. Recovery from a newer checkpoint
     *       would skip the entry, and the child would be lost.
     * </ul>
     */
    public Set<Integer> unsafeChildren() {
        return ownership.unsafeChildren();
    }

    /**
     * Opens a copy-on-write view of the current state, from which a checkpoint can be written. Must be called on the
     * apply thread, and takes microseconds. Only one view can be open at a time.
     *
     * @throws IllegalStateException if the previous view has not been closed
     */
    public StateCapture beginCapture() {
        return beginCapture(captureBound);
    }

    /**
     * Returns whether a copy-on-write view of the state is open, which prevents opening another view. Must be called on
     * the apply thread.
     */
    public boolean isCapturing() {
        return state.isCapturing();
    }

    /**
     * Aborts the copy-on-write view from which a checkpoint or backup is being written, if such a view is open. Must be
     * called on the apply thread, or after that thread has stopped.
     */
    public void endCapture(String why) {
        state.endCapture(why);
    }

    /**
     * Like {@link #beginCapture()}, but with a given memory limit. The copy-on-write view keeps the old version of each
     * entry that is modified, and fails if these old versions need more memory than {@code bound} allows.
     */
    public StateCapture beginCapture(CaptureBound bound) {
        threadCheck.run();
        return completeState().beginCapture(appliedIndex.getPlain(), store -> store.beginCapture(bound));
    }

    /** Like {@link #beginCapture()}, for the replica's own checkpoint. See {@link ShardStore#beginCheckpoint}. */
    public StateCapture beginCheckpoint() {
        threadCheck.run();
        return completeState().beginCapture(appliedIndex.getPlain(), store -> store.beginCheckpoint(captureBound));
    }

    /** Like {@link #beginCapture()}, for a backup. See {@link ShardStore#beginExport}. */
    public StateCapture beginExport() {
        threadCheck.run();
        return completeState().beginCapture(appliedIndex.getPlain(), store -> store.beginExport(captureBound));
    }

    /**
     * Reads a state from a checkpoint without changing this state machine. Must not be called on the apply thread.
     *
     * @throws io.elastickv.embedded.internal.storage.checkpoint.CheckpointDamagedException if the checkpoint is damaged
     */
    public LoadedState load(CheckpointDirectory directory, CheckpointManifest manifest) throws IOException {
        try (StateLoad load = beginLoad(directory, manifest)) {
            for (int file = 0; file < load.fileCount(); file++) {
                load.loadFile(file);
            }
            return load.finish();
        }
    }

    /** Verifies a checkpoint. A database is only opened, because reading all its data would take too long. */
    public void verify(CheckpointDirectory directory, CheckpointManifest manifest) throws IOException {
        if (manifest.hasDatabase() && usesDisk()) {
            load(directory, manifest).close();
        } else {
            directory.verify(manifest);
        }
    }

    /** Like {@link #load}, but lets the caller load the files individually. */
    public StateLoad beginLoad(CheckpointDirectory directory, CheckpointManifest manifest) {
        return StateLoad.begin(directory, manifest, limits, state.store);
    }

    /**
     * Replaces the current state with a loaded state. Must be called on the apply thread. A concurrent query sees
     * either the old or the new state. An open copy-on-write view of the old state fails. A separate thread frees the
     * old state after its readers have finished.
     *
     * @throws IllegalArgumentException if the loaded state is not ahead of the applied index
     */
    public void install(LoadedState loaded) {
        install(loaded, this::inBackground);
    }

    private void inBackground(Runnable command) {
        Thread.ofPlatform()
                .daemon()
                .name("elastickv-shard-" + shardId + "-free")
                .start(command);
    }

    /** Like {@link #install(LoadedState)}, but frees the old state on {@code background}. */
    public void install(LoadedState loaded, Executor background) {
        if (loaded.index() <= appliedIndex.getPlain()) {
            throw new IllegalArgumentException("shard " + shardId + ": cannot install the state at index "
                    + loaded.index() + " because the applied index is already " + appliedIndex.getPlain());
        }
        AppliedState old = state;
        old.system.waiters.wakeAll();
        publish(loaded.take(meter), false);
        // Publish the index after the state, so that a read that waits for this index sees the new state.
        appliedIndex.setRelease(loaded.index());
        String why = "the state was replaced by the checkpoint at index " + loaded.index();
        discard(old.store, why, background);
        if (old.given != null) {
            discard(old.given.store(), why, background);
        }
    }

    /**
     * Gives up the current state, so that a snapshot can be loaded without memory for two states. Until a state is
     * installed, commands, queries and captures fail with {@link StateDiscardedException}. The applied index and the
     * owned slots stay as they are. Must be called on the apply thread.
     *
     * @return a task that frees the memory of the old state. The task blocks until the readers of that state have
     *     finished, and the caller must run the task.
     */
    public Runnable discardState() {
        threadCheck.run();
        // The task must drop its reference to the old state, because the caller may keep the task during the load.
        AtomicReference<@Nullable AppliedState> old = new AtomicReference<>(state);
        AppliedState placeholder = state.placeholder(limits);
        state.endCapture("the state was discarded in order to load a snapshot");
        replaceState(placeholder);
        return () -> {
            AppliedState unused = old.getAndSet(null);
            if (unused != null) {
                unused.close();
            }
        };
    }

    /** Returns whether the state has been discarded and not replaced yet. May be called from any thread. */
    public boolean isStateDiscarded() {
        return state.isPlaceholder();
    }

    private AppliedState completeState() {
        AppliedState present = state;
        if (present.isPlaceholder()) {
            throw new StateDiscardedException(shardId);
        }
        return present;
    }

    /** Returns the current state. */
    public AppliedState state() {
        return state;
    }

    /** Replaces the current state. Must be called on the apply thread. */
    void replaceState(AppliedState next) {
        state.system.waiters.wakeAll();
        publish(next, true);
    }

    private void publish(AppliedState next, boolean keepsEntries) {
        mapChanges.replaceState(next, keepsEntries, () -> state = next);
    }

    /** Returns the source of changes for secondary indexes. May be called from any thread. */
    public MapChanges mapChanges() {
        return mapChanges;
    }

    /**
     * Disposes of a store that the shard no longer uses. If a checkpoint or backup is still being written from the
     * store, that operation fails with the reason {@code why}. A separate thread frees the store's memory once the
     * reads in progress have finished.
     */
    void discard(ShardStore store, String why) {
        discard(store, why, this::inBackground);
    }

    private void discard(ShardStore store, String why, Executor background) {
        store.endCapture(why);
        background.execute(() -> {
            try {
                store.close();
            } catch (RuntimeException e) {
                LOG.warn("shard {}: could not free a replaced state", shardId, e);
            }
        });
    }

    /** Returns the ID of the shard. */
    public int shardId() {
        return shardId;
    }

    /**
     * The slots that a shard owns.
     *
     * @param epoch the ownership epoch, which grows whenever the slots change
     * @param slots the slots that the shard serves
     * @param given the slots that the shard has handed over but whose entries it still stores, or null if there are
     *     none
     */
    public record Ownership(
            long epoch, SlotRanges slots, @Nullable GivenSlots given) {}

    /** Returns the shard's current ownership. May be called from any thread. */
    public Ownership ownership() {
        AppliedState present = state;
        return new Ownership(present.epoch, present.owned, present.given == null ? null : present.given.slots());
    }

    /**
     * Returns whether the leader should propose a {@link Command.LimitSessions}. That command sets the shard's limits
     * for client sessions, and closes the sessions that have been idle for too long. Must be called on the apply
     * thread.
     *
     * <p>Returns true if the shard's log has not yet set the session limits to exactly {@code limits}. Also returns
     * true if an open client session has been idle for too long.
     */
    public boolean wantsLimits(SessionLimits limits, long nowMillis) {
        SessionTable sessions = state.sessions;
        return !limits.equals(sessions.limitsOfLog()) || sessions.hasIdle(nowMillis);
    }

    /**
     * Returns the approximate heap size of the sessions and their results in bytes. Must be called on the apply thread.
     */
    public long rememberedBytes() {
        return state.sessions.heapBytes() + state.sessions.payloadBytes();
    }

    /**
     * Takes a snapshot of the client sessions and returns a supplier of that snapshot. Must be called on the apply
     * thread, but any thread may call the returned supplier.
     */
    public Supplier<List<MergeChunk.Session>> sessions() {
        threadCheck.run();
        List<SessionStore.Captured> captured = state.sessions.capture();
        return () -> SessionTable.export(captured);
    }

    /**
     * Reads the data of the slots that this shard has handed to another shard in a merge. May be called from any thread
     * that is allowed to block.
     *
     * @param epoch the ownership epoch that identifies the handover
     * @param sessions the sessions to include; see {@link #sessions}
     * @return the data, or null if the shard stores no slots from that handover
     */
    public @Nullable MergeChunk readGiven(long epoch, List<MergeChunk.Session> sessions) {
        AppliedState present = state;
        GivenChunk given = present.given;
        // Send the latest timestamp in this shard's log, not the earlier time at which the slots were given away. The
        // receiving shard uses the timestamp to calculate how long the closed client sessions have been idle. This
        // shard may have closed more idle sessions since it gave the slots away. With the earlier time, their idle time
        // would look too short, as if they had been closed while in use.
        return given == null || given.slots().epoch() != epoch
                ? null
                : given.read(present.store.logTimeMillis(), sessions);
    }

    /**
     * Finds the longest range of slots that starts at the shard's lowest slot and holds at most {@code maxBytes} bytes
     * and {@code maxEntries} entries. Returns the number of the range's last slot.
     *
     * <p>For example, if the shard's slots start at 100, a result of 102 means that slots 100 to 102 fit within the
     * limits. A result of 99 means that not even slot 100 fits. If the shard owns no slots, the result is -1. The
     * method reads counters instead of entries, and may be called from any thread.
     */
    public int measure(long maxBytes, long maxEntries) {
        return read(present -> present.owned.isEmpty()
                ? -1
                : ChunkReader.measure(
                        present.store, present.owned.first(), present.owned.last(), maxBytes, maxEntries));
    }

    /**
     * Returns the approximate number of bytes that a merge sends for slots that the shard owns or has given away. Must
     * be called on the apply thread.
     */
    public long chunkBytes(int first, int last) {
        state.system.intents.flush();
        return ChunkReader.bytes(state.storeOf(first), first, last);
    }

    /** Returns the progress of a merge that is copying slots to this shard, or null. May be called from any thread. */
    public @Nullable PartialCopy partialCopy() {
        return state.copy();
    }

    /** Returns false if the part would be rejected because a preceding part is missing or a later attempt has begun. */
    public boolean accepts(OwnershipCommand.CopyPart part) {
        return ChunkReceiver.accepts(state.copy(), part);
    }

    /** Returns the index of the last applied entry. May be called from any thread. */
    public long appliedIndex() {
        return appliedIndex.getAcquire();
    }

    /**
     * Returns a version that every later write to the given slots will exceed. Returns 0 unless the shard owns all
     * those slots. May be called from any thread.
     */
    public long appliedVersion(int firstSlot, int lastSlot) {
        long index = appliedIndex();
        AppliedState present = state;
        return present.owned.contains(firstSlot) && present.owned.endOfRun(firstSlot) >= lastSlot
                ? index + present.versionOffset
                : 0;
    }

    /**
     * Returns the log time, which is the largest timestamp of all commands applied so far, in milliseconds since 1970.
     * May be called from any thread.
     */
    @Override
    public long logTimeMillis() {
        return state.store.logTimeMillis();
    }

    /**
     * Answers a linearizable read. The caller must wait until {@link #appliedIndex} has reached the read index. May be
     * called from any thread. Scans, listings of a slot's keys and random-key queries take milliseconds and must not
     * run on an event loop.
     *
     * @param readTimeMillis the leader's clock at the time when the leader confirmed the read index
     * @return the result, which is {@link QueryResult.NeedsTime} if a key has expired by {@code readTimeMillis} but not
     *     yet by the log time
     * @throws RuntimeException if the store is closed or the replica has failed
     */
    public QueryResult query(Query query, long readTimeMillis) {
        if (query instanceof RangeQuery range) {
            return queryRange(range, readTimeMillis);
        }
        return read(present -> query instanceof SlotQuery onSlot
                ? SlotQueries.answer(present, onSlot, appliedIndex() + present.versionOffset, readTimeMillis)
                : present.queries.execute(query, readTimeMillis, true));
    }

    private QueryResult queryRange(RangeQuery query, long readTimeMillis) {
        while (true) {
            AppliedState before = state;
            QueryResult result = read(present -> RangeQueries.answer(present, query, readTimeMillis, meter));
            // Repeat a single-slot query if the "state" field changed while the query ran, as it does in a split. The
            // query takes its data from the store, but looks up transactions' key locks in the old state object. The
            // new state may write to the same store, so the query may have read new data without seeing the locks that
            // go with it.
            if (before == state || query.rangeRead() == null) {
                return result;
            }
        }
    }

    @Override
    public boolean usesDisk() {
        return state.store.disk() != null;
    }

    @Override
    public @Nullable CompletableFuture<?> prepare(byte[] envelope, Supplier<List<byte[]>> following) {
        return Prefetch.beforeApplying(state, envelope, following);
    }

    @Override
    public void checkStorage() {
        AppliedState present = state;
        present.store.checkKept(-1);
        if (present.given != null) {
            present.given.store().checkKept(-1);
        }
    }

    /** Returns the state of watches, locks and transactions. Use it only on the apply thread, between commands. */
    public ServiceState system() {
        return state.system;
    }

    /**
     * Answers a read that does not need to be linearizable. Any key that has expired by {@code clockMillis} is simply
     * reported as absent. This method therefore never returns {@link QueryResult.NeedsTime}, with which {@link #query}
     * asks the caller to first append a log entry whose timestamp confirms the expiry.
     *
     * @param clockMillis the clock of the answering node
     */
    public QueryResult queryLocal(Query query, long clockMillis) {
        return read(present -> present.queries.execute(query, clockMillis, false));
    }

    /**
     * Returns keys that have expired by {@code nowMillis}, for a {@link Command.EvictExpired}. May be called from any
     * thread except an event loop.
     *
     * @param limit the maximum number of keys
     */
    public List<byte[]> collectExpired(long nowMillis, int limit) {
        return read(present -> present.store.collectExpired(nowMillis, limit).stream()
                // The store may also hold slots that a merge is still copying to this shard.
                .filter(key -> present.owned.contains(KeySlot.of(key)))
                .toList());
    }

    /** Returns the meter that measures this replica's load. May be called from any thread. */
    public LoadMeter meter() {
        return meter;
    }

    /**
     * Returns the slots that this shard has given away and still stores, as if they were a shard, or null if there are
     * no such slots. The result shares its store with this state machine, and must be neither changed nor closed.
     */
    public @Nullable ShardStateMachine viewOfGiven() {
        GivenChunk given = state.given;
        if (given == null) {
            return null;
        }
        ShardStateMachine view = new ShardStateMachine(
                shardId, given.slots().epoch(), SlotRanges.of(List.of(given.range())), given.store(), limits);
        view.skip(appliedIndex());
        return view;
    }

    /** Returns the number of keys, including expired keys that are not removed yet. May be called from any thread. */
    public long size() {
        return state.store.size();
    }

    /** Returns the reserved off-heap memory in bytes. May be called from any thread. */
    public long offHeapBytes() {
        return state.store.offHeapBytes();
    }

    /**
     * Runs a read against the current state, and retries if that state is replaced and closed before the read starts.
     */
    public <T> T read(Function<AppliedState, T> read) {
        while (true) {
            AppliedState present = completeState();
            try {
                return read.apply(present);
            } catch (SlotMovedException e) {
                // The requested slot has just been moved out of the store that this read used. Retry, because the apply
                // thread has already published the state that reflects the move, or will do so in a moment.
                LOG.trace("shard {}: {}", shardId, e.getMessage());
                Thread.onSpinWait();
            } catch (StorageException e) {
                if (present == state) {
                    throw e;
                }
            }
        }
    }

    /** Returns the store. Threads other than the apply thread may only query the store's sizes. */
    public ShardStore store() {
        return state.store;
    }

    /**
     * Frees the store. Active readers get a short time to finish, and later readers get an exception. Must not run
     * concurrently with {@link #apply}. Idempotent.
     */
    @Override
    public void close() {
        state.close();
    }

    @Override
    public void checkThreadWith(Runnable check) {
        threadCheck = check;
    }
}
