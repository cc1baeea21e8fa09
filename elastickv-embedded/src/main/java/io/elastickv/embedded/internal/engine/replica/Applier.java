package io.elastickv.embedded.internal.engine.replica;

import io.elastickv.embedded.internal.engine.CommittedEntry;
import io.elastickv.embedded.internal.engine.Members;
import io.elastickv.embedded.internal.engine.SnapshotPoint;
import io.elastickv.embedded.internal.engine.replica.Proposals.Batch;
import io.elastickv.embedded.internal.raft.ApplyGate;
import io.elastickv.embedded.internal.raft.contract.StateMachine;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies committed log entries to the state machine in bounded steps. This class is used only on the event loop.
 *
 * <p>Many commands share one log entry, but each command needs an index of its own, because the state machine derives
 * versions and session IDs from that index. This class therefore counts a separate <em>command index</em>. The command
 * index advances by one for each command, and by one for each log entry without commands.
 *
 * <p>The command index (the counter that numbers the commands) depends only on the committed log, so it is the same on
 * all replicas. A checkpoint stores both the command index and the Raft log index, and is always taken between two log
 * entries.
 */
final class Applier {

    private static final Logger LOG = LoggerFactory.getLogger(Applier.class);

    private static final int MAX_COMMANDS_PER_STEP = 1024;
    private static final long MAX_BYTES_PER_STEP = 8 << 20;

    /** The approximate size of an entry in the log, excluding its payload. */
    private static final int ENTRY_OVERHEAD_BYTES = 32;

    private final StateMachine machine;
    private final Proposals proposals;
    private final ApplyGate gate;
    private final ArrayDeque<CommittedEntry> committed = new ArrayDeque<>();
    private final LongAdder appliedCommands = new LongAdder();
    private final LongAdder appliedBatches = new LongAdder();

    private long index;
    private long term;
    private Members members;
    private long commandIndex;

    /** The number of commands of the next entry that have passed the gate. */
    private int admittedCommands;

    Applier(StateMachine machine, ApplyGate gate, Proposals proposals, SnapshotPoint start, long commandIndex) {
        this.gate = gate;
        this.machine = machine;
        this.proposals = proposals;
        this.index = start.index();
        this.term = start.term();
        this.members = start.members();
        this.commandIndex = commandIndex;
    }

    void add(List<CommittedEntry> entries) {
        committed.addAll(entries);
    }

    /** Returns whether committed entries are waiting to be applied. */
    boolean hasWork() {
        return !committed.isEmpty();
    }

    /** Returns the log index of the last entry that has been received, whether or not it has been applied. */
    long receivedIndex() {
        return index + committed.size();
    }

    /** Returns the log index of the last applied entry. */
    long index() {
        return index;
    }

    /** Returns the term of the last applied entry. */
    long term() {
        return term;
    }

    /** Returns the members as of the last applied entry. */
    Members members() {
        return members;
    }

    /** Returns the number of commands that this process has applied. Thread-safe. */
    long appliedCommands() {
        return appliedCommands.sum();
    }

    /** Returns the number of log entries that contained those commands. Thread-safe. */
    long appliedBatches() {
        return appliedBatches.sum();
    }

    /** Applies a bounded number of whole entries, and returns their approximate size in the log. */
    long step() {
        long lastCommandIndex = commandIndex + MAX_COMMANDS_PER_STEP;
        long bytes = 0;
        while (!committed.isEmpty() && commandIndex < lastCommandIndex && bytes < MAX_BYTES_PER_STEP) {
            if (machine.usesDisk() && !isAdmitted(committed.element())) {
                break;
            }
            CommittedEntry entry = committed.remove();
            apply(entry);
            byte[] payload = entry.command();
            bytes += ENTRY_OVERHEAD_BYTES + (payload == null ? 0L : payload.length);
        }
        return bytes;
    }

    /**
     * Prepares all commands of an entry before the first is applied, because a checkpoint covers only whole entries.
     */
    private boolean isAdmitted(CommittedEntry entry) {
        byte[] payload = entry.command();
        List<byte[]> commands = payload == null ? List.of() : CommandBatch.decode(payload);
        for (; admittedCommands < commands.size(); admittedCommands++) {
            int next = admittedCommands + 1;
            if (!gate.admits(
                    commandIndex + next,
                    commands.get(admittedCommands),
                    () -> commands.subList(next, Math.min(commands.size(), next + ApplyGate.READ_AHEAD)))) {
                return false;
            }
        }
        admittedCommands = 0;
        return true;
    }

    boolean isWaitingForDisk() {
        return gate.isWaiting();
    }

    private void apply(CommittedEntry entry) {
        if (entry.index() != index + 1) {
            throw new IllegalStateException("received log entry " + entry.index() + " after entry " + index);
        }
        byte[] payload = entry.command();
        List<byte[]> commands = payload == null ? List.of() : CommandBatch.decode(payload);
        Batch batch = (Batch) entry.proposal();
        if (commands.isEmpty()) {
            if (payload != null) {
                LOG.warn("log entry {} is skipped because it does not contain Elastickv commands", entry.index());
            }
            machine.skip(++commandIndex);
        } else {
            appliedBatches.increment();
            appliedCommands.add(commands.size());
        }
        for (byte[] command : commands) {
            Object result = machine.apply(++commandIndex, command);
            if (batch != null) {
                proposals.applied(batch, result);
            }
        }
        index = entry.index();
        term = entry.term();
        members = entry.members();
        if (batch != null) {
            proposals.ended(batch);
        }
    }

    /** Records that a snapshot has replaced the state. No entries may be waiting. */
    void installed(SnapshotPoint point, long newCommandIndex) {
        index = point.index();
        term = point.term();
        members = point.members();
        commandIndex = newCommandIndex;
    }

    /** Discards the waiting entries because the replica has stopped. */
    void clear() {
        committed.clear();
    }
}
