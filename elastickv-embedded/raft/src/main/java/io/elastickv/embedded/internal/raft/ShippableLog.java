package io.elastickv.embedded.internal.raft;

import io.elastickv.embedded.internal.raft.core.RaftCore;
import io.elastickv.embedded.internal.raft.core.WithheldCommits;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.core.model.EntryKind;
import io.elastickv.embedded.internal.raft.core.model.LogEntry;
import io.elastickv.embedded.internal.raft.core.model.Role;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * The entries of a replica's log that may be shipped to the meeting place, because no leader will replace them. This
 * class offers new entries to the shipper and reads older ones. Used only on the group's event loop.
 */
public final class ShippableLog {
    /** The approximate limit for the entries of one offer or one read. */
    private static final int CHUNK_BYTES = 512 << 10;

    private static final int CHUNK_ENTRIES = 8_192;

    private final int groupId;
    private final RaftCore core;
    private final EntryReader log;
    private final BooleanSupplier logIsIdle;
    private final WithheldCommits commits;
    private long offeredIndex;

    /** The last entry that was offered before it was synced. */
    private long earlyIndex;

    ShippableLog(int groupId, RaftCore core, EntryReader log, BooleanSupplier logIsIdle) {
        this.groupId = groupId;
        this.core = core;
        this.log = log;
        this.logIsIdle = logIsIdle;
        this.commits = core.withheldCommits();
    }

    /**
     * Offers the new entries to the shipper if they are urgent.
     *
     * @param waits whether the leader commits only shipped entries
     */
    void offerNewEntries(ShippingGate.Policy policy, boolean waits) {
        if (waits && mayOfferEarly()) {
            earlyIndex = core.lastIndex();
        }
        long stored = finalIndex();
        if (stored <= offeredIndex) {
            return;
        }
        long from = offeredIndex + 1;
        offeredIndex = stored;
        // A new replica lacks the entries before its snapshot, so they are shipped before an old replica is removed.
        if (core.role() == Role.LEADER && (waits || core.configurationIndex() >= from) && policy.ships()) {
            policy.offer(new ShippingGate.Offer(groupId, idOf(stored), commands(from, stored)));
        }
    }

    /**
     * The only member of a group ships its entries while it syncs them, and commits them after both. If a crash loses
     * such an entry locally, a restart needs a new base. With an idle log, that takes a crash within microseconds or a
     * power failure.
     */
    private boolean mayOfferEarly() {
        Configuration members = core.configuration();
        return core.lastIndex() > offeredIndex
                && core.role() == Role.LEADER
                && core.termAt(core.commitIndex()) == core.term()
                && core.configurationIndex() <= core.commitIndex()
                && members.voters().equals(List.of(core.self()))
                && members.learners().isEmpty()
                && logIsIdle.getAsBoolean();
    }

    /** Returns the index of the last entry that no leader will replace. */
    long finalIndex() {
        return Math.max(earlyIndex, commits.storedIndex());
    }

    private List<byte[]> commands(long from, long to) {
        List<byte[]> commands = new ArrayList<>();
        for (LogEntry entry : commits.cachedEntries(from, to, CHUNK_BYTES)) {
            if (entry.kind() == EntryKind.COMMAND && entry.payload().length <= CHUNK_BYTES) {
                commands.add(entry.payload());
            }
        }
        return commands.size() == to - from + 1 ? commands : List.of();
    }

    /** Returns the ID of an entry that is in the log or directly precedes it. */
    public EntryId idOf(long index) {
        return new EntryId(
                index, core.termAt(index), commits.configurationAt(index).version());
    }

    /** Returns whether the entry is in the log or directly precedes it. */
    public boolean contains(EntryId entry) {
        return entry.index() >= core.firstIndex() - 1 && idOf(entry.index()).matches(entry);
    }

    /** Returns whether this replica's state and log include everything up to a shipped entry. */
    public boolean hasReached(EntryId entry) {
        return !core.stateLost() && (entry.index() < core.firstIndex() - 1 || contains(entry));
    }

    /** Reads the first stored entries of a range. The result is empty if none can be read at present. */
    public void read(long from, long to, Consumer<List<LogEntry>> consumer) {
        long last = Math.min(to, finalIndex());
        List<LogEntry> cached = commits.cachedEntries(from, last, CHUNK_BYTES);
        if (cached.isEmpty() && from <= last) {
            log.read(from, Math.min(last, core.readableIndex()), CHUNK_ENTRIES, CHUNK_BYTES, consumer);
        } else {
            consumer.accept(cached);
        }
    }
}
