package io.elastickv.jgroupsraft.internal.protocol;

import static io.elastickv.jgroupsraft.internal.protocol.Finding.Rule.require;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jgroups.protocols.raft.RAFT;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** The findings about how the protocol deals with disk faults. */
final class DiskFindingsTest extends Scenario {

    @Finding
    @EnabledOnOs(OS.LINUX)
    void aFollowerWithAFullDiskAcknowledgesNothing(Variant variant) throws Exception {
        start(variant, 3);
        b.disk().fill();
        CompletableFuture<?> write = a.write("x");
        roundTrip(a, b);
        b.disk().repair();
        assertThat(b.log().lastAppended()).isLessThan(a.indexOf("x"));
        require(
                "A write that only the leader stores is not acknowledged.",
                () -> assertThat(write).isNotDone());

        assertThat(b.hasFailed()).isTrue();
        restart(b);
        assertRecovers("x");
    }

    @Finding
    @EnabledOnOs(OS.LINUX)
    void aLeaderWhoseAppendFailedDoesNotReuseTheIndex(Variant variant) throws Exception {
        start(variant, 3);
        a.disk().fill();
        a.submit("x");
        a.disk().repair();
        deliver(a, b);
        assertThat(b.stored()).containsExactly("x");
        dropAll();

        CompletableFuture<?> next = a.write("y");
        deliver(a, c);
        assertThat(c.raft.currentTerm()).isEqualTo(b.raft.currentTerm());
        require(
                "One index and term identify one command.",
                () -> assertThat(c.log().get(b.indexOf("x"))).isNull());

        assertThat(a.hasFailed()).isTrue();
        assertThat(next).isCompletedExceptionally();
        elect(b, c);
        restart(a);
        assertRecovers("x");
    }

    @Finding
    void withDefaultSettingsAnAcknowledgedWriteSurvivesAPowerFailure(Variant variant) throws Exception {
        start(variant, 3);
        commit("acknowledged", a, b, c);
        for (SteppedNode node : List.of(a, b, c)) {
            node.cutPower();
        }
        for (SteppedNode node : List.of(a, b, c)) {
            restart(node);
        }
        require(
                "An acknowledged write is synced.",
                () -> assertThat(List.of(a, b, c))
                        .allSatisfy(node -> assertThat(node.stored()).containsExactly("acknowledged")));

        assertRecovers("acknowledged");
    }

    @Finding
    void thereIsNoDefaultDirectory(Variant variant) throws Exception {
        start(variant, 1);
        RAFT raft = variant == Variant.STOCK ? new RAFT() : new SafeRaft();
        // The default of log_dir is the temporary directory. An absolute prefix keeps this test's files out of it.
        Path unwanted = directory.resolve("default.log");
        raft.raftId("A").members(List.of("A")).logPrefix(unwanted.toString());
        raft.setAddress(a.address);
        raft.setDownProtocol(a.election);
        raft.init();
        Throwable refusal = catchThrowable(raft::start);
        raft.stop();
        require(
                "The protocol does not choose a place for the log by itself.",
                () -> assertThat(unwanted).doesNotExist());

        assertThat(refusal).isInstanceOf(IllegalStateException.class).hasMessageContaining("log");
    }

    @Finding
    void aFollowerThatLostTheEndOfItsLogCatchesUp(Variant variant) throws Exception {
        start(variant, 3);
        for (String command : List.of("first", "second", "third")) {
            commit(command, a, b, c);
        }
        assertThat(b.log().commitIndex()).isEqualTo(b.indexOf("third"));
        b.stop();
        b.disk().damage("second", (content, offset) -> Arrays.copyOf(content, offset - StockDisk.HEADER_BYTES));
        restart(b);
        assertThat(b.stored()).doesNotContain("second");

        commit("fourth", a, b, c);
        require(
                "A follower receives the entries that it lacks.",
                () -> assertThat(b.applied()).containsExactly("first", "second", "third", "fourth"));

        assertRecovers("first", "second", "third", "fourth");
    }
}
