package io.elastickv.embedded.internal.node;

import io.elastickv.embedded.internal.lifecycle.membership.InitialVersion;
import io.elastickv.embedded.internal.lifecycle.membership.Membership;
import io.elastickv.embedded.internal.lifecycle.placement.CatalogFollower;
import io.elastickv.embedded.internal.lifecycle.placement.NodePlacement;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.NodeThreads;
import io.elastickv.embedded.internal.node.base.Peers;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.Member;
import io.elastickv.embedded.internal.placement.catalog.ShardPlacement;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.replicas.control.ShardWarmUp;
import io.elastickv.embedded.internal.replicas.replica.LocalReplicas;
import io.elastickv.embedded.internal.replicas.replica.NodeContext;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import io.elastickv.embedded.internal.routing.Claim;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.transport.NodeChannel;
import io.elastickv.embedded.internal.transport.PeerAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings a node into service once its cluster is known, by loading the members and routes and then starting the
 * replicas. Runs once, on a single thread.
 */
final class Bootstrap {

    private static final Logger LOG = LoggerFactory.getLogger(Bootstrap.class);
    private static final long WARM_UP_DELAY_NANOS = 5_000_000_000L;

    private final NodeConfig config;
    private final @Nullable NodeStorage storage;
    private final NodeChannel channel;
    private final Router router;
    private final IntFunction<EventLoop> loopOf;
    private final Map<Integer, ShardHost> hosts;
    private final Peers peers;
    private final Membership membership;
    private final NodePlacement placement;
    private final NodeThreads threads;

    /**
     * Creates the bootstrap of a node.
     *
     * @param storage the node's storage, or null if the node is storage-less
     * @param loopOf returns the event loop that runs a group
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
     * Opens the node after the cluster has formed, or when the node rejoins its cluster.
     *
     * @param recovered the replicas that were recovered from the data directory, or null if the node is new to the
     *     cluster. If this method fails, it closes the replicas that have not started yet. Replicas that have started
     *     are closed when the node closes.
     * @param opened called after the replicas have started, at which point the node participates in the cluster
     * @throws RuntimeException if the node cannot participate; the message gives the reason
     */
    void open(ClusterLayout formed, @Nullable List<ShardHost> recovered, Runnable opened) {
        CatalogState known = startReplicas(formed, recovered);
        opened.run();
        placement.open(known);
        if (recovered == null) {
            expectInitialVersion(formed);
        }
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
                                + config.storage()
                                        .choice()
                                        .after(storage.memory().describe()));
    }

    private void expectInitialVersion(ClusterLayout formed) {
        InitialVersion version = new InitialVersion(
                () -> placement.catalog().followed().settings().version(),
                () -> formed.members().stream().map(Member::name).allMatch(peers::isUp),
                () -> peers.versions(config.consensus().maxVersion()).values(),
                config.environment()::nanoTime);
        membership.expect(version);
        placement.activate(version);
    }

    /** Starts the replicas, and returns the catalog state that is known before any peer has been contacted. */
    private CatalogState startReplicas(ClusterLayout formed, @Nullable List<ShardHost> recovered) {
        List<ShardHost> created = recovered == null ? List.of() : recovered;
        try {
            membership.checkIdentity(formed);
            if (storage != null && recovered == null) {
                created = storage.replicas().recover(formed, false);
                storage.directory().saveLayout(formed);
            }
            registerMembers(formed);
            CatalogState known = placement.initialCatalog(formed);
            if (recovered != null) {
                IgnoredSettings.of(config, formed.shards(), known.settings().replicationFactor())
                        .forEach(ignored -> LOG.warn("node {}: {}", config.name(), ignored));
            }
            openRoutes(formed, known, created);
            if (storage != null) {
                start(storage.replicas(), created, known, recovered == null);
                // The delay keeps the warm-up from slowing down startup. A node that closes earlier skips the warm-up.
                threads.after(WARM_UP_DELAY_NANOS, () -> ShardWarmUp.runOnce(config, threads.splits(), () -> {}));
            }
            return known;
        } catch (RuntimeException e) {
            // Close the replicas that have not started. The started replicas are closed with the node.
            created.stream()
                    .filter(host -> hosts.get(host.groupId()) != host)
                    .toList()
                    .forEach(ShardHost::close);
            throw e;
        }
    }

    private void registerMembers(ClusterLayout formed) {
        membership.identities().formed(formed);
        channel.setClusterId(formed.clusterId());
        for (Member member : formed.members()) {
            channel.learnPeer(member.name(), new PeerAddress(member.host(), member.port()));
        }
        peers.layout(formed);
    }

    private void openRoutes(ClusterLayout formed, CatalogState known, List<ShardHost> created) {
        ShardPlacement catalog = Catalog.placement(formed);
        router.addShard(
                new Claim(catalog.id(), catalog.epoch(), catalog.slots(), catalog.replicas()),
                loopOf.apply(catalog.id()));
        router.onChange(table -> membership.members().publishRoutes());
        membership.members().open(formed, router::route);
        List<Claim> claims = new ArrayList<>(CatalogFollower.claims(known, membership.members()));
        // Tell the request router which slots each local replica owns according to the replica's log. The log may
        // contain recent splits that are missing from this node's saved copy of the catalog (the cluster's metadata).
        created.forEach(host -> claims.addAll(ownClaims(host)));
        router.open(claims, loopOf);
        membership.members().publishRoutes();
    }

    private List<Claim> ownClaims(ShardHost host) {
        if (host.groupId() == Catalog.GROUP) {
            return List.of();
        }
        Claim owner = host.owner(membership.members().of(host.groupId()));
        return owner.slots().isEmpty() ? List.of() : List.of(owner);
    }

    private void start(LocalReplicas replicas, List<ShardHost> created, CatalogState known, boolean first) {
        for (ShardHost host : created) {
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
