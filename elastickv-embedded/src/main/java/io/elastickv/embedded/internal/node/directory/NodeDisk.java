package io.elastickv.embedded.internal.node.directory;

import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.raft.log.Durability;
import io.elastickv.embedded.internal.raft.log.LogException;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import io.elastickv.embedded.internal.raft.log.NodeLogOptions;
import io.elastickv.embedded.internal.storage.engine.StorageException;
import io.elastickv.embedded.internal.transport.PeerAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a node has on disk, opened.
 *
 * @param directory null if the node is storage-less
 * @param log null if the node is storage-less
 */
public record NodeDisk(
        @Nullable NodeDirectory directory, @Nullable NodeLog log) {

    private static final Logger LOG = LoggerFactory.getLogger(NodeDisk.class);

    /**
     * Opens the directory and the log, and checks that the node may be started with what is there.
     *
     * @throws IllegalStateException if the directory can't be used, is damaged, or is that of another node or cluster
     */
    public static NodeDisk open(NodeConfig config) {
        if (config.storage().dataDirectory() == null) {
            return new NodeDisk(null, null);
        }
        try {
            config.engine().checkStart();
        } catch (StorageException e) {
            throw new IllegalStateException(e.getMessage(), e);
        }
        NodeDirectory directory = NodeDirectory.open(config.storage().dataDirectory(), config.name());
        try {
            LeaseMark.settle(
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
                    NodeLog.open(NodeLogOptions.of(directory.wal(), config.name())
                            .withFiles(directory.logFiles())
                            .withDurability(Durability.valueOf(
                                    config.storage().durability().name()))
                            .withSegmentBytes(config.storage().segmentBytes())));
        } catch (LogException e) {
            closeQuietly(directory);
            // Callers are promised one kind of exception for all that is wrong with the directory.
            throw new IllegalStateException(e.getMessage(), e);
        } catch (RuntimeException | Error e) {
            closeQuietly(directory);
            throw e;
        }
    }

    /** The default address is one of the loopback interface: whoever forgets the setting has not moved there. */
    private static void checkAddress(NodeConfig config, ClusterLayout layout) {
        Stream<PeerAddress> known = Stream.concat(
                layout.members().stream().map(member -> PeerAddress.parse(member.address())),
                config.network().contacts().listed().stream());
        if (layout.members().size() > 1
                && config.network().address().isLoopback()
                && known.noneMatch(PeerAddress::isLoopback)) {
            throw new IllegalStateException("address = " + config.network().address()
                    + ": the other members cannot reach that, and know this node at "
                    + layout.member(config.name()).orElseThrow().address()
                    + ". Set its address; if all have moved to this machine, also new seeds");
        }
    }

    /** Who is told to join others, and goes on alone with an old directory, would seem to be one of them. */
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
                            + ": it has the data of a cluster that this node is alone in,"
                            + " but the node is to be in one with "
                            + others
                            + ". To keep the data, start this node without seeds and"
                            + " without join, and the others with join("
                            + config.network().address()
                            + "). To leave it behind, give this node an empty directory");
        }
    }

    public void close() {
        closeQuietly(log);
        closeQuietly(directory);
    }

    /** Closes {@code resource}, if there is one; what it throws is only logged. */
    public static void closeQuietly(@Nullable AutoCloseable resource) {
        if (resource == null) {
            return;
        }
        try {
            resource.close();
        } catch (Exception e) {
            LOG.warn("{} did not close", resource.getClass().getSimpleName(), e);
        }
    }
}
