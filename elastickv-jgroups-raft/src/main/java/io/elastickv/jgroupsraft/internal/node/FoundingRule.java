package io.elastickv.jgroupsraft.internal.node;

import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.jgroupsraft.internal.channel.RaftChannel;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Decides whether a node with an empty data directory may take part in founding a new cluster. Thread-safe.
 *
 * <p>The Raft protocol founds a cluster only if all founding members have empty logs. That check is not enough. Suppose
 * that A founded a cluster, B was added later, and A then lost its directory. A would found a new, empty cluster,
 * although B still has the data. This class therefore also checks the other running nodes.
 */
final class FoundingRule implements BooleanSupplier {

    /** How long a node waits for the nodes of an existing cluster to appear in its view. */
    private static final long LISTENING_NANOS = 1_000_000_000L;

    private final Roster roster;
    private final RaftChannel channel;
    private final GroupVersion versions;
    private final List<String> founders;
    private final boolean joins;
    private final long listeningNanos;
    private final LongSupplier nanos;
    private volatile long connectedNanos;
    private volatile boolean connected;

    FoundingRule(
            NodeConfig config, EngineSettings settings, Roster roster, RaftChannel channel, GroupVersion versions) {
        NodeConfig.Contacts contacts = config.network().contacts();
        this.roster = roster;
        this.channel = channel;
        this.versions = versions;
        this.founders = settings.members();
        this.joins = !contacts.join().isEmpty();
        // Waiting is pointless if discovery can find only the founding members.
        boolean mayFindOthers = !settings.usesDefaultStack()
                || contacts.discovery() != null
                || contacts.seeds().size() > settings.members().size();
        this.listeningNanos = mayFindOthers ? LISTENING_NANOS : 0;
        this.nanos = settings.foundingClock();
    }

    /** Records that the channel is connected. */
    void connected() {
        connectedNanos = nanos.getAsLong();
        connected = true;
    }

    @Override
    public boolean getAsBoolean() {
        if (joins || !connected || nanos.getAsLong() - connectedNanos < listeningNanos) {
            return false;
        }
        if (!channel.allPeersMatch(this::permitsFounding)) {
            return false;
        }
        // Choose the version before the first election, so that a new cluster has it when it becomes ready.
        versions.raiseToCommonVersion();
        return true;
    }

    /**
     * Returns whether this node may found a new cluster while the given peer is running. The result is false in three
     * cases:
     *
     * <ul>
     *   <li>The peer's status is not known yet.
     *   <li>The peer has data of an existing cluster.
     *   <li>The peer is a founding member according to a different list of founders, and so could found a second
     *       cluster.
     * </ul>
     */
    private boolean permitsFounding(String peer) {
        PeerStatus status = roster.status(peer);
        return status != null
                && !status.hasClusterData()
                && (status.founders().equals(founders) || !status.founders().contains(peer));
    }
}
