package io.elastickv.embedded.internal.routing;

import io.elastickv.api.Bytes;
import io.elastickv.api.SlotRange;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The router's current knowledge of a shard: the slots, the nodes that have a replica, and the leader. The router uses
 * the same instance for as long as the shard owns at least one slot. This class is thread-safe.
 */
public final class ShardRoute {

    private record Leader(long term, @Nullable String node) {}

    private record Replicas(long epoch, List<String> nodes) {}

    /**
     * The epoch of a guessed replica list. The value is lower than the epoch of a Raft group's first configuration, so
     * that every real configuration replaces the guess.
     */
    private static final long GUESSED = 0;

    public final Responsiveness reads = new Responsiveness();
    public final Responsiveness writes = new Responsiveness();

    private final int id;
    private volatile long ownershipEpoch;
    private volatile List<SlotRange> slots;
    private volatile Replicas replicas;
    private volatile Set<Bytes> relieved = Set.of();
    /** The client for this shard. The router sets this field before publishing the route. */
    private volatile @Nullable ShardClient client;

    private volatile Leader leader = new Leader(0, null);
    private volatile @Nullable String trouble;
    private volatile Outage outage = Outage.NONE;

    /**
     * Creates the route of a shard whose leader is not known yet.
     *
     * @param id the shard's ID
     * @param ownershipEpoch the epoch at which the shard owned {@code slots}
     * @param slots the slots that the shard owns
     * @param replicas a guess at the nodes that have a replica, which {@link #learnReplicas} overrides
     */
    public ShardRoute(int id, long ownershipEpoch, List<SlotRange> slots, List<String> replicas) {
        this.id = id;
        this.ownershipEpoch = ownershipEpoch;
        this.slots = List.copyOf(slots);
        this.replicas = new Replicas(GUESSED, List.copyOf(replicas));
    }

    /** Returns the shard's ID. */
    public int id() {
        return id;
    }

    /** Returns a number that increases whenever the shard's slot ownership or membership changes. */
    public long epoch() {
        return ownershipEpoch + Math.max(0, replicas.epoch - 1);
    }

    /** Returns a number that increases whenever the shard's slot ownership changes. */
    public long ownershipEpoch() {
        return ownershipEpoch;
    }

    /** Sets the ownership epoch. Called by {@link RouteBook}. */
    void ownershipEpoch(long epoch) {
        ownershipEpoch = epoch;
    }

    /** Sets the slots that the shard owns. Called by {@link RouteBook}. */
    void slots(List<SlotRange> owned) {
        slots = List.copyOf(owned);
    }

    /**
     * Returns the hot keys, which are read so often that one replica cannot serve all the reads. The linearizable reads
     * of these keys are spread over all replicas. Each replica waits for a confirmed read index, so a follower's answer
     * is as consistent as the leader's.
     */
    public Set<Bytes> relieved() {
        return relieved;
    }

    /** Sets the hot keys that {@link #relieved()} returns. */
    public void relieved(Set<Bytes> keys) {
        relieved = Set.copyOf(keys);
    }

    /** Returns the client for this shard, or null if the router has not created the client yet. */
    public @Nullable ShardClient client() {
        return client;
    }

    /** Sets the client for this shard. Called by {@link Router}. */
    public void client(ShardClient shardClient) {
        client = shardClient;
    }

    /**
     * Returns the shard's slots in ascending order, as far as this node knows. A slot that has moved to another shard
     * stays in the list until this node learns of the slot's new owner.
     */
    public List<SlotRange> slots() {
        return slots;
    }

    /** Returns the nodes that have a voting replica. */
    public List<String> replicas() {
        return replicas.nodes;
    }

    /**
     * Updates the list of replicas, unless the new list is empty or not newer than the known list. The known list may
     * be outdated at any time. That is harmless, because a node that no longer has a replica says so in its response.
     *
     * @param epoch the version of the Raft group's configuration plus one
     * @param nodes the nodes that have a voting replica
     * @return whether the list was updated
     */
    public synchronized boolean learnReplicas(long epoch, List<String> nodes) {
        if (epoch <= replicas.epoch || nodes.isEmpty()) {
            return false;
        }
        replicas = new Replicas(epoch, List.copyOf(nodes));
        return true;
    }

    /**
     * Returns the known reason why the shard cannot elect a leader, or null if no reason is known. The reason is
     * included in the error message of operations that time out.
     */
    public @Nullable String trouble() {
        return trouble;
    }

    /** Sets the reason why the shard cannot elect a leader. Null clears the reason. */
    public void trouble(@Nullable String reason) {
        trouble = reason;
    }

    /** Returns what the shard is known not to serve. */
    public Outage outage() {
        return outage;
    }

    /** Sets the outage. Called by {@link OutageDetector}. */
    void outage(Outage found) {
        outage = found;
    }

    /** Records an answer to a write or to a linearizable read, and ends an outage that the answer disproves. */
    void answered(boolean write, long nowNanos) {
        if (outage.stops(write)) {
            reads.answered(nowNanos);
            writes.answered(nowNanos);
            outage = Outage.NONE;
        } else {
            (write ? writes : reads).answered(nowNanos);
        }
    }

    /** Returns the node that is believed to be the leader, or null if no leader is known. */
    public @Nullable String leader() {
        return leader.node;
    }

    /** Returns the Raft term to which {@link #leader()} refers. */
    public long term() {
        return leader.term;
    }

    /**
     * Records the leader of a term. The call is ignored if a later term is already known. A call with a null leader is
     * also ignored if the same term is already known.
     *
     * @return whether the known term or leader changed
     */
    public boolean learn(long term, @Nullable String node) {
        synchronized (this) {
            Leader known = leader;
            if (term < known.term || (term == known.term && (node == null || node.equals(known.node)))) {
                return false;
            }
            leader = new Leader(term, node);
        }
        ShardClient shardClient = client;
        if (shardClient != null && node != null) {
            shardClient.leaderLearned();
        }
        return true;
    }

    /**
     * Records that the leader of the given term is unknown. Called when the local replica has lost contact with the
     * leader, or has not yet learned of a leader in that term.
     *
     * @return whether the known term or leader changed
     */
    public synchronized boolean lost(long term) {
        Leader known = leader;
        if (term < known.term || (term == known.term && known.node == null)) {
            return false;
        }
        leader = new Leader(term, null);
        return true;
    }

    /**
     * Clears the known leader if the leader is the given node, which has become unavailable. Returns whether the leader
     * was cleared.
     */
    public synchronized boolean forget(String node) {
        Leader known = leader;
        if (node.equals(known.node)) {
            leader = new Leader(known.term, null);
            return true;
        }
        return false;
    }

    /**
     * Returns the replica that follows {@code node} in the list of replicas, wrapping around at the end. If
     * {@code node} is null or not in the list, returns the first replica. Returns null if no replica is known.
     */
    public @Nullable String replicaAfter(@Nullable String node) {
        List<String> nodes = replicas.nodes;
        if (nodes.isEmpty()) {
            return null;
        }
        int index = node == null ? -1 : nodes.indexOf(node);
        return nodes.get((index + 1) % nodes.size());
    }
}
