package io.elastickv.embedded.internal.node.disposable;

import io.elastickv.embedded.internal.node.disposable.ClusterRecord.Instance;
import io.elastickv.embedded.internal.node.disposable.ClusterRecord.State;
import io.elastickv.embedded.internal.node.disposable.LocalNode.NodeView;
import java.util.Collection;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps this node listed in the record, and recognizes when the cluster has continued without this node. The catalog's
 * leader also removes what has become obsolete. Used only by the polling thread, except for {@link #inheritLosses}.
 */
final class Registration {

    private static final long PRUNE_NANOS = 10_000_000_000L;
    private static final long UNKNOWN = -1;

    private final LifecycleContext context;
    private final Durations<String> strangers = new Durations<>();

    /** The number of losses at the last poll. */
    private volatile long knownLosses;

    private volatile boolean inherits;
    private long reportedLosses;

    /**
     * Creates an instance.
     *
     * @param resumed whether the node has started with a directory that was already in a cluster
     */
    Registration(LifecycleContext context, boolean resumed) {
        this.context = context;
        this.knownLosses = resumed ? 0 : UNKNOWN;
        this.inherits = !resumed;
    }

    /** Lists this node in the record and answers the roll call, unless the node is dismissed. */
    void register(ClusterRecord record, NodeView view) {
        if (record.isRebuilt() && view.held() && !view.cluster().isEmpty()) {
            // This founder's claim is lost. Its cluster has served nothing, and must not resume from its directory.
            record.addFormer(view.cluster());
            if (record.isRunning(view.cluster())) {
                record.stop(true);
            }
        }
        boolean isVacant = record.state == State.NEW || record.isRunning(LostRecord.UNKNOWN_CLUSTER);
        if (view.isInCluster() && isVacant && !record.former.contains(view.cluster())) {
            // The cluster is older than its meeting place. A founder has served nothing yet, and gives way.
            record.start(view.cluster());
        }
        if (dismissal(record, view) != null) {
            return;
        }
        record.instances.put(context.id(), context.node().self().asMember(record.isRunning(view.cluster())));
        if (record.rollCall != 0) {
            record.answered.add(context.id());
        }
        if (view.isInCluster() && view.leadsCatalog() && view.hasMajorities()) {
            record.accepted = false;
            record.lost.clear();
            if (record.isSealed() && !view.isAllDraining()) {
                // A member stays after all, so the final backup must not end the cluster.
                record.upload = "";
            }
            if (record.isRebuilt() && record.allowsLog()) {
                record.upload = "";
            }
            prune(record, view);
        }
    }

    private void prune(ClusterRecord record, NodeView view) {
        List<String> gone = record.instances.values().stream()
                .filter(one -> !one.id().equals(view.members().get(one.name())))
                .filter(one ->
                        !view.connected().contains(one.name()) || view.members().containsKey(one.name()))
                .map(Instance::id)
                .filter(id -> !id.equals(context.id()))
                .toList();
        strangers.lasting(gone, PRUNE_NANOS, context.nanos()).forEach(record::unlist);
    }

    /** Returns why this node must stop serving, or null if the node may continue. */
    @Nullable
    String dismissal(ClusterRecord record, NodeView view) {
        if (view.cluster().isEmpty()) {
            Supplier<String> secret = context.settings().generatedSecret();
            return secret == null || record.secret.isEmpty() || record.secret.equals(secret.get())
                    ? null
                    : "the secret in the meeting place has changed since this node started. Restart this instance";
        }
        if (record.isRunning(view.cluster())) {
            boolean declaredLost = knownLosses != UNKNOWN
                    && record.losses > knownLosses
                    && !record.instances.containsKey(context.id());
            return declaredLost ? "the cluster has declared this node lost and continues without it" : null;
        }
        if (view.held()) {
            return record.founder.equals(context.id()) ? null : "another node has founded the cluster";
        }
        return record.former.contains(view.cluster())
                ? "the cluster " + view.cluster() + " has ended, and its successor continues from the meeting place"
                : "the meeting place belongs to another cluster than " + view.cluster()
                        + ", and each cluster needs its own meeting place";
    }

    /** Reports the losses that have been accepted since the last poll. */
    void polled(ClusterRecord record, boolean first) {
        if (!first && record.acceptedLosses() > reportedLosses) {
            context.node().reportLoss(record.lastLoss);
        }
        inherits = false;
        knowLosses(record.losses);
        reportedLosses = record.acceptedLosses();
    }

    /**
     * Takes the number of losses from the members if this node has joined them without a poll. The first poll then
     * reveals whether an instance that knows nothing of this node has continued alone meanwhile. Thread-safe.
     */
    synchronized void inheritLosses(NodeView view) {
        if (inherits && view.isInCluster()) {
            // A later loss spares this node only if the node follows a survivor of that loss.
            Collection<String> trusted = knownLosses == UNKNOWN
                    ? view.members(true)
                    : context.node().catalogLeader().stream().toList();
            context.node().lossesKnownTo(trusted).ifPresent(this::knowLosses);
        }
    }

    private synchronized void knowLosses(long losses) {
        knownLosses = losses;
        if (context.settings().disposable()) {
            context.node().announceLosses(losses);
        }
    }
}
