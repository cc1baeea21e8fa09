package io.elastickv.jgroupsraft.internal.node;

import io.elastickv.embedded.internal.node.base.NodeConfig;
import java.util.function.BooleanSupplier;

/**
 * Decides whether a node with an empty data directory may take part in founding a cluster. The protocol already
 * requires that all founding members are empty. That is not enough once members have been added: the founding members
 * may all have lost their directories while the later members still have the data. Thread-safe.
 */
final class FoundingRule implements BooleanSupplier {

    /** How long a node waits for the nodes of an existing cluster to appear in its view. */
    private static final long LISTENING_NANOS = 1_000_000_000L;

    private final Roster roster;
    private final boolean joins;
    private final long listeningNanos;
    private volatile long connectedNanos;
    private volatile boolean connected;

    FoundingRule(NodeConfig config, EngineSettings settings, Roster roster) {
        NodeConfig.Contacts contacts = config.network().contacts();
        this.roster = roster;
        this.joins = !contacts.join().isEmpty();
        // Waiting is pointless if discovery can find only the founding members.
        boolean mayFindOthers = !settings.usesDefaultStack()
                || contacts.discovery() != null
                || contacts.seeds().size() > settings.members().size();
        this.listeningNanos = mayFindOthers ? LISTENING_NANOS : 0;
    }

    /** Records that the channel is connected. */
    void connected() {
        connectedNanos = System.nanoTime();
        connected = true;
    }

    @Override
    public boolean getAsBoolean() {
        if (joins || !connected || System.nanoTime() - connectedNanos < listeningNanos) {
            return false;
        }
        return roster.view().stream()
                .map(roster::status)
                .allMatch(status -> status != null && !status.hasClusterData());
    }
}
