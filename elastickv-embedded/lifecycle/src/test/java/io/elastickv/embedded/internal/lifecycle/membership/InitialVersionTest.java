package io.elastickv.embedded.internal.lifecycle.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.common.ClusterVersion;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests when a new node stops waiting for the cluster version. */
final class InitialVersionTest {
    private int active = ClusterVersion.FIRST;
    private boolean allUp = true;
    private List<Integer> supported = List.of(ClusterVersion.CURRENT, ClusterVersion.SECOND);
    private long nanos;
    private final InitialVersion version = new InitialVersion(() -> active, () -> allUp, () -> supported, () -> nanos);

    @Test
    void theWaitEndsWhenTheVersionArrives() {
        assertThat(version.isPending()).isTrue();
        active = ClusterVersion.SECOND;
        assertThat(version.isPending()).isFalse();
    }

    @Test
    void anAbsentFounderDoesNotDelayTheOthers() {
        allUp = false;
        assertThat(version.isPending()).isFalse();
    }

    @Test
    void aFounderOfTheFirstVersionDoesNotDelayTheOthers() {
        supported = List.of(ClusterVersion.CURRENT, ClusterVersion.FIRST);
        assertThat(version.isPending()).isFalse();
    }

    @Test
    void theWaitIsLimited() {
        nanos += InitialVersion.MAX_WAIT_NANOS;
        assertThat(version.isPending()).isFalse();
    }
}
