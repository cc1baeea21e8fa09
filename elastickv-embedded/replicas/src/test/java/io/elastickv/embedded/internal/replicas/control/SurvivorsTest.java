package io.elastickv.embedded.internal.replicas.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.replicas.control.Survivors.Replica;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

class SurvivorsTest {

    private static Replica replica(long lastTerm, long lastIndex) {
        return new Replica(
                3, lastTerm, lastIndex, 1_768_000_000_488L, true, false, Configuration.of(List.of("a@1", "b@2")));
    }

    @Test
    void theLaterTermIsMoreCompleteThanTheLongerLog() {
        assertThat(replica(1, 1).isMoreCompleteThan(null)).isTrue();
        assertThat(replica(2, 5).isMoreCompleteThan(replica(1, 9))).isTrue();
        assertThat(replica(2, 5).isMoreCompleteThan(replica(2, 4))).isTrue();
        assertThat(replica(2, 5).isMoreCompleteThan(replica(2, 5))).isFalse();
        assertThat(replica(1, 9).isMoreCompleteThan(replica(2, 5))).isFalse();
    }

    @Test
    void whatIsWrittenIsReadAndWhatIsCutShortIsRefused() {
        Survivors.Report left = new Survivors.Report(List.of(replica(1, 2), replica(3, 4)), null);
        byte[] bytes = Survivors.encode(left);
        assertThat(Survivors.decode(bytes)).isEqualTo(left);
        for (int length = 0; length < bytes.length; length++) {
            byte[] cut = Arrays.copyOf(bytes, length);
            assertThatIllegalArgumentException().isThrownBy(() -> Survivors.decode(cut));
        }
        assertThat(Survivors.ContinueAlone.decode(java.nio.ByteBuffer.wrap(new Survivors.ContinueAlone(5, 7).encode())))
                .isEqualTo(new Survivors.ContinueAlone(5, 7));
    }

    @Test
    void theReachFollowsTheBytesThatEarlierReleasesRead() {
        List<Replica> replicas = List.of(replica(1, 2));
        Survivors.Report report = new Survivors.Report(replicas, new Reach(true, List.of("a"), List.of("b")));
        assertThat(Survivors.encode(report)).startsWith(Survivors.encode(new Survivors.Report(replicas, null)));
        assertThat(Survivors.decode(Survivors.encode(report))).isEqualTo(report);
    }
}
