package io.elastickv.embedded.internal.replicas.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.placement.plan.model.DataSize;
import io.elastickv.embedded.internal.placement.plan.model.MemoryRoom;
import io.elastickv.embedded.internal.placement.plan.model.MemoryRoom.Pool;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

class MemoryReservationsTest {

    private static final DataSize REPLICA = new DataSize(0, 400, 0);

    private long freeBytes = 1_000;
    private long nanos;
    private final MemoryReservations reservations = new MemoryReservations(
            "n1",
            Map.of(),
            () -> new MemoryRoom(false, new Pool(freeBytes, 3_200), Pool.UNLIMITED),
            (node, method, payload, timeoutNanos, callback) -> {},
            () -> nanos);

    @Test
    void transfersInProgressCountOnceEach() {
        assertThat(reservations.reserve(1, false, REPLICA)).isNull();
        assertThat(reservations.reserve(1, false, REPLICA)).isNull();
        assertThat(reservations.reserve(2, false, REPLICA)).isNull();
        assertThat(reservations.reserve(3, false, REPLICA)).contains("node n1 needs 500 B of heap and has 0 B free");
        assertThat(reservations.report().reserved()).containsExactlyInAnyOrder(1, 2);
    }

    @Test
    void aReservationEndsIfItsReplicaIsNeverCreated() {
        reservations.reserve(1, false, REPLICA);
        assertThat(reservations.report().room().heap().freeBytes()).isEqualTo(500);
        nanos += Duration.ofMinutes(1).toNanos();
        assertThat(reservations.report().room().heap().freeBytes()).isEqualTo(1_000);
    }

    @Test
    void aNodeThatWasFullGetsItsLostReplicaBack() {
        freeBytes = 400;
        assertThat(reservations.reserve(1, false, REPLICA)).isNotNull();
        assertThat(reservations.reserve(1, true, REPLICA)).isNull();
        assertThat(reservations.reserve(2, true, REPLICA)).isNotNull();
    }
}
