package io.elastickv.embedded.internal.shard;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.Piece;
import io.elastickv.embedded.internal.command.Query;
import io.elastickv.embedded.internal.command.QueryResult;
import io.elastickv.embedded.internal.command.SlotQuery;
import io.elastickv.embedded.internal.raft.StateMachine;
import io.elastickv.embedded.internal.storage.CaptureBound;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.SlotMovedException;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDirectory;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointManifest;
import io.elastickv.embedded.internal.storage.checkpoint.GivenSlots;
import io.elastickv.embedded.internal.storage.engine.StorageEngine;
import io.elastickv.embedded.internal.storage.engine.StorageException;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import io.elastickv.embedded.internal.system.SystemState;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a shard's log does: {@link #apply} is a deterministic function of the entries before and the entry. One thread
 * applies; any number query beside it.
 *
 * <p>Time is the log's time: the largest of all times that envelopes carried so far. It alone decides at apply whether
 * a key has expired; an expired key is absent for every command.
 */
public final class ShardStateMachine implements StateMachine, AutoCloseable {

    private static final CommandResult DONE = new CommandResult.Done();

    private static final Logger LOG = LoggerFactory.getLogger(ShardStateMachine.class);

    private static final long CAPTURE_BYTES = 128L << 20;

    /** Room for half a million shards, and for 2^44 entries of each one's log. */
    private static final int SESSION_SHARD_BITS = 19;

    private final int shardId;
    private final SessionLimits limits;
    private final LoadMeter meter;
    /** Written by the apply thread only. */
    private volatile AppliedState state;

    private final CaptureBound captureBound =
            // A backup captures all shards at once.
            new CaptureBound(
                    Math.min(CAPTURE_BYTES, Runtime.getRuntime().maxMemory() / 16),
                    Runtime.getRuntime().maxMemory() / 4);

    private final AtomicLong appliedIndex = new AtomicLong();
    private final OwnershipExecutor ownership;

    /**
     * A machine with nothing applied.
     *
     * @param shardId for messages
     * @param epoch of the ownership, carried by answers about slots that are not owned
     * @param owned the slots of the shard
     * @param store empty; passes to the machine, which closes it
     * @param limits of what is remembered for retries until the log sets others; equal on all replicas
     */
    public ShardStateMachine(int shardId, long epoch, SlotRanges owned, ShardStore store, SessionLimits limits) {
        this.shardId = shardId;
        this.limits = limits;
        this.meter = new LoadMeter(owned.first(), owned.last());
        this.state = new AppliedState(epoch, owned, store, new SessionTable(limits), meter, 0, null, null);
        this.ownership = new OwnershipExecutor(this, meter, SplitHost.NONE);
    }

    /** A machine for what the entry at {@code index} split off from {@code parent}, with the same host at first. */
    ShardStateMachine(ShardStateMachine parent, int shardId, AppliedState state, LoadMeter meter, long index) {
        this.shardId = shardId;
        this.meter = meter;
        this.limits = parent.limits;
        this.state = state;
        this.appliedIndex.set(index);
        this.ownership = new OwnershipExecutor(this, meter, parent.ownership.host());
    }

    /** A machine over a new, empty store for its slots. */
    public static ShardStateMachine create(
            int shardId, long epoch, SlotRanges owned, StorageEngine engine, StorageOptions options) {
        ShardStore store = new ShardStore(engine, options, owned.first(), owned.last(), KeySlot::of);
        return new ShardStateMachine(shardId, epoch, owned, store, SessionLimits.FIRST);
    }

    /**
     * Who takes what splits take away; before the first entry is applied. What is split off has the same host at first.
     */
    public void onSplit(SplitHost host) {
        ownership.onSplit(host);
    }

    /**
     * Applies the entry at {@code index}, which is larger than that of every entry before; indexes whose entries are no
     * commands are left out. For one thread.
     *
     * @param envelope as {@link CommandCodec} encodes it; not kept
     * @return the result, the same on every replica
     * @throws RuntimeException whatever it is: the replica has failed and must not go on
     */
    @Override
    public CommandResult apply(long index, byte[] envelope) {
        if (index <= appliedIndex.getPlain()) {
            throw new IllegalStateException(
                    "shard " + shardId + ": entry " + index + " after entry " + appliedIndex.getPlain());
        }
        AppliedState present = state;
        try {
            long begin = meter.beginApply();
            CommandResult result = apply(present, index, CommandCodec.decode(envelope));
            meter.applied(begin, envelope.length);
            appliedIndex.setRelease(index);
            return result;
        } catch (RuntimeException | Error e) {
            present.store.fail(e);
            state.store.fail(e); // it may have been replaced on the way
            throw e;
        }
    }

    /** The entry at {@code index} holds no command: only {@link #appliedIndex} moves. For the thread that applies. */
    @Override
    public void skip(long index) {
        appliedIndex.setRelease(index);
    }

    private CommandResult apply(AppliedState present, long index, Envelope envelope) {
        ShardStore store = present.store;
        SessionTable sessions = present.sessions;
        store.beginCommand(index);
        GivenPiece given = present.given;
        if (given != null) {
            given.store().beginCommand(index);
        }
        Command command = envelope.command();
        long now = Math.max(store.logTimeMillis(), envelope.timeMillis());
        if (command instanceof Command.AdvanceTime advance) {
            now = Math.max(now, advance.millis());
        }
        store.advanceTime(now);
        if (command instanceof Command.OpenSession) {
            long id = sessionId(index);
            sessions.open(id, now);
            return new CommandResult.SessionOpened(id, now);
        }
        if (command instanceof Command.AdvanceTime) {
            return DONE;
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
        // A refusal for the slot changed nothing and is no outcome: the retry shall be decided anew.
        if (!(result instanceof CommandResult.WrongShard)) {
            sessions.finish(envelope.sessionId(), envelope.sequence(), result);
        }
        return result;
    }

    /** Another one than in any other shard: sessions go along with slots, and indexes of different logs are alike. */
    private long sessionId(long index) {
        return index << SESSION_SHARD_BITS | (shardId & ((1 << SESSION_SHARD_BITS) - 1));
    }

    private CommandResult execute(AppliedState present, long index, long now, Command command) {
        present.system.entries.begin(index + present.versionOffset, now);
        CommandResult changed = ownership.execute(present, index, now, command);
        if (changed != null) {
            return changed;
        }
        return present.executor.execute(command);
    }

    /** Whether {@link #findEntriesToMove} has something to do. Any thread. */
    public boolean hasEntriesToFind() {
        return state.store.hasEntriesToFind();
    }

    /**
     * Finds the entries that splits left to be moved, of this shard and of what was split off. Until that is done none
     * are moved, which costs memory. Any thread that may take its time: it takes about a microsecond for each.
     */
    public void findEntriesToMove() {
        state.store.findEntriesToMove();
    }

    /**
     * Goes on with what splits left to be done. On the apply thread, when there is nothing better to do; otherwise each
     * command does a piece.
     *
     * @param entries at most so many are moved, each of which takes a microsecond or two
     * @return whether there is more
     */
    public boolean tidyUp(int entries) {
        return state.tidyUp(entries);
    }

    /**
     * The state of a shard that was split off is safe without this shard's log. Any thread; idempotent.
     *
     * @see SplitHost
     */
    public void childIsSafe(int shard) {
        ownership.childIsSafe(shard);
    }

    /**
     * Shards that were split off and whose state can only be had from this shard's log. While there are any, no
     * checkpoint of this shard may count that has their splits in it, and this replica's data must not be deleted. Any
     * thread.
     */
    public Set<Integer> unsafeChildren() {
        return ownership.unsafeChildren();
    }

    /**
     * Holds the state as it is now, for a checkpoint. On the apply thread; takes microseconds. One capture at a time.
     *
     * @throws IllegalStateException if the one before is not closed
     */
    public StateCapture beginCapture() {
        return beginCapture(captureBound);
    }

    /** Whether a capture is going on, so that another cannot begin. On the apply thread. */
    public boolean isCapturing() {
        return state.isCapturing();
    }

    /** Lets a capture fail that may be going on. On the apply thread, or when there is none any more. */
    public void endCapture(String why) {
        state.endCapture(why);
    }

    /** As {@link #beginCapture()}; the capture fails when it would hold more than {@code bound} of changed entries. */
    public StateCapture beginCapture(CaptureBound bound) {
        return state.beginCapture(appliedIndex.getPlain(), bound);
    }

    /**
     * Reads a state from a checkpoint, off the apply thread; changes nothing here.
     *
     * @throws io.elastickv.embedded.internal.storage.checkpoint.CheckpointDamagedException if it is damaged
     */
    public LoadedState load(CheckpointDirectory directory, CheckpointManifest manifest) throws IOException {
        try (StateLoad load = beginLoad(directory, manifest)) {
            for (int file = 0; file < load.fileCount(); file++) {
                load.loadFile(file);
            }
            return load.finish();
        }
    }

    /** As {@link #load}, file by file. */
    public StateLoad beginLoad(CheckpointDirectory directory, CheckpointManifest manifest) {
        return StateLoad.begin(directory, manifest, limits, state.store);
    }

    /**
     * Takes a loaded state in place of the present one, on the apply thread. A query sees one or the other. The old one
     * is freed on a thread of its own, once its readers have left; a capture of it fails.
     *
     * @throws IllegalArgumentException if it is not ahead of what is applied
     */
    public void install(LoadedState loaded) {
        install(loaded, this::inBackground);
    }

    private void inBackground(Runnable command) {
        Thread thread = new Thread(command, "elastickv-shard-" + shardId + "-free");
        thread.setDaemon(true);
        thread.start();
    }

    /** As {@link #install(LoadedState)}; frees the old state by way of {@code background}. */
    public void install(LoadedState loaded, Executor background) {
        if (loaded.index() <= appliedIndex.getPlain()) {
            throw new IllegalArgumentException("shard " + shardId + ": a state of entry " + loaded.index()
                    + " in place of that of entry " + appliedIndex.getPlain());
        }
        AppliedState old = state;
        old.system.waiters.wakeAll();
        state = loaded.take(meter);
        // Only now may a read be answered that waits for an entry in it.
        appliedIndex.setRelease(loaded.index());
        String why = "the state was replaced by that of entry " + loaded.index();
        discard(old.store, why, background);
        if (old.given != null) {
            discard(old.given.store(), why, background);
        }
    }

    /** The present state becomes another one; on the apply thread. */
    void replaceState(AppliedState next) {
        state.system.waiters.wakeAll();
        state = next;
    }

    /**
     * Frees a store that is in no state any more on a thread of its own, once its readers have left; a capture of it
     * fails.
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
                LOG.warn("shard {}: a replaced state was not freed", shardId, e);
            }
        });
    }

    /** The number of the shard. */
    public int shardId() {
        return shardId;
    }

    /**
     * Which slots a shard has.
     *
     * @param epoch grows with every change of them
     * @param slots what it serves
     * @param given what it gave away and still has the entries of; null if there is nothing
     */
    public record Ownership(
            long epoch, SlotRanges slots, @Nullable GivenSlots given) {}

    /** What the shard owns now. Any thread. */
    public Ownership ownership() {
        AppliedState present = state;
        return new Ownership(present.epoch, present.owned, present.given == null ? null : present.given.slots());
    }

    /**
     * Whether there is reason for a {@link Command.LimitSessions}: other limits are in force, or sessions are idle and
     * nobody writes. On the apply thread.
     */
    public boolean wantsLimits(SessionLimits limits, long nowMillis) {
        SessionTable sessions = state.sessions;
        return !limits.equals(sessions.limitsOfLog()) || sessions.hasIdle(nowMillis);
    }

    /** About how many bytes of heap are taken by what is remembered for retries; on the apply thread. */
    public long rememberedBytes() {
        return state.sessions.heapBytes() + state.sessions.payloadBytes();
    }

    /** What is remembered of the sessions; on the apply thread, the rest by any. */
    public Supplier<List<Piece.Session>> sessions() {
        List<SessionStore.Captured> captured = state.sessions.capture();
        return () -> SessionTable.export(captured);
    }

    /**
     * What the slots have that were given away in {@code epoch}. Any thread that may take its time.
     *
     * @param sessions see {@link #sessions}
     * @return null if there are none
     */
    public @Nullable Piece readGiven(long epoch, List<Piece.Session> sessions) {
        AppliedState present = state;
        GivenPiece given = present.given;
        // The time of now, not of then: sessions may have been closed since.
        return given == null || given.slots().epoch() != epoch
                ? null
                : given.read(present.store.logTimeMillis(), sessions);
    }

    /**
     * How far the first slots fit into a piece of about {@code bytes}. Any thread that may take its time.
     *
     * @param upTo the last slot to look at
     * @param mostBytes of a slot that does not fit
     * @return the last slot that fits, the one before the first if it alone has more than {@code mostBytes}; -1 if
     *     nothing is owned
     */
    public int measure(int upTo, long bytes, long mostBytes) {
        return read(present -> present.owned.isEmpty()
                ? -1
                : PieceReader.measure(
                        present.store, present.owned.first(), Math.min(upTo, present.owned.last()), bytes, mostBytes));
    }

    /** Entries up to here are applied. Any thread. */
    public long appliedIndex() {
        return appliedIndex.getAcquire();
    }

    /** The log's time in milliseconds since 1970. Any thread. */
    @Override
    public long logTimeMillis() {
        return state.store.logTimeMillis();
    }

    /**
     * Answers a linearizable read, once {@link #appliedIndex} has reached the read point. Any thread; scans and the
     * queries for keys of a slot or at random take milliseconds and do not belong on an event loop.
     *
     * @param readTimeMillis the clock of the leader that confirmed the read point, taken then
     * @return {@link QueryResult.NeedsTime} if a key is expired at that time but not yet in the log
     * @throws RuntimeException if the store is closed or the replica has failed
     */
    public QueryResult query(Query query, long readTimeMillis) {
        return read(present -> query instanceof SlotQuery onSlot
                ? SlotQueries.answer(present, onSlot, appliedIndex() + present.versionOffset, readTimeMillis)
                : present.queries.execute(query, readTimeMillis, true));
    }

    /** For the apply thread, between two commands. */
    public SystemState system() {
        return state.system;
    }

    /**
     * Answers a read that need not be linearizable. As {@link #query}, but a key that is expired at {@code clockMillis}
     * is simply absent.
     *
     * @param clockMillis the clock of whoever answers
     */
    public QueryResult queryLocal(Query query, long clockMillis) {
        return read(present -> present.queries.execute(query, clockMillis, false));
    }

    /**
     * Keys that are expired at {@code nowMillis}, for {@link Command.EvictExpired}. Any thread, not an event loop.
     *
     * @param limit at most so many
     */
    public List<byte[]> collectExpired(long nowMillis, int limit) {
        return read(present -> present.store.collectExpired(nowMillis, limit));
    }

    /** What this replica has to do. Any thread. */
    public LoadMeter meter() {
        return meter;
    }

    /** How many keys there are, those expired but not yet removed included. Any thread. */
    public long size() {
        return state.store.size();
    }

    /** Memory reserved outside the heap in bytes. Any thread. */
    public long offHeapBytes() {
        return read(present -> present.store.offHeapBytes());
    }

    /** Reads one state: the new one if the old one is closed before the read got in. */
    private <T> T read(Function<AppliedState, T> read) {
        while (true) {
            AppliedState present = state;
            try {
                return read.apply(present);
            } catch (SlotMovedException e) {
                // The state that says so was there before, or is in a moment.
                LOG.trace("shard {}: {}", shardId, e.getMessage());
                Thread.onSpinWait();
            } catch (StorageException e) {
                if (present == state) {
                    throw e;
                }
            }
        }
    }

    /** Returns the store. Threads other than the apply thread may only ask the store for its sizes. */
    public ShardStore store() {
        return state.store;
    }

    /**
     * Frees the store; readers still inside get a moment, later ones an exception. Not beside {@link #apply}.
     * Idempotent.
     */
    @Override
    public void close() {
        state.close();
    }
}
