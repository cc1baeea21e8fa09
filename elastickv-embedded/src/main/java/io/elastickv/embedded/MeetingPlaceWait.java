package io.elastickv.embedded;

/**
 * When a write is acknowledged only after it is stored in the {@link MeetingPlace}.
 *
 * @see Elastickv#waitForMeetingPlace
 */
public enum MeetingPlaceWait {
    /**
     * No write waits, and the cluster keeps serving while the meeting place is down. A crash of all instances loses
     * about the last second of writes. This is the default.
     */
    NEVER,

    /**
     * A write waits if it has no second copy on another instance. The crash of one instance then loses nothing, even if
     * it was the only instance. This value suits most applications that run one instance per machine. The loss of a
     * machine with several instances can lose writes and need an operator.
     */
    WHEN_ALONE,

    /** Every write waits. Even the loss of all instances at once then loses nothing and needs no operator. */
    ALWAYS
}
