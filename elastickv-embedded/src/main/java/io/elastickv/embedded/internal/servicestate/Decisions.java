package io.elastickv.embedded.internal.servicestate;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.TransactionId;
import io.elastickv.embedded.internal.command.TransactionResult;
import io.elastickv.embedded.internal.common.ReservedKeys;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** What has become of the transactions whose primary slot is in this shard. */
public final class Decisions {
    private final SystemEntries entries;
    private final Map<TransactionId, CommitRecord> commits = new HashMap<>();

    public Decisions(SystemEntries entries) {
        this.entries = entries;
        for (byte[] key : entries.keys(ReservedKeys.COMMIT)) {
            CommitRecord commit = entries.get(key, CommitRecord::read);
            commits.put(commit.id(), commit);
        }
    }

    private static byte[] keyOf(byte kind, TransactionId id) {
        return ReservedKeys.system(kind, id.primarySlot(), ByteWriter.encode(id));
    }

    /** A commit that was forgotten looks like none; by then nothing is left that could be undone. */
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
        commits.put(id, commit);
    }

    public void forget(TransactionId id) {
        if (commits.remove(id) != null) {
            entries.remove(keyOf(ReservedKeys.COMMIT, id));
        }
    }

    /** The commits that their clients should have finished by now. */
    public List<CommitRecord> overdue(long nowMillis) {
        return commits.values().stream()
                .filter(commit -> nowMillis - commit.millis() > Intent.PATIENCE_MILLIS)
                .toList();
    }
}
