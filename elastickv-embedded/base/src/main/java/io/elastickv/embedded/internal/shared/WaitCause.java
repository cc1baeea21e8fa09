package io.elastickv.embedded.internal.shared;

import java.util.Arrays;

/** The cause of a slow call. The labels appear in spans and in messages between nodes, and must not change. */
public enum WaitCause {
    LEADER("leader", "waited for a leader. Check that a majority of the nodes is running and reachable"),
    LOCK("lock", "waited for a lock. Check how long other callers hold locks or run transactions"),
    LEASE_HOLDER("lease_holder", "waited for a lease holder. Check for a node that is paused or unreachable"),
    DISK("disk", "waited for the disk. Check the disk latency of the leader and of this node"),
    MEETING_PLACE("meeting_place", "waited for the meeting place. Check its latency and the access to it"),
    REPLICAS("replicas", "waited for the other replicas. Check their network, storage and processors"),
    OTHER("other", "had no known cause. Check the load, the garbage collection and the application's own code");

    private final String label;
    private final String explanation;

    WaitCause(String label, String explanation) {
        this.label = label;
        this.explanation = explanation;
    }

    /** Returns the cause with the given label, or {@link #OTHER} for a label of a later release. */
    public static WaitCause of(String label) {
        return Arrays.stream(values())
                .filter(cause -> cause.label.equals(label))
                .findAny()
                .orElse(OTHER);
    }

    public String label() {
        return label;
    }

    /** Returns the end of a sentence whose subject is the slow call, followed by advice. */
    public String explanation() {
        return explanation;
    }
}
