package io.elastickv.embedded.internal.node.disposable;

import io.elastickv.embedded.internal.node.disposable.ClusterRecord.Instance;
import io.elastickv.embedded.internal.node.disposable.ClusterRecord.State;
import io.elastickv.embedded.internal.node.disposable.LocalNode.Standing;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps this node listed in the record, and recognizes when the cluster has continued without this node. The catalog's
 * leader also removes what has become obsolete. Used only by the thread of the {@link MeetingLoop}.
 */
final class Attendance {

    private static final long PRUNE_NANOS = 10_000_000_000L;
    private static final long UNKNOWN = -1;

    private final Surroundings around;
    private final Durations<String> strangers = new Durations<>();

    /** The number of losses at the last look. */
    private long knownLosses;

    /**
     * Creates an instance.
     *
     * @param resumed whether the node has started with a directory that was already in a cluster
     */
    Attendance(Surroundings around, boolean resumed) {
        this.around = around;
        this.knownLosses = resumed ? 0 : UNKNOWN;
    }

    /** Lists this node in the record and answers the roll call, unless the node is dismissed. */
    void attend(ClusterRecord record, Standing standing) {
        if (standing.isInCluster() && record.state == State.NEW && !record.former.contains(standing.cluster())) {
            // The cluster is older than its meeting place. A founder has served nothing yet, and gives way.
            record.start(standing.cluster());
        }
        if (dismissal(record, standing) != null) {
            return;
        }
        record.instances.put(around.id(), around.node().self().asMember(record.isRunning(standing.cluster())));
        if (record.rollCall != 0) {
            record.answered.add(around.id());
        }
        if (standing.isInCluster() && standing.leadsCatalog() && standing.hasMajorities()) {
            record.accepted = false;
            record.lost.clear();
            if (record.isSealed() && !standing.isAllDraining()) {
                // A member stays after all, so the final backup must not end the cluster.
                record.upload = "";
            }
            prune(record, standing);
        }
    }

    private void prune(ClusterRecord record, Standing standing) {
        List<String> gone = record.instances.values().stream()
                .filter(one -> !one.id().equals(standing.members().get(one.name())))
                .filter(one -> !standing.connected().contains(one.name())
                        || standing.members().containsKey(one.name()))
                .map(Instance::id)
                .filter(id -> !id.equals(around.id()))
                .toList();
        strangers.lasting(gone, PRUNE_NANOS, around.nanos()).forEach(record::unlist);
    }

    /** Returns why this node must stop serving, or null if the node may continue. */
    @Nullable
    String dismissal(ClusterRecord record, Standing standing) {
        if (standing.cluster().isEmpty()) {
            Supplier<String> secret = around.settings().generatedSecret();
            return secret == null || record.secret.isEmpty() || record.secret.equals(secret.get())
                    ? null
                    : "the secret in the meeting place has changed since this node started. Restart this instance";
        }
        if (record.isRunning(standing.cluster())) {
            boolean declaredLost =
                    knownLosses != UNKNOWN && record.losses > knownLosses && !record.instances.containsKey(around.id());
            return declaredLost ? "the cluster has declared this node lost and continues without it" : null;
        }
        if (standing.held()) {
            return record.founder.equals(around.id()) ? null : "another node has founded the cluster";
        }
        return record.former.contains(standing.cluster())
                ? "the cluster " + standing.cluster() + " has ended, and its successor continues from a backup"
                : "the meeting place belongs to another cluster than " + standing.cluster()
                        + ", and each cluster needs its own meeting place";
    }

    /** Reports the losses that have been accepted since the last look. */
    void looked(ClusterRecord record, boolean first) {
        if (!first && record.losses > knownLosses) {
            around.node().reportLoss(record.lastLoss);
        }
        knownLosses = record.losses;
    }
}
