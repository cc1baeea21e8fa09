package io.elastickv.jgroupsraft.internal.protocol;

import static io.elastickv.jgroupsraft.internal.protocol.Finding.Rule.require;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.jgroups.protocols.raft.InstallSnapshotRequest;

/** The findings about snapshots. */
final class SnapshotFindingsTest extends Scenario {

    @Finding
    void aWriteAfterAnInstalledSnapshotSurvivesARestart(Variant variant) throws Exception {
        deliver(startAndOfferASnapshotToB(variant));
        b.raft.logUseFsync(true);
        assertThat(b.applied()).containsExactly("one", "two", "three");
        commit("acknowledged", a, b);

        a.stop();
        restart(b);
        assertThat(c.stored()).doesNotContain("acknowledged");
        require(
                "A restart keeps an acknowledged write.",
                () -> assertThat(b.stored()).contains("acknowledged"));

        assertRecovers("one", "two", "three", "acknowledged");
    }

    @Finding
    void aDuplicateSnapshotKeepsAcknowledgedEntries(Variant variant) throws Exception {
        List<Envelope> snapshot = startAndOfferASnapshotToB(variant);
        deliver(snapshot);
        commit("acknowledged", a, b);
        assertThat(b.applied()).endsWith("acknowledged");

        deliver(snapshot);
        assertThat(c.stored()).doesNotContain("acknowledged");
        require("A snapshot does not roll a follower back.", () -> {
            assertThat(b.applied()).containsExactly("one", "two", "three", "acknowledged");
            assertThat(b.stored()).contains("acknowledged");
        });

        a.stop();
        assertRecovers("one", "two", "three", "acknowledged");
    }

    @Finding
    void aCrashBetweenSnapshotAndTruncationAppliesNoEntryTwice(Variant variant) throws Exception {
        start(variant, 3);
        commit("one", a, b, c);
        commit("two", a, b, c);
        b.crashWhileCompacting();

        restart(b);
        assertThat(b.stored()).containsExactly("one", "two");
        require("Each entry is applied once.", () -> assertThat(b.applied()).containsExactly("one", "two"));

        assertRecovers("one", "two");
    }

    @Finding
    void aFailedInstallationKeepsTheStateAndTheLogConsistent(Variant variant) throws Exception {
        List<Envelope> snapshot = startAndOfferASnapshotToB(variant);
        b.failsToInstall = true;
        deliver(snapshot);
        b.failsToInstall = false;
        assertThat(b.raft.commitIndex()).isEqualTo(b.indexOf("one"));
        require(
                "The state matches the commit index.",
                () -> assertThat(b.applied()).containsExactly("one"));

        assertRecovers("one", "two", "three");
    }

    /** Lets B miss two entries, which the leader then compacts. Returns the leader's snapshot message to B. */
    private List<Envelope> startAndOfferASnapshotToB(Variant variant) throws Exception {
        start(variant, 3);
        commit("one", a, b, c);
        commit("two", a, c);
        commit("three", a, c);
        a.compact();
        for (int i = 0; i < 5; i++) {
            a.resend();
            List<Envelope> sent = take(a, b);
            if (sent.stream().anyMatch(envelope -> envelope.has(InstallSnapshotRequest.class))) {
                return sent;
            }
            deliver(sent);
            deliver(b, a);
        }
        throw new IllegalStateException("The leader did not send a snapshot.");
    }
}
