package io.elastickv.embedded.internal.servicestate;

import io.elastickv.embedded.internal.command.TransactionId;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/**
 * The transactions that have intents in a shard, each with the time of its coordinator's last heartbeat. Heartbeats
 * influence only which commands the leader's resolver proposes, never the result of a command, so heartbeats are not
 * stored. This class must be used on the apply thread.
 */
public final class PreparedTransactions {
    /** A transaction that has at least one intent in the shard. */
    public static final class Prepared {
        public final Liveness liveness;
        private final TransactionId id;
        private final TreeSet<Integer> slots = new TreeSet<>();

        private Prepared(TransactionId id, long millis) {
            this.id = id;
            this.liveness = Liveness.ofIntents(millis);
        }

        public TransactionId id() {
            return id;
        }

        public List<Integer> slots() {
            return List.copyOf(slots);
        }
    }

    private final Map<TransactionId, Prepared> byId = new LinkedHashMap<>();

    void add(Intent intent) {
        Prepared prepared = byId.computeIfAbsent(intent.id(), id -> new Prepared(id, intent.millis()));
        prepared.slots.add(intent.slot());
        prepared.liveness.heardAt(intent.millis());
    }

    void remove(Intent intent) {
        Prepared prepared = byId.get(intent.id());
        if (prepared != null && prepared.slots.remove(intent.slot()) && prepared.slots.isEmpty()) {
            byId.remove(intent.id());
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
}
