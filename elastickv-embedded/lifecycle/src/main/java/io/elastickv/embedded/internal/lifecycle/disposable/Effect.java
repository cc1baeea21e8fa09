package io.elastickv.embedded.internal.lifecycle.disposable;

import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** An action that the {@link LifecycleCore} asks of its driver. If an effect fails, the following ones are dropped. */
sealed interface Effect {
    /** Changes the record as in {@link RecordStore#update}. */
    record UpdateRecord(Consumer<ClusterRecord> change) implements Effect {}

    /** Joins the cluster with this ID, or any cluster if the ID is empty. */
    record Join(String cluster) implements Effect {}

    /** Founds a cluster from the data in the meeting place in the background, and reports the outcome as an event. */
    record Restore(ClusterRecord record, long floorMillis) implements Effect {}

    /** Tells the application why the node needs an operator. A null reason clears the report. */
    record ReportBlocked(@Nullable String reason) implements Effect {}

    /** Starts the drain of this node, or of an absent member if that member is disposable. */
    record Drain(String member) implements Effect {}

    /** Advances the node to a stage of the cluster's stop, and reports that as an event. */
    record Enter(LocalNode.Stage stage) implements Effect {}

    /** Saves the last writes in the meeting place, which ends the cluster and the given instances. */
    record EndCluster(String cluster, List<String> instances) implements Effect {}

    /** Cancels a drain of this node that an earlier process has begun. */
    record CancelDrain(LocalNode.NodeView view) implements Effect {}

    /** Stops the node permanently. */
    record Fail(String reason) implements Effect {}

    /** The effects without arguments. */
    enum Plain implements Effect {
        STOP_JOINING,
        /** Lets the cluster that this node has founded serve requests. */
        SERVE,
        /**
         * Calls {@link LifecycleCore#onHandOverTick} periodically, until the data is safe or the hand-over times out.
         */
        START_HAND_OVER,
        /** Reports that the node's data is safe elsewhere. */
        COMPLETE_HAND_OVER
    }
}
