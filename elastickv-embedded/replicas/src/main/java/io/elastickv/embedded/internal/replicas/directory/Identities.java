package io.elastickv.embedded.internal.replicas.directory;

import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.DirectoryReplacement;
import io.elastickv.embedded.internal.placement.catalog.Member;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maps each member of the cluster to its current data directory. A member that loses its directory continues with a new
 * directory.
 *
 * <p>A lost data directory must be rejected if it reappears. Its data is out of date, and two directories must never
 * take turns acting as the same member. A node that learns of a replacement directory therefore stores that fact
 * durably before telling other nodes.
 *
 * <p>Methods that change the mapping block on a disk write. Thread-safe.
 */
public final class Identities {

    private static final Logger LOG = LoggerFactory.getLogger(Identities.class);

    private static final int NODE_ID_DIGITS = 32;
    /**
     * The suffix of a placeholder for a directory ID. When {@link #abandon} declares a member's data directory lost,
     * the member gets a placeholder ID. Real directory IDs are random, so in practice a real ID never has this suffix.
     */
    private static final String NONE = "0".repeat(NODE_ID_DIGITS - 8);

    /** Stores a layout durably. */
    public interface Keeper {
        void keep(ClusterLayout layout);
    }

    private final String self;
    private final Environment environment;
    private final @Nullable String nodeId;
    private final Keeper keeper;
    private final LongSupplier wallMillis;
    private final Consumer<String> refused;
    private volatile @Nullable ClusterLayout layout;

    /**
     * Creates an instance that has no layout yet.
     *
     * @param nodeId the ID of this node's data directory, or null if the node is storage-less
     * @param refused receives the reason if this node is excluded from the cluster
     */
    public Identities(
            Environment environment,
            String self,
            @Nullable String nodeId,
            Keeper keeper,
            LongSupplier wallMillis,
            Consumer<String> refused) {
        this.environment = environment;
        this.self = self;
        this.nodeId = nodeId;
        this.keeper = keeper;
        this.wallMillis = wallMillis;
        this.refused = refused;
    }

    /**
     * Sets the cluster's layout, which lists the members and their data directories. Called when the cluster has
     * formed, or when this node rejoins the cluster.
     */
    public synchronized void formed(ClusterLayout formed) {
        layout = formed;
    }

    /** Returns the current layout, or null until the cluster has formed. */
    public @Nullable ClusterLayout layout() {
        return layout;
    }

    /** Returns the ID of the current directory of {@code node}, or null if the node is not a member. */
    public @Nullable String nodeIdOf(String node) {
        ClusterLayout known = layout;
        return known == null ? null : known.nodeIdOf(node);
    }

    /** Returns whether {@code id} is a former directory of {@code node} that has been replaced. */
    public boolean isReplaced(String node, String id) {
        ClusterLayout known = layout;
        if (known == null || !known.knows(node, id)) {
            return false;
        }
        String newest = known.nodeIdOf(node);
        if (newest == null) {
            // A removed node may have joined again with its last directory, and only its status may report that.
            newest = known.replacements().stream()
                    .filter(one -> one.node().equals(node))
                    .map(DirectoryReplacement::nodeId)
                    .reduce(id, (older, newer) -> newer);
        }
        return !id.equals(newest);
    }

    /**
     * Returns how many directories a member has had after the newest directory that matches. If none matches, all of
     * the member's directories count. A placeholder from {@link #abandon} can match, but does not count.
     */
    public int directoriesAfter(String node, Predicate<String> matches) {
        ClusterLayout known = Objects.requireNonNull(layout);
        Member member = known.member(node).orElse(null);
        if (member == null) {
            return 0;
        }
        int count = matches.test(member.nodeId()) ? 0 : 1;
        for (DirectoryReplacement one : known.replacements()) {
            if (one.node().equals(node) && one.since() > member.since()) {
                if (matches.test(one.nodeId())) {
                    count = 0;
                } else if (!isAbandoned(one.nodeId())) {
                    count++;
                }
            }
        }
        return count;
    }

    /** Returns whether a directory ID is a placeholder from {@link #abandon}. */
    public static boolean isAbandoned(@Nullable String id) {
        return id != null && id.endsWith(NONE);
    }

    /** Returns the message that explains why the replaced directory {@code id} cannot rejoin the cluster. */
    public static String replaced(ClusterLayout layout, String node, String id) {
        if (isAbandoned(layout.nodeIdOf(node))) {
            return "data directory " + id + " of node " + node
                    + " was abandoned when the cluster was told to continue without it, so its data may"
                    + " have diverged from the cluster's data. Keep a copy if the directory may contain"
                    + " writes that the cluster lacks, and start the node with an empty directory";
        }
        return "data directory " + id + " of node " + node + " was replaced when the node rejoined with directory "
                + layout.nodeIdOf(node) + ", so its data is out of date. Start the node with the"
                + " newer directory or with an empty directory";
    }

    /**
     * Declares the data directories of {@code nodes} lost, without waiting for those nodes to return with new
     * directories. A node that returns with one of the lost directories is rejected.
     */
    public synchronized void abandon(Collection<String> nodes) {
        ClusterLayout known = Objects.requireNonNull(layout);
        for (String node : nodes) {
            if (!isAbandoned(known.nodeIdOf(node))) {
                String none = new UUID(
                                        environment.secureRandom().nextLong(),
                                        environment.secureRandom().nextLong())
                                .toString()
                                .substring(0, NODE_ID_DIGITS - NONE.length())
                        + NONE;
                known = known.succeeded(node, none, wallMillis.getAsLong());
            }
        }
        if (known != layout) {
            adopt(known);
        }
    }

    /**
     * Merges the directory replacements that another node has reported.
     *
     * @return whether any replacement was new to this node
     */
    public synchronized boolean mergeReplacements(List<DirectoryReplacement> replacements) {
        ClusterLayout known = layout;
        if (known == null || replacements.isEmpty()) {
            return false;
        }
        ClusterLayout merged = known.merged(replacements);
        if (merged == known) {
            return false;
        }
        adopt(merged);
        return true;
    }

    /**
     * Accepts a member's new, empty data directory in place of the directory that the member has lost.
     *
     * <p>Only an empty data directory can replace a member's lost directory. This method checks for that in
     * {@code hello}, the message in which the member describes itself. If the message contains a {@link ClusterLayout},
     * the member's directory has already been used in a cluster, and this method rejects the directory.
     *
     * @param heardOfFormer whether the member still appears to be running with its old directory. If true, the new
     *     directory is not accepted
     * @return whether this call made the new directory the member's current directory
     */
    public synchronized boolean acceptReplacement(Hello hello, boolean heardOfFormer) {
        ClusterLayout known = layout;
        if (known == null
                || hello.storageless()
                || hello.layout() != null
                || hello.nodeId().isEmpty()) {
            return false;
        }
        Member member = known.member(hello.name()).orElse(null);
        if (member == null || known.knows(hello.name(), hello.nodeId()) || !member.isAt(hello.address())) {
            return false;
        }
        if (heardOfFormer) {
            LOG.info(
                    "node {}: a node with an empty directory wants to join as {},"
                            + " but that member is still connected with its current directory;"
                            + " the new node must wait until the member has stopped",
                    self,
                    hello.name());
            return false;
        }
        String former = known.nodeIdOf(hello.name());
        ClusterLayout succeeded;
        try {
            succeeded = known.succeeded(hello.name(), hello.nodeId(), wallMillis.getAsLong());
        } catch (IllegalArgumentException e) {
            LOG.warn(
                    "node {}: rejected directory {} of node {}: {}",
                    self,
                    hello.nodeId(),
                    hello.name(),
                    e.getMessage());
            return false;
        }
        adopt(succeeded);
        LOG.warn(
                "node {}: node {} has lost its data directory {} and is"
                        + " rejoining with directory {}; its replicas will be rebuilt",
                self,
                hello.name(),
                former,
                hello.nodeId());
        return true;
    }

    /**
     * Replaces the list of members with {@code roster}, which comes from the catalog (the cluster's replicated
     * metadata). Returns the updated {@link ClusterLayout}, or null if the cluster has not formed.
     */
    public synchronized @Nullable ClusterLayout roster(ClusterLayout.Roster roster) {
        ClusterLayout known = layout;
        if (known == null) {
            return null;
        }
        ClusterLayout changed = known.with(roster);
        if (changed != known) {
            adopt(changed);
        }
        return changed;
    }

    /** Stops this node, because the cluster had drained the node before the node started on its directory. */
    public void refuseDrainedDirectory() {
        refused.accept("node " + self + " was drained before this start, so its data directory " + nodeId
                + " is out of date. To join again, give the node an empty directory");
    }

    private void adopt(ClusterLayout changed) {
        keeper.keep(changed);
        layout = changed;
        if (changed.member(self).isEmpty()) {
            return; // This node was removed from the cluster. Other code reports that.
        }
        if (nodeId != null && !nodeId.equals(changed.nodeIdOf(self))) {
            refused.accept(replaced(changed, self, Objects.requireNonNull(nodeId)));
        }
    }
}
