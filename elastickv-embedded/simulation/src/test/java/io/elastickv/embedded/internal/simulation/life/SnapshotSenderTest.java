package io.elastickv.embedded.internal.simulation.life;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;
import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.MeetingPlaceWait;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("simulation")
class SnapshotSenderTest {
    @BeforeAll
    static void prepare() {
        InstanceLogs.install();
    }

    @Test
    void aFollowerSendsTheSnapshotOfASaturatedLeader() {
        Scripts.script(life -> {
            life.settings = builder -> builder.checkpoints(1 << 10, 64 << 20);
            TimedFleet fleet = new TimedFleet(life, 3, 1, false, MeetingPlaceWait.WHEN_ALONE);
            Instance leader = fleet.leaderOf(0);
            leader.throttle(MILLI);
            life.pass(10 * SECOND);
            life.eventually(() -> assertThat(TimedFleet.replicasOn(leader))
                    .anyMatch(
                            host -> host.groupId() == 0 && host.group().status().firstIndex() > 1));
            List<Instance> followers =
                    life.instances.stream().filter(one -> !one.equals(leader)).toList();

            String added = life.startSettled(1).get(0).toString();

            life.eventually(() -> assertThat(followers)
                    .flatMap(TimedFleet::replicasOn)
                    .anyMatch(host -> host.groupId() == 0
                            && !host.isLeader()
                            && host.checkpoints().readers().progressOf(added, 0).contains("loading")));
        });
    }
}
