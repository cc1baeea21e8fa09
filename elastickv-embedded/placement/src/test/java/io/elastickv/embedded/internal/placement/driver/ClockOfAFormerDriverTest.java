package io.elastickv.embedded.internal.placement.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.NodeProvisioner;
import io.elastickv.api.ScalingPolicy;
import io.elastickv.embedded.internal.placement.catalog.CatalogException;
import io.elastickv.embedded.internal.placement.catalog.CatalogOperation;
import io.elastickv.embedded.internal.placement.catalog.Phase;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests a catalog (the stored cluster layout) with wrong timestamps. The timestamps were written by an earlier
 * placement driver, the component that manages shards, on a node whose clock was wrong.
 */
class ClockOfAFormerDriverTest {

    private static final long HOUR = 3_600_000;
    private static final int ROUNDS_A_MINUTE = (int) (60_000 / DriverRig.TICK_MILLIS);

    private static boolean takesBack(DriverRig rig) {
        return rig.state().running().values().stream()
                .anyMatch(operation -> operation.at().phase() == Phase.TAKE_BACK);
    }

    @ParameterizedTest
    @ValueSource(longs = {-10 * HOUR, -60_000, 0, 60_000, 10 * HOUR})
    void aDeadReplicaIsReplacedWhateverItsClockSaid(long errorMillis) {
        DriverRig rig = DriverRig.of(5, 4);
        rig.succeed(errorMillis);
        rig.round();
        rig.request(new PlacementRequest.Move(0, "n1", "n4"));
        rig.round();
        rig.world.kill("n4");
        for (int i = 0; i < ROUNDS_A_MINUTE && !takesBack(rig); i++) {
            rig.round();
        }
        assertThat(takesBack(rig)).isTrue();

        rig.succeed(0);
        rig.world.revive("n4");
        rig.world.kill("n3");
        rig.rounds(6 * ROUNDS_A_MINUTE);

        assertThat(rig.world.groups.get(0).replicas.keySet())
                .as("it is replaced after five minutes: %s", rig.state().running())
                .hasSize(3)
                .doesNotContain("n3");
    }

    @ParameterizedTest
    @ValueSource(longs = {-10 * HOUR, 0, 10 * HOUR})
    void theApplicationIsToldOfAReleaseOnceWhateverItsClockSaid(long errorMillis) throws Exception {
        DriverRig rig = DriverRig.of(4, 4);
        rig.succeed(errorMillis);
        rig.round();
        rig.request(new PlacementRequest.Drain("n4"));
        rig.settle(4 * ROUNDS_A_MINUTE, 8);
        assertThat(rig.state().nodes()).doesNotContainKey("n4");

        // The placement driver crashed before it notified the application.
        rig.succeed(0);
        rig.round();
        assertThat(told(rig)).containsExactly("n4");
        // The new placement driver repeats only recent notifications. After eleven minutes, the removal of n4 is too
        // old to be reported again.
        rig.rounds(11 * ROUNDS_A_MINUTE);
        assertThat(told(rig)).isEmpty();
    }

    private static List<String> told(DriverRig rig) throws CatalogException {
        List<String> released = new ArrayList<>();
        NodeProvisioner provisioner = new NodeProvisioner() {
            @Override
            public void addNodes(int count, String reason) {
                throw new AssertionError(reason);
            }

            @Override
            public void nodeReleased(String node) {
                released.add(node);
            }
        };
        new ScalingRunner(ScalingPolicy.of(1_000, 1, 8), provisioner, Runnable::run, 300_000)
                .evaluate(
                        rig.state(),
                        rig::hasJustEnded,
                        rig.world.nodes(),
                        Map.of(),
                        node -> {
                            throw new AssertionError(node);
                        },
                        rig.clock(rig.driver));
        return released;
    }

    @Test
    void aHalfDoneOperationIsNotGivenUpForWhatAnotherClockSays() {
        DriverRig rig = DriverRig.of(5, 4);
        rig.succeed(-10 * HOUR);
        rig.round();
        rig.request(new PlacementRequest.Merge(1));
        CatalogOperation merge = rig.state().running().values().iterator().next();
        DriverPeriod period = new DriverPeriod(rig.state(), rig.world.now);
        assertThat(period.seenSince(merge)).isEqualTo(rig.world.now);
        assertThat(period.read(merge.at().sinceMillis())).isEqualTo(rig.world.now);
    }
}
