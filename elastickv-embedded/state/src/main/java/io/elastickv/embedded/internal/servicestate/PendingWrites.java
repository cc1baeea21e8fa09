package io.elastickv.embedded.internal.servicestate;

import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.storage.Timed;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The writes to one key that a transaction had committed, but that were not yet applied when a backup was taken.
 * Prepared puts and deletes have no conditions. The key's final state can therefore be computed from these writes and
 * from the key's value and expiry in the backup.
 */
public final class PendingWrites {
    /** Receives an entry, and takes ownership of the arrays. */
    public interface Visitor {
        void entry(byte[] key, byte[] value, long expiresAtMillis);
    }

    private final long preparedMillis;
    private final List<Command.Step> steps = new ArrayList<>();

    public PendingWrites(long preparedMillis) {
        this.preparedMillis = preparedMillis;
    }

    public void add(Command.Step step) {
        steps.add(step);
    }

    /**
     * Passes the entry that results from the steps to the visitor, unless the steps leave the key absent.
     *
     * @param storedValue the key's value in the backup, or null if the backup does not contain the key
     */
    public void visitResult(byte @Nullable [] storedValue, long storedExpiry, Visitor visitor) {
        byte[] value = Timed.isExpired(storedExpiry, preparedMillis) ? null : storedValue;
        long expiry = storedExpiry;
        for (Command.Step step : steps) {
            if (step instanceof Command.Put put) {
                expiry = ExpiryChange.timeAfter(put.expiry(), value == null ? 0 : expiry, preparedMillis);
                value = put.value();
            } else if (step instanceof Command.Expire expire) {
                long changed = ExpiryChange.timeAfter(expire.expiry(), expiry, preparedMillis);
                expiry = expire.rule().permits(expiry, changed) ? changed : expiry;
            }
            if (step instanceof Command.Delete || expiry == ExpiryChange.EXPIRED_ALREADY) {
                value = null;
            }
        }
        if (value != null) {
            visitor.entry(steps.get(0).key().clone(), value.clone(), expiry);
        }
    }
}
