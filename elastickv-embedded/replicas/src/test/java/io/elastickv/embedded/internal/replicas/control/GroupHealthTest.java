package io.elastickv.embedded.internal.replicas.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.ReplicaInfo;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class GroupHealthTest {

    private static final Duration ASKING = Duration.ofMillis(100);

    private static ReplicaInfo leader(long commit) {
        return new ReplicaInfo("n1", true, true, commit, commit, Duration.ZERO);
    }

    private static ReplicaInfo follower(String node, boolean voter, long match, long commit, long silentMillis) {
        return new ReplicaInfo(node, false, voter, match, commit, Duration.ofMillis(silentMillis));
    }

    private static GroupHealth of(int wanted, ReplicaInfo... replicas) {
        GroupHealth health = new GroupHealth("shard 0", wanted, wanted == 2, node -> false);
        health.heard(List.of(replicas), ASKING);
        return health;
    }

    @Test
    void anyOneOfThreeCompleteReplicasMayGo() {
        GroupHealth health = of(3, leader(10), follower("n2", true, 10, 10, 5), follower("n3", true, 10, 10, 5));
        assertThat(health.isWhole()).isTrue();
        assertThat(health.missing("n2")).isNull();
        assertThat(health.needed("n2")).isNull();
    }

    @Test
    void whoWasHeardOnlyBeforeTheQuestionMayBeGone() {
        GroupHealth health = of(3, leader(10), follower("n2", true, 10, 10, 5), follower("n3", true, 10, 10, 101));
        assertThat(health.isWhole()).isFalse();
        assertThat(health.missing("n3"))
                .isEqualTo("shard 0: 2 of 3 replicas are complete; the replica on n3 does not answer");
        assertThat(health.needed("n2")).startsWith("shard 0: without node n2, 1 complete replica would be left");
        assertThat(health.needed("n3")).as("it is not missed more than now").isNull();
    }

    /**
     * A replica that is gone must not be reported as catching up. The leader continues without that replica, and a new
     * leader does not even know the replica's progress.
     */
    @Test
    void whoIsGoneIsNotSaidToCatchUp() {
        for (long match : new long[] {8, 0}) {
            GroupHealth health =
                    of(3, leader(10), follower("n2", true, 10, 10, 5), follower("n3", true, match, 10, 9_000));
            assertThat(health.missing("n3"))
                    .isEqualTo("shard 0: 2 of 3 replicas are complete; the replica on n3 does not answer");
        }
    }

    /**
     * A node's readiness must not depend on the other nodes. If it did, the failure of one node would also take the
     * remaining nodes out of the load balancer.
     */
    @Test
    void aNodeIsReadyWhateverBecomesOfTheOthers() {
        GroupHealth health = of(3, leader(10), follower("n2", true, 10, 10, 5), follower("n3", true, 0, 10, 9_000));
        assertThat(health.missing("n1")).isNull();
        assertThat(health.missing("n2")).isNull();
    }

    @Test
    void whoHasAllThatTheLeaderHadWhenItWasFirstAskedIsComplete() {
        GroupHealth health = of(3, leader(10), follower("n2", true, 8, 10, 5), follower("n3", true, 10, 10, 5));
        assertThat(health.missing("n2"))
                .isEqualTo("shard 0: 2 of 3 replicas are complete; the replica on n2 is catching up");
        health.heard(
                List.of(leader(50), follower("n2", true, 12, 50, 5), follower("n3", true, 49, 50, 5)),
                ASKING.multipliedBy(2));
        assertThat(health.missing("n2")).isNull();
    }

    /** After all nodes have restarted, no node initially knows which entries were committed. */
    @Test
    void whatANewLeaderHasNotCommittedYetCountsToo() {
        ReplicaInfo leader = new ReplicaInfo("n1", true, true, 10, 0, Duration.ZERO);
        GroupHealth health = of(3, leader, follower("n2", true, 10, 0, 5), follower("n3", true, 0, 0, 5));
        assertThat(health.missing("n2")).isNull();
        assertThat(health.missing("n3")).isNotNull();
    }

    /**
     * A new replica does not make the group healthy while the lost replica that it replaces is still a member. Until
     * the lost replica is removed, both replicas count towards the size of a majority.
     */
    @Test
    void aReplicaThatIsMadeAnewDoesNotCountBeforeTheLostOneHasGone() {
        ReplicaInfo lost = follower("n3", true, 0, 10, 9_000);
        for (boolean voter : new boolean[] {false, true}) {
            GroupHealth health =
                    of(3, leader(10), follower("n2", true, 10, 10, 5), lost, follower("n3", voter, 10, 10, 5));
            assertThat(health.isWhole()).isFalse();
            assertThat(health.missing("n3")).startsWith("shard 0: 2 of 3 replicas are complete; the replica on n3");
            assertThat(health.needed("n2")).isNotNull();
        }
    }

    /** Until the followers have the promotion in their logs, they cannot elect a leader without the current one. */
    @Test
    void aPromotionCountsOnlyOnceTheFollowersHaveReceivedIt() {
        GroupHealth health = of(3, leader(10), follower("n2", true, 10, 10, 5), follower("n3", false, 10, 10, 5));

        health.heard(List.of(leader(11), follower("n2", true, 10, 10, 5), follower("n3", true, 10, 10, 5)), ASKING);
        assertThat(health.needed("n1")).isNotNull();

        health.heard(List.of(leader(12), follower("n2", true, 11, 11, 5), follower("n3", true, 11, 11, 5)), ASKING);
        assertThat(health.needed("n1")).isNull();
    }

    @Test
    void oneOfFiveMayBeAwayAndAnotherOneGo() {
        GroupHealth health = of(
                5,
                leader(10),
                follower("n2", true, 10, 10, 5),
                follower("n3", true, 10, 10, 5),
                follower("n4", true, 10, 10, 5),
                follower("n5", true, 0, 10, 9_000));
        assertThat(health.missing("n1")).isNull();
        assertThat(health.missing("n5")).isNotNull();
        assertThat(health.needed("n1")).isNull();
    }

    @Test
    void aReplicaThatIsStillToComeIsMissingOnlyWhereEachNodeIsToHaveOne() {
        assertThat(of(2, leader(10)).missing("n2"))
                .isEqualTo("shard 0: node n2 should have a replica but has none yet; 1 of 2 replicas are complete");
        assertThat(of(3, leader(10), follower("n2", true, 10, 10, 5)).missing("n4"))
                .isNull();
    }

    @Test
    void ofTwoNoneMayGo() {
        GroupHealth health = of(2, leader(10), follower("n2", true, 10, 10, 5));
        assertThat(health.missing("n1")).isNull();
        assertThat(health.needed("n2")).isNotNull();
        assertThat(new GroupHealth("shard 0", 2, true, node -> false).missing("n1"))
                .isEqualTo("shard 0: no leader answers");
    }
}
