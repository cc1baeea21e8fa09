package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.embedded.internal.node.base.Location;
import io.elastickv.embedded.internal.raft.MemberId;
import java.util.List;
import java.util.stream.Stream;

/**
 * The bounds of one exploration by {@link RecoveryModelTest}.
 *
 * @param instances three words such as {@code V1}, for the instances a, b and c. The digit is the machine or zone. The
 *     letter stands for a voter, a learner, a member without a replica, such a member that ships the log, or a new
 *     instance. Instance a leads. Without an {@code S}, the group is the catalog, whose leader ships.
 * @param events the events that may happen, each at most as often as it is listed, in any order and at any moment
 */
record ModelScenario(String instances, List<Event> events, Bug bug) {
    static final List<String> NAMES = List.of("a", "b", "c");

    enum Event {
        /** A write in addition to the first entry of each term, which counts as a write too. */
        WRITE,
        /** The leader adds, promotes or removes any member. */
        CHANGE,
        /** All instances of a machine vanish with their directories. */
        LOSS,
        /** An instance crashes, and returns with its directory. */
        RESTART,
        STOP,
        /**
         * An instance reaches no peer for a while. Every step may be delayed at will, so the instance may also be
         * paused, or cut off from the meeting place.
         */
        ISOLATION,
        /** Two instances do not reach each other for a while. */
        CUT,
        LOST_ANSWER,
        /** A host has no room for its assignment. */
        REFUSAL,
        /** A second member of the same side begins a recovery. */
        DEPUTY,
        /** An operator accepts a loss. */
        OPERATOR
    }

    /** A mistake in the way that the model uses the product's code. */
    enum Bug {
        NONE,
        FENCE_READS_ONE_CLOCK,
        MACHINES_ARE_IGNORED,
        LOG_IS_NOT_FENCED,
        LOG_IS_ALWAYS_MARKED,
        NODE_LEAVES_BEFORE_GROUP_WAITS,
        VERDICT_IS_NOT_CHECKED,
        REFUSAL_IS_NOT_RECORDED
    }

    static ModelScenario of(String instances, String events, Bug bug) {
        return new ModelScenario(
                instances, Stream.of(events.split(" ")).map(Event::valueOf).toList(), bug);
    }

    char role(int node) {
        return instances.charAt(3 * node);
    }

    char machine(int node) {
        return instances.charAt(3 * node + 1);
    }

    Location location(int node) {
        return bug == Bug.MACHINES_ARE_IGNORED ? Location.UNKNOWN : new Location("", "m" + machine(node));
    }

    /** Returns the node of a name, a directory ID or a member ID. */
    static int nodeOf(String id) {
        return id.charAt(0) - 'a';
    }

    static String member(int node, long version) {
        return MemberId.of(NAMES.get(node), NAMES.get(node) + "." + version);
    }
}
