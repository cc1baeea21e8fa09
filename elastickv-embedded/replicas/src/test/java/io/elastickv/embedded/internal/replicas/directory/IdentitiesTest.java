package io.elastickv.embedded.internal.replicas.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.DirectoryReplacement;
import io.elastickv.embedded.internal.placement.catalog.Member;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.replicas.replica.ShardMembers;
import io.elastickv.embedded.internal.transport.PeerAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class IdentitiesTest {

    private static final ClusterLayout LAYOUT = new ClusterLayout(
            List.of(
                    new Member("n1", "h", 1, "aaaaaaaa"),
                    new Member("n2", "h", 2, "bbbbbbbb"),
                    new Member("n3", "h", 3, "cccccccc")),
            2,
            3);

    private final List<ClusterLayout> kept = new ArrayList<>();
    private final List<String> refused = new ArrayList<>();
    private final Identities identities =
            new Identities(Environment.SYSTEM, "n1", "aaaaaaaa", kept::add, () -> 1000, refused::add);

    private static Hello hello(String name, String nodeId, int port, ClusterLayout layout) {
        return new Hello(name, nodeId, false, new PeerAddress("h", port), 2, 3, List.of(), layout);
    }

    @Test
    void anEmptyDirectoryTakesThePlaceOfTheLostOne() {
        identities.formed(LAYOUT);
        assertThat(identities.acceptReplacement(hello("n2", "dddddddd", 2, null), false))
                .isTrue();
        assertThat(identities.nodeIdOf("n2")).isEqualTo("dddddddd");
        assertThat(identities.isReplaced("n2", "bbbbbbbb")).isTrue();
        assertThat(identities.isReplaced("n2", "dddddddd")).isFalse();
        assertThat(kept)
                .singleElement()
                .satisfies(layout -> assertThat(layout.replacements())
                        .containsExactly(new DirectoryReplacement("n2", 1000, "dddddddd")));
        assertThat(identities.acceptReplacement(hello("n2", "dddddddd", 2, null), false))
                .as("known by now")
                .isFalse();
        assertThat(identities.acceptReplacement(hello("n2", "bbbbbbbb", 2, null), false))
                .as("the lost one does not come back by it")
                .isFalse();
        assertThat(identities.acceptReplacement(hello("n2", "eeeeeeee", 2, null), false))
                .isTrue();
        assertThat(identities.isReplaced("n2", "dddddddd")).isTrue();
        assertThat(refused).isEmpty();
    }

    @Test
    void whoeverIsNoMemberWithoutItsDirectoryIsNotTakenForOne() {
        assertThat(identities.acceptReplacement(hello("n2", "dddddddd", 2, null), false))
                .as("before the cluster has formed")
                .isFalse();
        identities.formed(LAYOUT);
        assertThat(identities.acceptReplacement(hello("n2", "dddddddd", 2, null), true))
                .as("the former is alive")
                .isFalse();
        assertThat(identities.acceptReplacement(hello("n2", "dddddddd", 9, null), false))
                .as("from elsewhere")
                .isFalse();
        assertThat(identities.acceptReplacement(hello("n9", "dddddddd", 2, null), false))
                .isFalse();
        assertThat(identities.acceptReplacement(hello("n2", "dddddddd", 2, LAYOUT), false))
                .as("it has a layout, so its directory is not empty")
                .isFalse();
        assertThat(identities.acceptReplacement(
                        new Hello("n2", "", true, new PeerAddress("h", 2), 2, 3, List.of(), null), false))
                .isFalse();
        assertThat(identities.acceptReplacement(hello("n2", "bbbbbbbbff", 2, null), false))
                .as("its replicas could not be told from the lost ones")
                .isFalse();
        assertThat(kept).isEmpty();
    }

    @Test
    void theLastDirectoryOfARemovedNodeIsNotReplacedUnlessItWasAbandoned() {
        identities.formed(LAYOUT);
        identities.abandon(List.of("n3"));
        identities.roster(new ClusterLayout.Roster(5, LAYOUT.members().subList(0, 1)));
        assertThat(identities.isReplaced("n2", "bbbbbbbb")).isFalse();
        assertThat(identities.isReplaced("n3", "cccccccc")).isTrue();

        identities.mergeReplacements(List.of(new DirectoryReplacement("n2", 5, "dddddddd")));
        assertThat(identities.isReplaced("n2", "bbbbbbbb")).isTrue();
        assertThat(identities.isReplaced("n2", "dddddddd")).isFalse();
    }

    @Test
    void whoeverHearsThatItWasReplacedStops() {
        identities.formed(LAYOUT);
        assertThat(identities.mergeReplacements(List.of())).isFalse();
        assertThat(identities.mergeReplacements(List.of(new DirectoryReplacement("n3", 5, "ffffffff"))))
                .isTrue();
        assertThat(identities.mergeReplacements(List.of(new DirectoryReplacement("n3", 5, "ffffffff"))))
                .isFalse();
        assertThat(refused).isEmpty();
        assertThat(identities.mergeReplacements(List.of(new DirectoryReplacement("n1", 5, "gggggggg"))))
                .isTrue();
        assertThat(refused)
                .singleElement()
                .asString()
                .contains("data directory aaaaaaaa of node n1 was replaced", "gggggggg");
        assertThat(kept).hasSize(2);
    }

    @Test
    void whatCannotBeKeptIsNotKnown() {
        Identities failing = new Identities(
                Environment.SYSTEM,
                "n1",
                "aaaaaaaa",
                layout -> {
                    throw new IllegalStateException("disk full");
                },
                () -> 1000,
                refused::add);
        failing.formed(LAYOUT);
        assertThatThrownBy(() -> failing.acceptReplacement(hello("n2", "dddddddd", 2, null), false))
                .hasMessage("disk full");
        assertThat(failing.nodeIdOf("n2")).isEqualTo("bbbbbbbb");
    }

    @Test
    void aShardOfWhichTooManyReplicasAreLostIsInTrouble() {
        identities.formed(LAYOUT);
        Configuration formed = SplitOrigin.initial(LAYOUT, LAYOUT.placements().get(0));
        assertThat(formed.voters()).containsExactly("n1@aaaaaaaa", "n2@bbbbbbbb", "n3@cccccccc");
        assertThat(ShardMembers.trouble(formed, identities, Set.of())).isNull();
        identities.acceptReplacement(hello("n2", "dddddddd", 2, null), false);
        assertThat(ShardMembers.trouble(formed, identities, Set.of())).isNull();
        identities.acceptReplacement(hello("n3", "eeeeeeee", 3, null), false);
        assertThat(ShardMembers.trouble(formed, identities, Set.of()))
                .startsWith("a majority of its replicas has lost its data: nodes [n2, n3]");
        assertThat(ShardMembers.trouble(
                        formed.without("n3@cccccccc").withLearner("n3@eeeeeeee.2"), identities, Set.of()))
                .contains("1 of 2 replicas are left and 2 are needed", "Restore the cluster from a backup");
        assertThat(ShardMembers.trouble(formed, identities, Set.of("n4")))
                .contains("newer replicas on nodes [n4]")
                .doesNotContain("backup");
    }
}
