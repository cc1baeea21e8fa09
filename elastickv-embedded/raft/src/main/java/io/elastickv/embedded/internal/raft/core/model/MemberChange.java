package io.elastickv.embedded.internal.raft.core.model;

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
     * Makes sure that a replica that was created, but never added to the group, can no longer be added. The replica can
     * then be deleted safely. A replica may join only up to a certain version of the group's configuration. This change
     * therefore uses up a version: it increases the version number and keeps the members as they are.
     *
     * <p>When a replica is created, it is assigned the number of the configuration that is meant to add it to the
     * group. For example, a replica with the number 7 must be a member by configuration 7. If the group commits a
     * configuration 7 that does not list the replica, no leader can add the replica later.
     *
     * @param member the name of that replica, which must not be a member
     */
    record Exclude(String member) implements MemberChange {}
}
