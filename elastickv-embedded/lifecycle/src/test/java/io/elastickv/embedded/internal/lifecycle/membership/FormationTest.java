package io.elastickv.embedded.internal.lifecycle.membership;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.Member;
import io.elastickv.embedded.internal.replicas.directory.Hello;
import io.elastickv.embedded.internal.transport.PeerAddress;
import io.elastickv.embedded.internal.transport.RpcCallback;
import io.elastickv.embedded.internal.transport.RpcFailure;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class FormationTest {

    private static final Logger LOGGER = (Logger) LoggerFactory.getLogger(Formation.class);

    @BeforeEach
    void silence() {
        LOGGER.setLevel(Level.OFF);
    }

    @AfterEach
    void speakAgain() {
        LOGGER.setLevel(null);
    }

    private static PeerAddress address(int i) {
        return new PeerAddress("h", 7800 + i);
    }

    private static List<PeerAddress> seeds(int count) {
        List<PeerAddress> seeds = new ArrayList<>();
        for (int i = 1; i <= count; i++) {
            seeds.add(address(i));
        }
        return seeds;
    }

    private static Hello hello(int i) {
        return hello(i, "n" + i, "id" + i, null);
    }

    private static Hello hello(int i, String name, String nodeId, ClusterLayout layout) {
        return new Hello(name, nodeId, false, address(i), 8, 3, Formation.ordered(seeds(3)), layout);
    }

    private static Hello storageless(ClusterLayout layout) {
        return new Hello("c", "", true, new PeerAddress("h", 9000), 8, 3, Formation.ordered(seeds(3)), layout);
    }

    private static ClusterLayout layout(String... nodeIds) {
        List<Member> members = new ArrayList<>();
        for (int i = 1; i <= nodeIds.length; i++) {
            members.add(new Member("n" + i, "h", 7800 + i, nodeIds[i - 1]));
        }
        return new ClusterLayout(members, 8, 3);
    }

    /** A node that is forming a cluster, and the requests that it has sent. */
    private static final class Forming {
        final Map<PeerAddress, RpcCallback> asked = new HashMap<>();
        final Map<PeerAddress, Hello> questions = new HashMap<>();
        final List<PeerAddress> callers = new ArrayList<>();
        final List<ClusterLayout> formed = new ArrayList<>();
        final List<String> refused = new ArrayList<>();
        String left = "";
        int givenUp;
        final Formation formation;

        /** Creates a node that has already completed its listening period. */
        Forming(Hello self) {
            this(self, 1 + Formation.LISTENING_POLLS);
        }

        Forming(Hello self, int polls) {
            formation = new Formation(
                    Environment.SYSTEM,
                    self,
                    seeds(3),
                    () -> callers,
                    layout -> layout.clusterIdText().equals(left),
                    (seed, method, payload, timeoutNanos, callback) -> {
                        assertThat(method).isEqualTo(RpcMethods.HELLO);
                        questions.put(seed, Hello.decode(ByteBuffer.wrap(payload)));
                        asked.put(seed, callback);
                    },
                    formed::add,
                    member -> givenUp++,
                    refused::add);
            for (int i = 0; i < polls; i++) {
                formation.poll();
            }
        }

        void answer(Hello hello) {
            asked.remove(hello.address()).success(ByteBuffer.wrap(hello.encode()));
        }

        int outcomes() {
            return formed.size() + refused.size();
        }
    }

    private static String refusal(Hello self, Hello other) {
        Forming node = new Forming(self);
        node.asked.get(address(2)).success(ByteBuffer.wrap(other.encode()));
        assertThat(node.formed).isEmpty();
        assertThat(node.refused).hasSize(1);
        return node.refused.get(0);
    }

    @Test
    void theClusterFormsOnceAllHaveAnswered() {
        Forming node = new Forming(hello(1));
        assertThat(node.asked).containsOnlyKeys(address(2), address(3));
        node.answer(hello(2));
        assertThat(node.outcomes()).isZero();
        node.answer(hello(3));
        assertThat(node.formed)
                .singleElement()
                .satisfies(layout -> assertThat(layout.toText())
                        .isEqualTo(layout("id1", "id2", "id3").toText()));
        node.formation.poll();
        node.formation.heard(address(2), hello(2));
        assertThat(node.outcomes()).as("told once").isEqualTo(1);
        assertThat(node.asked).isEmpty();
    }

    @Test
    void nobodyIsCountedOnBeforeItHasListened() {
        Forming node = new Forming(hello(1), Formation.LISTENING_POLLS);
        node.answer(hello(2));
        assertThat(node.questions.get(address(3))).isEqualTo(hello(1).asGuest());
        node.answer(hello(3));
        assertThat(node.outcomes()).isZero();
        node.formation.poll();
        assertThat(node.formed).hasSize(1);

        Forming other = new Forming(hello(1));
        assertThat(other.questions.get(address(3))).isEqualTo(hello(1));
        other.answer(hello(2));
        other.answer(hello(3).asGuest());
        assertThat(other.outcomes()).isZero();
    }

    /**
     * The only node that remembers the cluster is not a seed node, because it joined after the cluster was founded. The
     * other nodes still learn about the cluster, because that node contacts all members that it knows.
     */
    @Test
    void nobodyFormsAClusterWhileSomebodyElseRemembersIt() {
        Forming node = new Forming(hello(1), 1);
        PeerAddress later = address(9);
        node.callers.add(later);
        node.formation.poll();
        ClusterLayout before = layout("other1", "other2", "other3");
        node.answer(hello(9, "n9", "id9", before));
        node.answer(hello(2));
        node.answer(hello(3));
        for (int i = 0; i < 2 * Formation.LISTENING_POLLS; i++) {
            node.formation.poll();
        }
        assertThat(node.outcomes()).isZero();
        assertThat(node.formation.isOffering()).isFalse();
        assertThat(node.formation.problem()).contains("[h:7809]", "as a member with a different data directory");
        assertThat(node.questions.get(later)).as("to be recognised").isEqualTo(hello(1));
        ClusterLayout after = before.succeeded("n1", "id1", 1);
        node.answer(hello(9, "n9", "id9", after));
        assertThat(node.formed)
                .singleElement()
                .satisfies(layout -> assertThat(layout.toText()).isEqualTo(after.toText()));
    }

    @Test
    void nobodyGoesBackToAClusterThatItHasLeft() {
        Forming node = new Forming(hello(1));
        ClusterLayout left = layout("id1", "id2", "id3");
        node.left = left.clusterIdText();
        node.answer(hello(2, "n2", "id2", left));
        node.formation.poll();
        assertThat(node.outcomes()).isZero();
        assertThat(node.formation.isOffering()).isTrue();
        assertThat(node.asked).containsKey(address(2));
    }

    @Test
    void whoLooksForAnotherNodeIsNoHindrance() {
        Forming node = new Forming(hello(1), 1);
        node.callers.addAll(List.of(address(8), address(9)));
        node.formation.poll();
        node.answer(hello(9, "n9", "id9", new ClusterLayout(List.of(new Member("n9", "h", 7809, "id9")), 8, 3)));
        // The other cluster has a member with the same name at a different address.
        node.answer(hello(8, "n8", "id8", new ClusterLayout(List.of(new Member("n1", "other", 7801, "id")), 8, 3)));
        node.answer(hello(2));
        node.answer(hello(3));
        for (int i = 0; i < Formation.LISTENING_POLLS; i++) {
            node.formation.poll();
        }
        assertThat(node.formed).hasSize(1);
    }

    @Test
    void whoDoesNotAnswerIsAskedAgainAndWhoDidIsNot() {
        Forming node = new Forming(hello(1));
        node.answer(hello(2));
        node.asked.remove(address(3)).failure(RpcFailure.NOT_SENT);
        node.formation.poll();
        assertThat(node.asked).containsOnlyKeys(address(3));
        node.asked.get(address(3)).success(ByteBuffer.wrap(new byte[] {1, 2, 3}));
        assertThat(node.outcomes()).as("an answer that cannot be read is none").isZero();
        node.formation.poll();
        node.answer(hello(3));
        assertThat(node.formed).hasSize(1);
    }

    @Test
    void aQuestionIsAsGoodAsAnAnswer() {
        Forming node = new Forming(hello(1));
        node.formation.heard(address(2), hello(2));
        node.formation.heard(address(3), hello(3));
        assertThat(node.formed).hasSize(1);
    }

    @Test
    void allComputeTheSameLayoutInWhateverOrderTheyHear() {
        Random random = new Random(5);
        String expected = layout("id1", "id2", "id3").toText();
        for (int round = 0; round < 30; round++) {
            int self = 1 + random.nextInt(3);
            Forming node = new Forming(hello(self));
            List<Integer> others = new ArrayList<>(List.of(1, 2, 3));
            others.remove(Integer.valueOf(self));
            java.util.Collections.shuffle(others, random);
            others.forEach(other -> node.answer(hello(other)));
            assertThat(node.formed.get(0).toText()).isEqualTo(expected);
        }
    }

    private static Hello started(int i, int shards, int replicationFactor, List<String> seeds) {
        return new Hello("n" + i, "id" + i, false, address(i), shards, replicationFactor, seeds, null);
    }

    /**
     * Lets the reply {@code wrong} arrive in place of the third node's reply. Returns the reason that the node gives
     * for not forming the cluster yet.
     */
    private static String problem(Hello wrong) {
        Forming node = new Forming(hello(1));
        node.answer(hello(2));
        node.asked.remove(address(3)).success(ByteBuffer.wrap(wrong.encode()));
        assertThat(node.outcomes()).isZero();
        return node.formation.problem();
    }

    @Test
    void whoIsWrongIsNamed() {
        List<String> seeds = hello(1).seeds();
        assertThat(problem(started(2, 8, 3, seeds)))
                .contains("seed h:7803 reports its address as h:7802. Use that address in the seeds");
        assertThat(problem(started(3, 8, 3, List.of("h:7803"))))
                .contains("n3 at h:7803 with seeds = [h:7803]", "need the same list. Correct n3 and start it again");
        assertThat(problem(started(3, 9, 3, seeds)))
                .isEqualTo("the cluster has not formed: the initial members were started with"
                        + " different settings: n1 at h:7801 and n2"
                        + " at h:7802 with shards = 8, n3 at h:7803 with shards = 9, but all initial"
                        + " members need the"
                        + " same number. Correct n3 and start it again");
        assertThat(problem(started(3, 8, 1, seeds))).contains("replicationFactor = 3", "replicationFactor = 1");
        assertThat(problem(hello(3, "n2", "id3", null)))
                .contains("the nodes at h:7802 and h:7803 are all named n2. Give each node a unique name");
    }

    @Test
    void ofTwoThatDifferAnyMayBeWrong() {
        Forming node = new Forming(hello(1));
        node.answer(started(2, 9, 3, hello(1).seeds()));
        assertThat(node.formation.problem()).contains("shards = 8", "shards = 9", "Correct the misconfigured node");
        node.answer(started(3, 9, 3, hello(1).seeds()));
        assertThat(node.formation.problem()).contains("Correct n1 and start it again");
    }

    @Test
    void thoseWithoutAMistakeFormTheClusterOnceTheOtherIsCorrected() {
        Forming node = new Forming(hello(1));
        node.answer(started(3, 9, 3, hello(1).seeds()));
        node.answer(hello(2));
        node.formation.poll();
        assertThat(node.asked).as("asked again").containsKey(address(3));
        node.answer(hello(3));
        assertThat(node.formed)
                .singleElement()
                .satisfies(layout -> assertThat(layout.toText())
                        .isEqualTo(layout("id1", "id2", "id3").toText()));
    }

    @Test
    void aSeedThatFormedAClusterByItselfIsWaitedFor() {
        Forming node = new Forming(hello(1));
        node.answer(hello(2));
        ClusterLayout alone = new ClusterLayout(List.of(new Member("n3", "h", 7803, "id3")), 8, 3);
        node.answer(hello(3, "n3", "id3", alone));
        assertThat(node.outcomes()).isZero();
        assertThat(node.formation.problem())
                .contains("n3 at h:7803", "formed without a member named n1", "with the same seeds as this node");
        node.formation.poll();
        node.answer(hello(3));
        assertThat(node.formed).hasSize(1);
    }

    @Test
    void aMemberReturnsToTheClusterThatItBelongsTo() {
        Forming node = new Forming(hello(1));
        node.answer(hello(2, "n2", "id2", layout("id1", "id2", "id3")));
        assertThat(node.formed).hasSize(1);
    }

    @Test
    void aMemberWithoutItsDirectoryWaitsUntilTheOthersTakeItForTheOneThatTheyKnew() {
        Forming node = new Forming(hello(1));
        ClusterLayout before = layout("another", "id2", "id3");
        node.answer(hello(2, "n2", "id2", before));
        assertThat(node.outcomes()).isZero();
        node.formation.poll();
        assertThat(node.asked).as("asked again").containsKey(address(2));
        ClusterLayout after = before.succeeded("n1", "id1", 1);
        node.answer(hello(2, "n2", "id2", after));
        assertThat(node.formed)
                .singleElement()
                .satisfies(layout -> assertThat(layout.toText()).isEqualTo(after.toText()));
    }

    @Test
    void whoRememberedAClusterAndHasLostItTooIsTakenForNew() {
        Forming node = new Forming(hello(1));
        node.answer(hello(2));
        node.answer(hello(3, "n3", "id9", layout("another", "other", "id9")));
        node.formation.poll();
        assertThat(node.formation.problem()).contains("[h:7803]", "as a member with a different data directory");
        node.answer(hello(3));
        assertThat(node.formed)
                .singleElement()
                .satisfies(layout -> assertThat(layout.toText())
                        .isEqualTo(layout("id1", "id2", "id3").toText()));
    }

    @Test
    void aDirectoryThatWasReplacedIsRefused() {
        ClusterLayout layout = layout("id1", "id2", "id3").succeeded("n1", "new", 1);
        assertThat(refusal(hello(1), hello(2, "n2", "id2", layout)))
                .contains("data directory id1 of node n1 was replaced", "rejoined with directory new");
    }

    @Test
    void aMemberAtAnotherAddressIsRefused() {
        Hello moved = new Hello("n1", "id9", false, address(9), 8, 3, Formation.ordered(seeds(3)), null);
        assertThat(refusal(moved, hello(2, "n2", "id2", layout("id1", "id2", "id3"))))
                .contains("address = h:7809", "knows node n1 at h:7801");
    }

    /** The member's replicas have moved to other nodes, so it can return only by joining as a new node. */
    @Test
    void aMemberThatWasGivenUpIsToldSo() {
        ClusterLayout formed = layout("id1", "id2", "id3");
        ClusterLayout without =
                formed.with(new ClusterLayout.Roster(7, formed.members().subList(1, 3)));
        Forming node = new Forming(hello(1, "n1", "new", null));
        node.answer(hello(2, "n2", "id2", without));
        assertThat(node.givenUp).isEqualTo(1);
        assertThat(node.outcomes()).isZero();
    }

    @Test
    void aStrangerIsRefused() {
        Forming stranger = new Forming(hello(1, "n9", "id9", null));
        stranger.answer(hello(2, "n2", "id2", layout("id1", "id2", "id3")));
        assertThat(stranger.outcomes()).as("that one may be wrong").isZero();
        stranger.answer(hello(3, "n3", "id3", layout("id1", "id2", "id3")));
        assertThat(stranger.refused).singleElement().asString().contains("formed without a member named n9");
    }

    @Test
    void aStoragelessNodeTakesWhateverClusterThereIsAndFormsNone() {
        Forming node = new Forming(storageless(null));
        assertThat(node.asked).hasSize(3);
        node.answer(hello(1));
        node.answer(hello(2));
        node.answer(hello(3));
        assertThat(node.outcomes()).isZero();
        assertThat(node.formation.problem())
                .isEqualTo(
                        "no cluster was found: none of [h:7801, h:7802, h:7803] reports that it belongs to a cluster");
        node.formation.poll();
        node.answer(hello(2, "n2", "id2", layout("id1", "id2", "id3")));
        assertThat(node.formed).hasSize(1);
    }

    @Test
    void aStoragelessNodeIsNoMember() {
        Forming node = new Forming(hello(1));
        node.formation.heard(address(2), storageless(null));
        node.formation.heard(address(3), hello(3));
        assertThat(node.outcomes()).isZero();
    }

    @Test
    void whoWasStoppedTellsNothing() {
        Forming node = new Forming(hello(1));
        node.formation.stop();
        node.answer(hello(2));
        node.answer(hello(3));
        node.formation.poll();
        assertThat(node.outcomes()).isZero();
        assertThat(node.asked).isEmpty();
    }

    @Test
    void seedsAreComparedWithoutRegardToTheirOrder() {
        List<PeerAddress> reversed = new ArrayList<>(seeds(3));
        java.util.Collections.reverse(reversed);
        assertThat(Formation.ordered(reversed)).isEqualTo(Formation.ordered(seeds(3)));
    }
}
