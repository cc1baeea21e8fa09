package io.elastickv.embedded.internal.replicas.directory;

import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.raft.log.LogException;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import io.elastickv.embedded.internal.storage.DiskStorage;
import io.elastickv.embedded.internal.storage.engine.StorageException;
import io.elastickv.embedded.internal.transport.PeerAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node's open data directory and write-ahead log.
 *
 * @param directory the data directory, or null if the node is storage-less
 * @param log the write-ahead log, or null if the node is storage-less
 */
public record NodeDisk(
        @Nullable NodeDirectory directory, @Nullable NodeLog log) {

    private static final Logger LOG = LoggerFactory.getLogger(NodeDisk.class);

    /**
     * Opens the directory and the log, and checks that the stored data is compatible with the node's configuration.
     *
     * @throws IllegalStateException if the directory cannot be used, is damaged, or belongs to another node or cluster
     */
    public static NodeDisk open(NodeConfig config) {
        if (config.storage().dataDirectory() == null) {
            return new NodeDisk(null, null);
        }
        checkStorageEngine(config);
        NodeDirectory directory =
                NodeDirectory.open(config.environment(), config.storage().dataDirectory(), config.name());
        try {
            LeaseMark.settle(
                    config.environment(),
                    directory.path(),
                    directory.files(),
                    config.consensus().leaseReads(),
                    LeaseMark.LONGEST_LEASE_NANOS);
            ClusterLayout layout = directory.layout();
            if (layout != null) {

                checkAddress(config, layout);
                checkCluster(config, layout);
            }
            return new NodeDisk(
                    directory,
                    config.environment()
                            .openLog(directory
                                    .logOptions(config.name())
                                    .withDurability(config.storage().durability())
                                    .withSegmentBytes(config.storage().segmentBytes())));
        } catch (LogException e) {
            closeQuietly(directory);
            // The API promises a single exception type for every problem with the directory.
            throw new IllegalStateException(e.getMessage(), e);
        } catch (RuntimeException | Error e) {
            closeQuietly(directory);
            throw e;
        }
    }

    /**
     * Checks that the configured storage engine can run in this JVM.
     *
     * @throws IllegalStateException if the storage engine cannot run
     */
    public static void checkStorageEngine(NodeConfig config) {
        try {
            config.engine().checkStart();
            if (config.storesOnDisk()) {
                DiskStorage.provider();
            }
        } catch (StorageException e) {
            throw new IllegalStateException(e.getMessage(), e);
        }
    }

    /**
     * Rejects a loopback address for this node if the other members probably cannot reach the address. Loopback is the
     * default, so the user has probably forgotten to set this node's address.
     *
     * <p>This node may use a loopback address as its own address in two cases:
     *
     * <ul>
     *   <li>The node is the cluster's only member, so no other member has to reach it.
     *   <li>A member's stored address, a configured seed or a configured join address is a loopback address too. That
     *       suggests that the nodes run on one machine.
     * </ul>
     */
    private static void checkAddress(NodeConfig config, ClusterLayout layout) {
        Stream<PeerAddress> known = Stream.concat(
                layout.members().stream().map(member -> PeerAddress.parse(member.address())),
                config.network().contacts().listed().stream());
        if (layout.members().size() > 1
                && config.network().address().isLoopback()
                && known.noneMatch(PeerAddress::isLoopback)) {
            throw new IllegalStateException("address = " + config.network().address()
                    + ": the other members cannot reach this loopback address, and they know this node at "
                    + layout.member(config.name()).orElseThrow().address()
                    + ". Set this node's address to one that the other members can reach. If all nodes have"
                    + " moved to this machine, set new seeds that list their loopback addresses");
        }
    }

    /**
     * Rejects the data directory of a single-node cluster if the node is configured to join other nodes. Otherwise the
     * node would keep running alone, while the operator believed it to be part of the other nodes' cluster.
     */
    private static void checkCluster(NodeConfig config, ClusterLayout layout) {
        boolean wasAlone = layout.initialMembers().size() == 1
                && layout.members().size() == 1
                && layout.members().get(0).since() == 0;
        List<PeerAddress> others = new ArrayList<>(config.network().contacts().listed());
        others.removeIf(layout.members().get(0)::isAt);
        others.removeIf(layout.initialMembers().get(0)::isAt);
        others.removeIf(config.network().address()::isSameAs);
        if (wasAlone && !others.isEmpty()) {
            throw new IllegalStateException(
                    "dataDirectory = " + config.storage().dataDirectory()
                            + ": the directory has the data of a cluster whose only member is this node,"
                            + " but the node is configured to be in a cluster with "
                            + others
                            + ". To keep the data, start this node without seeds and"
                            + " without join, and the others with join("
                            + config.network().address()
                            + "). To abandon the data, give this node an empty directory");
        }
    }

    public void close() {
        closeQuietly(log);
        closeQuietly(directory);
    }

    /** Closes {@code resource} unless it is null. An exception is logged and not rethrown. */
    public static void closeQuietly(@Nullable AutoCloseable resource) {
        if (resource == null) {
            return;
        }
        try {
            resource.close();
        } catch (Exception e) {
            LOG.warn("could not close {}", resource.getClass().getSimpleName(), e);
        }
    }
}
