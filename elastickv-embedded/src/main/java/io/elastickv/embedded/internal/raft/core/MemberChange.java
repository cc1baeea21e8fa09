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
     * Makes sure that a leftover replica can never join the group, so that the replica can be deleted safely. A
     * leftover replica was created but never added to the group. The change keeps the members as they are and only
     * increases the configuration's version.
     *
     * <p>Each new replica has a deadline for joining the group, expressed as a configuration version. The deadline is
     * set when the replica is created. If the group commits that version without the replica, the replica has missed
     * its deadline, and no leader can add it.
     *
     * @param member the name of that replica, which must not be a member
     */
    record Exclude(String member) implements MemberChange {}
}
