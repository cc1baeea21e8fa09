package io.elastickv.embedded.internal.transaction.state;

import io.elastickv.embedded.internal.command.field.TransactionId;
import io.elastickv.embedded.internal.servicestate.Liveness;
import java.util.BitSet;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/**
 * The transactions that are prepared in a shard, each with the time of its coordinator's last heartbeat. This class
 * must be used on the apply thread.
 *
 * <p>The heartbeat times are not stored, because no result of a command depends on them. The times only influence when
 * the leader proposes to abort or finish a transaction.
 */
public final class PreparedTransactions {
    /** A transaction that has at least one intent in the shard. */
    public static final class Prepared {
        public final Liveness liveness;
        private final TransactionId id;
        private final int firstSlot;

        /** The slots that have an intent of the transaction, counted from {@link #firstSlot}. */
        private final BitSet slots = new BitSet();

        private Prepared(TransactionId id, long millis, int firstSlot) {
            this.id = id;
            this.firstSlot = firstSlot;
            this.liveness = Liveness.ofIntents(millis);
        }

        public TransactionId id() {
            return id;
        }

        public List<Integer> slots() {
            return slots.stream().mapToObj(index -> firstSlot + index).toList();
        }
    }

    private final int firstSlot;
    private final Map<TransactionId, Prepared> byId = new LinkedHashMap<>();
    private Supplier<Set<TransactionId>> blocking = Set::of;
    private volatile boolean empty = true;

    /** @param firstSlot the shard's lowest slot */
    PreparedTransactions(int firstSlot) {
        this.firstSlot = firstSlot;
    }

    /**
     * Sets the function with which {@link #blocking} finds the transactions that block other requests. The function
     * asks the leader's lock table.
     */
    public void findBlockingWith(Supplier<Set<TransactionId>> source) {
        blocking = source;
    }

    /** Returns the transactions for which requests are waiting at this replica. */
    public Set<TransactionId> blocking() {
        return byId.isEmpty() ? Set.of() : blocking.get();
    }

    /** Returns whether this replica has tried and failed to commit or abort the transaction. */
    public boolean isStuck(TransactionId id) {
        Prepared prepared = byId.get(id);
        return prepared != null && prepared.liveness.isStuck();
    }

    void add(Intent intent) {
        Prepared prepared = byId.computeIfAbsent(intent.id(), id -> new Prepared(id, intent.millis(), firstSlot));
        empty = false;
        prepared.slots.set(intent.slot() - firstSlot);
        prepared.liveness.preparedAt(intent.millis());
    }

    void remove(Intent intent) {
        Prepared prepared = byId.get(intent.id());
        if (prepared != null) {
            prepared.slots.clear(intent.slot() - firstSlot);
            if (prepared.slots.isEmpty()) {
                byId.remove(intent.id());
                empty = byId.isEmpty();
            }
        }
    }

    /** Records a heartbeat, unless the transaction has no intent in the shard. */
    public void heartbeat(TransactionId id, long logMillis) {
        Prepared prepared = byId.get(id);
        if (prepared != null) {
            prepared.liveness.heardAt(logMillis);
        }
    }

    /** Returns a view of the transactions, in the order in which this replica learned of them. */
    public Collection<Prepared> all() {
        return byId.values();
    }

    /** Returns whether no transaction is prepared. May be called from any thread. */
    public boolean isEmpty() {
        return empty;
    }
}
