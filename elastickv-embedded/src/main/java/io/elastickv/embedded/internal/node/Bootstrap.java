package io.elastickv.embedded.internal.node;

import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.NodeThreads;
import io.elastickv.embedded.internal.node.base.Peers;
import io.elastickv.embedded.internal.node.control.SplitWarmUp;
import io.elastickv.embedded.internal.node.membership.Membership;
import io.elastickv.embedded.internal.node.placement.CatalogFollower;
import io.elastickv.embedded.internal.node.placement.NodePlacement;
import io.elastickv.embedded.internal.node.replica.LocalReplicas;
import io.elastickv.embedded.internal.node.replica.NodeContext;
import io.elastickv.embedded.internal.node.replica.ShardHost;
import io.elastickv.embedded.internal.node.replica.SplitListener;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.Member;
import io.elastickv.embedded.internal.placement.catalog.ShardPlacement;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.routing.Claim;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.transport.ClusterChannel;
import io.elastickv.embedded.internal.transport.PeerAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings a node into service once its cluster is known: loads members and routes, then starts the replicas. Done once,
 * by one thread.
 */
final class Bootstrap {

    private static final Logger LOG = LoggerFactory.getLogger(Bootstrap.class);
    private static final long REHEARSAL_NANOS = 5_000_000_000L;

    private final NodeConfig config;
    private final @Nullable NodeStorage storage;
    private final ClusterChannel channel;
    private final Router router;
    private final IntFunction<EventLoop> loopOf;
    private final Map<Integer, ShardHost> hosts;
    private final Peers peers;
    private final Membership membership;
    private final NodePlacement placement;
    private final NodeThreads threads;

    /**
     * @param storage null if the node is storage-less
     * @param loopOf the loop that serves a group
     */
    Bootstrap(
            NodeContext context,
            @Nullable NodeStorage storage,
            IntFunction<EventLoop> loopOf,
            Membership membership,
            NodePlacement placement) {
        this.config = context.config();
        this.storage = storage;
        this.channel = context.channel();
        this.router = context.router();
        this.loopOf = loopOf;
        this.hosts = context.hosts();
        this.peers = context.peers();
        this.membership = membership;
        this.placement = placement;
        this.threads = context.threads();
    }

    /**
     * The cluster has formed, or this node comes back to it.
     *
     * @param recovered the replicas of a directory that has been part of the cluster before; null if the node is new in
     *     it. If this fails, those that have not started are closed, the others are closed with the node
     * @param opened called once they have started: the node takes part from then on
     * @throws RuntimeException if the node cannot take part; the message says why
     */
    void open(ClusterLayout formed, @Nullable List<ShardHost> recovered, Runnable opened) {
        CatalogState known = startReplicas(formed, recovered);
        opened.run();
        placement.open(known);
        LOG.info(
                "node {} serves at {}: cluster {}, members {}, {} shards, {}",
                config.name(),
                channel.localAddress() + (config.network().tls() == null ? "" : " with TLS"),
                formed.clusterIdText(),
                formed.members().stream().map(Member::name).toList(),
                known.shards().size(),
                storage == null
                        ? "no data here"
                        : "data in " + config.storage().dataDirectory() + ", "
                                + storage.memory().describe());
    }

    /** Returns the catalog as far as it is known before others are heard. */
    private CatalogState startReplicas(ClusterLayout formed, @Nullable List<ShardHost> recovered) {
        List<ShardHost> made = recovered == null ? List.of() : recovered;
        try {
            membership.checkIdentity(formed);
            if (storage != null && recovered == null) {
                made = storage.replicas().recover(formed, false);
                storage.directory().saveLayout(formed);
            }
            meet(formed);
            CatalogState known = placement.atTheStart(formed);
            if (recovered != null) {
                IgnoredSettings.of(config, formed.shards(), known.settings().replicationFactor())
                        .forEach(ignored -> LOG.warn("node {}: {}", config.name(), ignored));
            }
            openRoutes(formed, known, made);
            if (storage != null) {
                start(storage.replicas(), made, known, recovered == null);
                // Later, so that it is not in the way of a start; short-lived nodes do without it.
                threads.after(REHEARSAL_NANOS, () -> SplitWarmUp.soon(config, threads.births()));
            }
            return known;
        } catch (RuntimeException e) {
            // The others are closed with the node.
            made.stream()
                    .filter(host -> hosts.get(host.group().groupId()) != host)
                    .toList()
                    .forEach(ShardHost::close);
            throw e;
        }
    }

    private void meet(ClusterLayout formed) {
        membership.identities().formed(formed);
        channel.setClusterId(formed.clusterId());
        for (Member member : formed.members()) {
            channel.learnPeer(member.name(), new PeerAddress(member.host(), member.port()));
        }
        peers.layout(formed);
    }

    private void openRoutes(ClusterLayout formed, CatalogState known, List<ShardHost> made) {
        ShardPlacement catalog = Catalog.placement(formed);
        router.addShard(
                new Claim(catalog.id(), catalog.epoch(), catalog.slots(), catalog.replicas()),
                loopOf.apply(catalog.id()));
        router.onChange(table -> membership.members().tellRoutes());
        membership.members().open(formed, router::route);
        List<Claim> claims = new ArrayList<>(CatalogFollower.claims(known, membership.members()));
        // Splits that the log has and the catalog's copy has not.
        made.forEach(host -> claims.addAll(ownClaims(host)));
        router.open(claims, loopOf);
        membership.members().tellRoutes();
    }

    private List<Claim> ownClaims(ShardHost host) {
        if (host.group().groupId() == Catalog.GROUP) {
            return List.of();
        }
        SplitListener.Owner owner =
                host.owner(membership.members().of(host.group().groupId()));
        return owner.slots().isEmpty() ? List.of() : List.of(owner.claim());
    }

    private void start(LocalReplicas replicas, List<ShardHost> made, CatalogState known, boolean first) {
        for (ShardHost host : made) {
            placement.applyTo(host, known);
            boolean preferred = config.name().equals(host.preferredLeader());
            replicas.start(host, group -> {
                if (preferred && first) {
                    group.leadership().campaign();
                } else if (preferred) {
                    group.leadership().campaignSoon();
                }
            });
        }
    }
}
