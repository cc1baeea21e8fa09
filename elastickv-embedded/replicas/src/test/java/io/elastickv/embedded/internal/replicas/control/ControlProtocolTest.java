package io.elastickv.embedded.internal.replicas.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.raft.core.model.PeerProgress;
import org.junit.jupiter.api.Test;

class ControlProtocolTest {

    private static PeerProgress acknowledged(long matchIndex, boolean remembers) {
        return new PeerProgress(
                "n2#aaaaaaaa",
                true,
                remembers,
                true,
                PeerProgress.State.REPLICATE,
                matchIndex,
                matchIndex + 1,
                0,
                0,
                true,
                0,
                0);
    }

    /**
     * A replica that has lost its directory must be reported as having no entries, although the leader remembers the
     * entries that the replica acknowledged earlier. Otherwise, the replica would seem up to date, and an operator
     * would stop the next node too early.
     */
    @Test
    void aReplicaWhoseDirectoryIsLostHasNothing() {
        assertThat(ControlProtocol.kept(acknowledged(70, true), false, 70)).isEqualTo(70);
        assertThat(ControlProtocol.kept(acknowledged(70, true), true, 70)).isZero();
    }

    @Test
    void aReplicaThatLostItsMemoryLags() {
        assertThat(ControlProtocol.kept(acknowledged(70, false), false, 70)).isEqualTo(69);
        assertThat(ControlProtocol.kept(acknowledged(12, false), false, 70)).isEqualTo(12);
    }
}
