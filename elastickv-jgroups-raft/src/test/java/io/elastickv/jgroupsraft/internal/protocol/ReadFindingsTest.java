package io.elastickv.jgroupsraft.internal.protocol;

import static io.elastickv.jgroupsraft.internal.protocol.Finding.Rule.require;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The findings about reads. */
final class ReadFindingsTest extends Scenario {

    @Finding
    void anIsolatedLeaderNeitherAnswersAReadNorAcknowledgesAWrite(Variant variant) throws Exception {
        start(variant, 3);
        commit("old", a, b, c);
        CompletableFuture<?> write = a.write("unreplicated");
        dropAll();
        assertThat(write).isNotDone();

        CompletableFuture<List<String>> read = a.read();
        dropAll();
        assertThat(a.raft.isLeader()).isTrue();
        assertThat(b.stored()).isEqualTo(c.stored()).containsExactly("old");
        require("Without a majority, a leader answers nothing.", () -> {
            assertThat(write).isNotDone();
            assertThat(read).isNotDone();
        });

        assertRecovers("old", "unreplicated");
        assertThat(write).isCompleted();
        assertThat(read).isCompleted();
    }

    @Finding
    void aReadOnANewLeaderSeesEveryAcknowledgedWrite(Variant variant) throws Exception {
        start(variant, 3);
        lead(c);
        CompletableFuture<?> write = c.write("acknowledged");
        roundTrip(c, a);
        assertThat(write).isCompleted();

        elect(a, b);
        assertThat(a.applied()).isEmpty();
        CompletableFuture<List<String>> read = a.readAlongWithWrite("next");
        settle(a, b);
        assertThat(read).isCompleted();
        require(
                "A read sees the writes that earlier leaders acknowledged.",
                () -> assertThat(read.join()).contains("acknowledged"));

        assertRecovers("acknowledged", "next");
    }

    @Finding
    void aResponseFromBeforeAReadDoesNotConfirmTheRead(Variant variant) throws Exception {
        start(variant, 3);
        a.submit("old");
        deliver(a, b);
        List<Envelope> delayed = take(b, a);
        assertThat(delayed).isNotEmpty();
        elect(b, c);
        commit("new", b, c);

        assertThat(a.raft.isLeader()).isTrue();
        CompletableFuture<List<String>> read = a.readAlongWithWrite("lost");
        deliver(delayed);
        assertThat(a.applied()).containsExactly("old");
        require("A deposed leader answers no read.", () -> assertThat(read).isNotDone());

        assertRecovers("old", "new");
        assertThat(read).isCompletedExceptionally();
    }

    @Finding
    void twoResponsesOfOneFollowerConfirmAReadOnlyOnce(Variant variant) throws Exception {
        start(variant, 5);
        elect(c, d, e);
        commit("new", c, d, e);

        CompletableFuture<List<String>> read = a.readAlongWithWrite("lost");
        deliver(a, b);
        List<Envelope> response = take(b, a);
        assertThat(response).isNotEmpty();
        deliver(response);
        assertThat(read).isNotDone();
        deliver(response);
        assertThat(a.raft.isLeader()).isTrue();
        require("Two of five members confirm no read.", () -> assertThat(read).isNotDone());

        assertRecovers("new");
    }
}
