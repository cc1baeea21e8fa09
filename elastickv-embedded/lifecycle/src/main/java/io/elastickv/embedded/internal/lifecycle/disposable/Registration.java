package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.embedded.internal.lifecycle.disposable.ClusterRecord.Instance;
import io.elastickv.embedded.internal.lifecycle.disposable.LocalNode.NodeView;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps this node listed in the record, and recognizes when the cluster has continued without this node. The catalog's
 * leader also removes what has become obsolete. Used only by the polling thread, except for {@link #inheritLosses}.
 */
final class Registration {

    private static final long PRUNE_NANOS = 10_000_000_000L;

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
        this.knownLosses = resumed ? 0 : RecordMachine.UNKNOWN_LOSSES;
        this.inherits = !resumed;
    }

    /** Lists this node in the record and answers the roll call, unless the node is dismissed. */
    void register(ClusterRecord record, NodeView view) {
        if (!hasOldSecret(record, view)
                && RecordMachine.register(record, context.node().self(), view, knownLosses)
                && view.isInCluster()
                && view.leadsCatalog()
                && view.hasMajorities()) {
            RecordMachine.tidy(record, view, strangers(record, view));
        }
    }

    private Set<String> strangers(ClusterRecord record, NodeView view) {
        List<String> gone = record.instances.values().stream()
                .filter(one -> !one.id().equals(view.members().get(one.name())))
                .filter(one ->
                        !view.connected().contains(one.name()) || view.members().containsKey(one.name()))
                .map(Instance::id)
                .filter(id -> !id.equals(context.id()))
                .toList();
        return strangers.lasting(gone, PRUNE_NANOS, context.nanos());
    }

    /** Returns why this node must stop serving, or null if the node may continue. */
    @Nullable
    String dismissal(ClusterRecord record, NodeView view) {
        return hasOldSecret(record, view)
                ? "the secret in the meeting place has changed since this node started. Restart this instance"
                : RecordMachine.dismissal(record, context.node().self(), view, knownLosses);
    }

    private boolean hasOldSecret(ClusterRecord record, NodeView view) {
        Supplier<String> secret = context.settings().generatedSecret();
        return view.cluster().isEmpty()
                && secret != null
                && !record.secret.isEmpty()
                && !record.secret.equals(secret.get());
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
            Collection<String> trusted = knownLosses == RecordMachine.UNKNOWN_LOSSES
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
