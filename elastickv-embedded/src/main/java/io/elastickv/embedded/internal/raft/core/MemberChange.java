package io.elastickv.embedded.internal.raft.core;

/** A change from one {@link Configuration} to the next. Each change affects a single member (Ongaro, 4.1). */
public sealed interface MemberChange {

    /** Returns the name of the affected member. */
    String member();

    /**
     * Adds a learner, which receives the log but does not vote (Ongaro, 4.2.1).
     *
     * @param member a name that no current or former member of the group has used
     */
    record AddLearner(String member) implements MemberChange {}

    /**
     * Promotes a learner that has caught up to a voter.
     *
     * @param member the name of the learner
     */
    record Promote(String member) implements MemberChange {}

    /** Removes a voter or a learner. The leader may remove itself. */
    record Remove(String member) implements MemberChange {}

    /**
     * Increases the configuration's version without changing the members. This change is used when a replica was
     * created but never added to the group. The higher version makes it safe to delete that replica.
     *
     * <p>A new replica may be added to the group only up to a certain configuration version, which is fixed when the
     * replica is created. Once the group has committed that version without the replica, no leader can add the replica
     * any more. The replica can then be deleted safely.
     *
     * @param member the name of that replica, which must not be a member
     */
    record Exclude(String member) implements MemberChange {}
}
