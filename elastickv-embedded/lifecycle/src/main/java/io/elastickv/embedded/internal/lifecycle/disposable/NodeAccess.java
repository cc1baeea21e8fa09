package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.api.MemoryInfo;
import io.elastickv.embedded.internal.backup.BackupService;
import io.elastickv.embedded.internal.lifecycle.membership.ClusterEntry;
import io.elastickv.embedded.internal.lifecycle.membership.Gossip;
import io.elastickv.embedded.internal.lifecycle.membership.LostMajorities;
import io.elastickv.embedded.internal.lifecycle.membership.MajorityWatch;
import io.elastickv.embedded.internal.lifecycle.membership.Membership;
import io.elastickv.embedded.internal.lifecycle.placement.NodePlacement;
import io.elastickv.embedded.internal.lifecycle.shipping.LogSource;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.replicas.replica.LocalReplicas;
import io.elastickv.embedded.internal.replicas.replica.NodeContext;
import java.util.Optional;

/** The components of a running node that the protocol for disposable instances uses. */
public record NodeAccess(
        NodeContext context,
        Membership membership,
        ClusterEntry entry,
        Gossip gossip,
        NodePlacement placement,
        LostMajorities majorities,
        MajorityWatch watch,
        BackupService backups,
        LogSource logSource,
        LocalReplicas replicas,
        Host host) {

    /** The operations on the node as a whole. */
    public interface Host {
        /** Takes the node into a cluster. */
        void open(ClusterLayout layout);

        /** Ends the node's queue consumers, transactions and locks. */
        void closeServices();

        /** Stops the node permanently. */
        void fail(String reason);

        /** Returns whether the node has failed or is closed. */
        boolean hasEnded();

        Optional<MemoryInfo> memory();
    }
}
