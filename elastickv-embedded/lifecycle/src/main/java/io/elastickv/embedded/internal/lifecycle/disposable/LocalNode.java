package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.api.LostMajority;
import io.elastickv.embedded.internal.lifecycle.disposable.ClusterRecord.Instance;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.raft.core.model.Pair;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** What the protocol for disposable instances needs from its node. Thread-safe; the methods may block. */
interface LocalNode {

    /** How far a member has come in stopping the whole cluster. */
    enum Stage {
        SERVING,
        /** The node is about to stop, but its application still needs the cluster for the last requests. */
        FINISHING,
        /** The member's queue consumers, transactions and locks have ended. */
        CLOSED,
        /** The member's shards accept no more requests, and all accepted writes have been applied or have failed. */
        SEALED
    }

    /**
     * What the node currently knows about its cluster.
     *
     * @param cluster the cluster's ID, or empty if the node has not entered a cluster
     * @param held whether the node is founding the cluster and does not serve requests yet
     * @param members the directory ID of each member, by name
     * @param draining the members that are stopping
     * @param present the reachable data nodes that are in a cluster, including this node, by name
     * @param connected the names of all reachable nodes
     * @param hasMajorities whether the node reaches a leader or a majority of every group
     */
    record NodeView(
            String cluster,
            boolean held,
            Map<String, String> members,
            Set<String> draining,
            Map<String, Peer> present,
            Set<String> connected,
            boolean leadsCatalog,
            boolean hasMajorities) {

        boolean isInCluster() {
            return !cluster.isEmpty() && !held;
        }

        boolean isAllDraining() {
            return !members.isEmpty() && draining.containsAll(members.keySet());
        }

        /** Returns whether another member is present, and has not begun to stop. */
        boolean hasStayingMemberBesides(String self) {
            return members(true).stream()
                    .anyMatch(name -> !name.equals(self) && !draining.contains(name) && !isFinishing(name));
        }

        boolean isFinishing(String name) {
            Peer peer = present.get(name);
            return peer != null && peer.stage == Stage.FINISHING;
        }

        boolean isPresent(String name, String id) {
            Peer peer = present.get(name);
            return peer != null && peer.id.equals(id);
        }

        /** Returns the names of the members that are present, or of those that are not. */
        Set<String> members(boolean arePresent) {
            Set<String> names = new TreeSet<>();
            members.forEach((name, id) -> {
                if (isPresent(name, id) == arePresent) {
                    names.add(name);
                }
            });
            return names;
        }
    }

    /** A reachable node, with the ID of its directory. */
    record Peer(String id, Stage stage) {}

    /** A backup on the local disk. Closing the object deletes the backup. */
    interface Export extends Closeable {

        long takenMillis();

        long length();

        InputStream open() throws IOException;
    }

    Instance self();

    NodeView view();

    /** Keeps connections to these instances, in addition to those to the members. */
    void contact(Collection<Instance> instances);

    /**
     * Starts to join a cluster through the nodes that are present, or changes the cluster to join.
     *
     * @param cluster the cluster's ID, or empty for any cluster
     */
    void join(String cluster);

    /**
     * Records that the record lists this node. The members then look for the node in their own record.
     *
     * @param latecomer whether the cluster was already running when this node first read the record, and all its
     *     members follow the rule for two voters
     */
    void listed(boolean latecomer);

    /** Returns the directory IDs of the nodes that have announced that they are {@linkplain #listed latecomers}. */
    List<String> latecomers();

    /** Tells the other nodes how many losses this node knows of. */
    void announceLosses(long losses);

    /** Returns the highest number of losses that the reachable ones of these nodes have announced. */
    OptionalLong lossesKnownTo(Collection<String> nodes);

    /** Returns the node whose replica leads this node's replica of the catalog. */
    Optional<String> catalogLeader();

    /** Suspends the attempts to join. */
    void stopJoining();

    /** Returns the ID of the cluster that {@link #found} would create. */
    String clusterToFound();

    /** Returns the layout of the cluster that {@link #found} would create. */
    ClusterLayout layoutToFound();

    /** Stores a backup for {@link #found}, and returns false if the backup is damaged. */
    boolean load(InputStream backup) throws IOException;

    /**
     * Founds a cluster with the restored states, or else with the backup that was last loaded, if any. The cluster
     * serves no request before {@link #release}.
     *
     * @param floorMillis the time above which the versions and fencing tokens start, or 0 for a first cluster
     */
    void found(long floorMillis, ClusterRecord record, LogRestore.@Nullable Restored restored) throws IOException;

    void release();

    /** Returns the local replicas that are one of two voters, by group. */
    Map<Integer, Pair> pairs();

    /** Returns the groups of which the node reaches neither a leader nor a majority. */
    Set<Integer> unavailableGroups();

    /** Lets a replica continue without its partner, as soon as that is safe. */
    void outlive(int group, Pair pair);

    /** Returns whether the local replica is the partner in a verdict, and knows no later configuration. */
    boolean isStillLoserOf(int group, Pair verdict);

    /** See {@link io.elastickv.embedded.internal.replicas.directory.Identities#directoriesAfter}. */
    int directoriesAfter(String member, Predicate<String> matches);

    /** See {@link io.elastickv.api.ClusterView#lostMajorities}. */
    List<LostMajority> lostMajorities(Set<String> lost);

    /** See {@link io.elastickv.api.ClusterAdmin#goOnWithout}. */
    void goOnWithout(Set<String> lost);

    /** Makes one attempt to start the drain of a member. */
    void drain(String member);

    /** Returns whether a drain of this node may have begun before its restart, or in its absence. */
    boolean mayHaveOldDrain();

    /** Makes one attempt to cancel the drain of this node. */
    void stay();

    /** Returns whether the member is disposable, as far as this node knows. */
    boolean isDisposable(String member);

    /** Returns whether a former member has recently left the cluster at the end of a drain. */
    boolean hasLeft(String member);

    /** Moves this node to a stage, and tells the other members. */
    void enter(Stage stage);

    /** Exports all data of the cluster, and verifies the result. */
    Export export(Duration timeout) throws IOException;

    /** Reports why the node cannot enter its cluster without an operator, or that the obstacle is gone. */
    void reportBlocked(@Nullable String reason);

    void reportLoss(String description);

    /** Stops the node permanently. */
    void fail(String reason);

    /** Returns whether the node has failed or is closed. */
    boolean hasEnded();
}
