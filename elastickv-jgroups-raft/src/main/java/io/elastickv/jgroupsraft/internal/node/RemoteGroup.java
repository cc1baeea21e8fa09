package io.elastickv.jgroupsraft.internal.node;

import io.elastickv.embedded.internal.engine.EngineHost;
import io.elastickv.embedded.internal.engine.Members;
import io.elastickv.embedded.internal.engine.RaftStatus;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.jgroupsraft.internal.protocol.SafeElection;
import io.elastickv.jgroupsraft.internal.protocol.SafeRaft;
import java.lang.invoke.MethodHandles;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Tracks the leader and the members of the Raft group on a storage-less node. Such a node does not run Raft, so it
 * takes this information from the status messages of the other nodes. Outdated information is harmless, because the
 * node that receives a request checks its own state.
 */
final class RemoteGroup {

    private final Roster roster;
    private final EngineHost host;
    private volatile RaftStatus status = RaftStatus.INITIAL;
    private long membersVersion = -1;

    RemoteGroup(Roster roster, EngineHost host) {
        this.roster = roster;
        this.host = host;
    }

    /**
     * Registers the Raft message headers with JGroups. The leader sends Raft messages to every node in the JGroups
     * view, including storage-less nodes. A storage-less node ignores these messages, but JGroups must be able to parse
     * them.
     */
    static void registerHeaders() {
        try {
            MethodHandles.lookup().ensureInitialized(SafeRaft.class);
            MethodHandles.lookup().ensureInitialized(SafeElection.class);
        } catch (IllegalAccessException e) {
            throw new LinkageError("the Raft protocols are not accessible", e);
        }
    }

    /** Returns this node's view of the group's status. Thread-safe. */
    RaftStatus status() {
        return status;
    }

    /** Reads the latest statuses, and reports changes to the host. Must be called on the event loop. */
    void update() {
        RaftStatus before = status;
        long clusterId = before.members().clusterId();
        long term = before.term();
        String leader = null;
        Configuration newer = null;
        for (String node : roster.view()) {
            PeerStatus peer = roster.status(node);
            if (peer == null || !peer.hasClusterData() || (clusterId != 0 && peer.clusterId() != clusterId)) {
                continue;
            }
            clusterId = peer.clusterId();
            if (peer.term() > term || (peer.term() == term && peer.leads())) {
                term = peer.term();
                leader = peer.leads() ? node : null;
            }
            if (peer.members().version() > membersVersion) {
                newer = peer.members();
                membersVersion = newer.version();
            }
        }
        Members members = before.members();
        if (newer != null) {
            SortedMap<String, Long> seats = new TreeMap<>();
            newer.voters().forEach(name -> seats.put(name, Members.VACANT));
            members = new Members(clusterId, seats);
        }
        status = new RaftStatus(term, leader, false, false, members);
        if (newer != null) {
            host.membersChanged(newer);
        }
        if (term != before.term() || !Objects.equals(leader, before.leader())) {
            host.leaderChanged(term, leader);
        }
    }
}
