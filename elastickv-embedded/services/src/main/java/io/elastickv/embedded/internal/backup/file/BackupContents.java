package io.elastickv.embedded.internal.backup.file;

import io.elastickv.api.BackupInfo;
import io.elastickv.api.Backups.Progress;
import io.elastickv.api.Bytes;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.field.TransactionId;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.lock.state.Leases;
import io.elastickv.embedded.internal.servicestate.PendingWrites;
import io.elastickv.embedded.internal.servicestate.SystemEntries;
import io.elastickv.embedded.internal.storage.Timed;
import io.elastickv.embedded.internal.transaction.state.CommitRecord;
import io.elastickv.embedded.internal.transaction.state.Intent;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.DoubleConsumer;

/**
 * Reads the application's entries from a backup file, including hidden entries such as the pages of collections. The
 * file also contains the state of locks and transactions. This class never returns that state, but reads the entries of
 * transactions to find out which transactions had committed.
 *
 * <p>A backup may catch a transaction halfway: the transaction has committed, but only some of its writes have been
 * applied. The file then contains the remaining writes as prepared writes. This class applies the prepared writes to
 * the entries that it returns, so that the caller sees the whole transaction.
 */
public final class BackupContents {
    /** Receives the entries. The visitor takes ownership of the arrays. */
    public interface Visitor {
        void entry(byte[] key, byte[] value, long expiresAtMillis);
    }

    private final NodeFiles files;
    private final Path file;
    private final BackupInfo stored;
    private final EntryCount count = new EntryCount();
    private final Map<Bytes, PendingWrites> unfinished = new HashMap<>();

    /**
     * The keys whose expiry time a transaction was about to change, but the transaction had not committed.
     *
     * <p>A backup can contain an expired key that a transaction was about to keep alive. Suppose that the key expires
     * while the transaction is still undecided. The export writes the key to the file, in case the transaction commits.
     * If the file shows no commit, the old expiry time applies, and {@link #forEach} skips the key.
     */
    private final Set<Bytes> notExtended = new HashSet<>();

    private long latestMillis;
    private long millisAboveTokens;

    /** Reads the whole file, which also verifies it. */
    public BackupContents(NodeFiles files, Path file) {
        this(files, file, progress -> {});
    }

    /** Reads and verifies the whole file, and reports the progress after each block. */
    public BackupContents(NodeFiles files, Path file, Consumer<Progress> listener) {
        this.files = files;
        this.file = file;
        List<Intent> intents = new ArrayList<>();
        Set<TransactionId> committed = new HashSet<>();
        DoubleConsumer afterBlock =
                fraction -> listener.accept(new Progress(Progress.Stage.VERIFYING, count.entries(), fraction));
        this.stored = read(afterBlock, (key, value, expiresAtMillis) -> {
            count.add(key);
            int kind = ReservedKeys.isSystem(key) ? ReservedKeys.kindOf(key) : 0;
            if (kind == ReservedKeys.INTENT) {
                intents.add(SystemEntries.decode(value, Intent::read));
            } else if (kind == ReservedKeys.COMMIT) {
                committed.add(SystemEntries.decode(value, CommitRecord::read).id());
            } else if (kind == ReservedKeys.QUEUE) {
                millisAboveTokens = Math.max(millisAboveTokens, Leases.millisAboveTokens(value));
            }
        });
        for (Intent intent : intents) {
            if (committed.contains(intent.id())) {
                for (Command.Step step : intent.batch().steps()) {
                    if (!(step instanceof Command.Get) && EntryCount.isRestored(step.key())) {
                        unfinished
                                .computeIfAbsent(
                                        UnsafeBytes.wrap(step.key()), key -> new PendingWrites(intent.millis()))
                                .add(step);
                    }
                }
            } else {
                intent.batch().steps().stream()
                        .filter(step -> step instanceof Command.Expire)
                        .forEach(step -> notExtended.add(UnsafeBytes.wrap(step.key())));
            }
        }
    }

    /**
     * Returns the key prefixes that an export must include to read the keys with {@code prefix} correctly. The list
     * contains {@code prefix}, the prefix of the transactions' prepared writes, and the prefix of the transactions'
     * commit records.
     *
     * <p>The prepared writes and commit records are needed to finish a transaction that was committed but only partly
     * applied.
     */
    public static List<byte[]> prefixesFor(byte[] prefix) {
        return List.of(
                prefix, ReservedKeys.systemPrefix(ReservedKeys.INTENT), ReservedKeys.systemPrefix(ReservedKeys.COMMIT));
    }

    private BackupInfo read(DoubleConsumer afterBlock, Visitor visitor) {
        try (BackupReader reader = BackupReader.open(files, file)) {
            BackupInfo found = reader.read(block -> {
                block.forEach(visitor::entry);
                afterBlock.accept(reader.fractionRead());
            });
            latestMillis = reader.latestMillis();
            millisAboveTokens = Math.max(millisAboveTokens, latestMillis + 1);
            return found;
        }
    }

    /**
     * Returns the time from which a restored cluster can safely continue issuing fencing tokens, in milliseconds since
     * 1970. A lock's fencing token is derived from the time. A token derived from the returned time or a later time is
     * larger than every token issued before the backup.
     */
    public long millisAboveTokens() {
        return millisAboveTokens;
    }

    /**
     * Describes the backup. The number of entries is the number of the application's keys that {@link #forEach} visits.
     * This method reads the file again if the file contains unfinished transactions.
     */
    public BackupInfo info() {
        if (count.isExact()) {
            return count.applyTo(stored);
        }
        EntryCount visited = new EntryCount();
        forEach((key, value, expiresAtMillis) -> visited.add(key));
        return visited.applyTo(stored);
    }

    /** Returns whether the backup has hidden entries, which only a cluster with cluster version 3 can import. */
    public boolean hasHiddenEntries() {
        return count.hasHiddenEntries();
    }

    /**
     * Visits every user entry. If a key was modified while the backup was being written, the same entry may be visited
     * twice. Both visits then have the same value.
     */
    public void forEach(Visitor visitor) {
        Map<Bytes, PendingWrites> unvisited = new HashMap<>(unfinished);
        BackupInfo again = read(fraction -> {}, (key, value, expiresAtMillis) -> {
            PendingWrites writes = unfinished.get(UnsafeBytes.wrap(key));
            if (writes != null) {
                unvisited.remove(UnsafeBytes.wrap(key));
                writes.visitResult(value, expiresAtMillis, visitor::entry);
            } else if (EntryCount.isRestored(key)
                    && !(Timed.isExpired(expiresAtMillis, latestMillis)
                            && notExtended.contains(UnsafeBytes.wrap(key)))) {
                visitor.entry(key, value, expiresAtMillis);
            }
        });
        unvisited.values().forEach(writes -> writes.visitResult(null, 0, visitor::entry));
        if (!again.equals(stored)) {
            throw new InvalidRequestException(
                    InvalidRequestException.Reason.DAMAGED,
                    "file " + file + ": the file changed while it was being read");
        }
    }
}
