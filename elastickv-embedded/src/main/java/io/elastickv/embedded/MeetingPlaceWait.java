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
     * A write waits while its shard depends on one {@linkplain Elastickv#machine machine}, or on one of several
     * {@linkplain Elastickv#zone zones}. On disposable nodes, regular stops together with the loss of that machine or
     * zone then lose nothing and need no operator. A settled cluster does not wait if each shard has two or more
     * voters, all on separate machines and in separate zones. This value is faster than {@link #ALWAYS}, but loses
     * writes if several machines fail together, or if all instances stop while the meeting place is down.
     */
    WHEN_ALONE,

    /**
     * Every write waits. Even the loss of all instances at once then loses nothing and needs no operator. This value is
     * recommended.
     */
    ALWAYS
}
