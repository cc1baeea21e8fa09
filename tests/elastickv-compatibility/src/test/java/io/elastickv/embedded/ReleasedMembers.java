package io.elastickv.embedded;

import static io.elastickv.embedded.ReleasedDataContract.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.ClusterMember;
import io.elastickv.api.ElastickvNode;
import java.util.Properties;

/** Writes and checks the stored list of members, which exists from release 0.5.0 on. A backup has no such list. */
final class ReleasedMembers {
    private ReleasedMembers() {}

    /** Adds a node to the list. No node of the later checks may have the same name. */
    static void join(ElastickvNode node, Properties notes) {
        node.members().list();
        assertThat(node.members().setAttribute("role", "released")).succeedsWithin(PATIENCE);
        notes.setProperty("memberName", node.name());
        notes.setProperty("memberId", node.members().local().id());
    }

    /** Checks that the release's member is remembered, and that the running nodes have replaced the stored members. */
    static void check(ElastickvNode node, Properties notes, int runningNodes) {
        ClusterMember former =
                node.members().lastKnown(notes.getProperty("memberName")).orElseThrow();
        assertThat(former.id()).isEqualTo(notes.getProperty("memberId"));
        assertThat(former.attributes()).containsEntry("role", "released");
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(node.members().list())
                        .hasSize(runningNodes)
                        .contains(node.members().local())
                        .doesNotContain(former));
    }
}
