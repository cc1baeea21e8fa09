package io.elastickv.embedded.internal.transaction.state;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.TransactionResult;
import io.elastickv.embedded.internal.command.field.TransactionId;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.servicestate.Liveness;
import io.elastickv.embedded.internal.servicestate.SystemEntries;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Records whether transactions have committed or aborted. Each transaction's outcome is recorded in one of its slots,
 * the primary slot. This class covers the primary slots in this shard. Must be used on the apply thread.
 */
public final class Decisions {
    /** A transaction that has committed, but whose prepared writes may not have been applied in all slots yet. */
    public record Unfinished(CommitRecord commit, Liveness liveness) {}

    private final SystemEntries entries;
    private final Map<TransactionId, Unfinished> commits = new LinkedHashMap<>();

    private volatile boolean hasUnfinished;

    public Decisions(SystemEntries entries) {
        this.entries = entries;
        for (byte[] key : entries.keys(ReservedKeys.COMMIT)) {
            CommitRecord commit = entries.get(key, CommitRecord::read);
            commits.put(commit.id(), new Unfinished(commit, Liveness.ofCommit(commit.millis())));
        }
        hasUnfinished = !commits.isEmpty();
    }

    private static byte[] keyOf(byte kind, TransactionId id) {
        return ReservedKeys.system(kind, id.primarySlot(), ByteWriter.encode(id));
    }

    /**
     * Returns the outcome of a transaction. If the transaction is undecided and {@code abort} is true, the transaction
     * is aborted first.
     *
     * <p>A late call can report "aborted" for a transaction that actually committed, because the record of a commit is
     * eventually deleted. The wrong answer does no harm. A caller reacts to an abort by discarding the transaction's
     * pending writes, and the record is deleted only when all those writes have been applied and none is left to
     * discard.
     */
    public TransactionResult.Decided resolve(TransactionId id, boolean abort) {
        boolean committed = commits.containsKey(id);
        boolean aborted = !committed
                && (entries.now() >= id.deadlineMillis()
                        || entries.find(keyOf(ReservedKeys.ABORT, id), in -> id) != null);
        if (abort && !committed && !aborted) {
            entries.put(keyOf(ReservedKeys.ABORT, id), out -> {}, id.deadlineMillis());
            aborted = true;
        }
        return new TransactionResult.Decided(committed, aborted, entries.now());
    }

    public void commit(TransactionId id, List<Integer> slots) {
        CommitRecord commit = new CommitRecord(id, slots, entries.now());
        entries.put(keyOf(ReservedKeys.COMMIT, id), commit, 0);
        commits.put(id, new Unfinished(commit, Liveness.ofCommit(commit.millis())));
        hasUnfinished = true;
    }

    public void forget(TransactionId id) {
        if (commits.remove(id) != null) {
            hasUnfinished = !commits.isEmpty();
            entries.remove(keyOf(ReservedKeys.COMMIT, id));
        }
    }

    /** Records a heartbeat, unless the transaction has no commit record in this shard. */
    public void heartbeat(TransactionId id) {
        Unfinished unfinished = commits.get(id);
        if (unfinished != null) {
            unfinished.liveness.heardAt(entries.now());
        }
    }

    /** Returns a view of the transactions that have a commit record. */
    public Collection<Unfinished> unfinished() {
        return commits.values();
    }

    /** Returns whether {@link #unfinished} has any element. May be called from any thread. */
    public boolean hasUnfinished() {
        return hasUnfinished;
    }
}
