package io.elastickv.embedded.internal.simulation.life;

import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.MeetingPlaceWait;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.LogLimits;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Scripts in which the founder has room for less than half of the data. */
interface SpreadRestoreScripts {
    @Test
    default void aSpreadRestoreSurvivesStopsAndCrashes() {
        Scripts.script(life -> restoreOnSmallFounders(life, MeetingPlaceWait.ALWAYS));
    }

    @Test
    default void aSpreadRestoreFollowsAnAcceptedLoss() {
        Scripts.script(life -> restoreOnSmallFounders(life, MeetingPlaceWait.NEVER));
    }

    private static void restoreOnSmallFounders(Life life, MeetingPlaceWait wait) {
        life.waits = List.of(wait);
        life.acceptsLoss = wait == MeetingPlaceWait.NEVER;
        life.shards = 12;
        life.hasTraffic = true;
        life.logLimits = new LogLimits(8, 2_000, 20_000, 200, 20_000);
        List<Bytes> keys =
                IntStream.range(0, 150).mapToObj(i -> Bytes.utf8("large" + i)).toList();
        Instance first = life.startSettled(1).get(0);
        // The simulated memory counts only replicas, so the founder must see the size in the base.
        life.eventually(() -> {
            first.tell(node ->
                    keys.forEach(key -> first.join(node.asyncStore().put(key, Bytes.copyOf(new byte[4_000])))));
            assertThat(life.log.read().points()).anyMatch(point -> point.base().bytes() > 600_000);
        });
        life.traffic.reshapes = true;
        life.pass(life.between(SECOND, 5 * SECOND));
        life.traffic.reshapes = false;
        life.allowLostMachines();
        first.end();

        life.capacityBytes = 280_000;
        Instance small = life.startSome(1).get(0);
        small.awaitProblem("start more instances");
        for (int i = 0; i < 3; i++) {
            if (life.chance(2)) {
                small = life.restart(small, life.chance(2));
            } else {
                life.stopAndWait(List.of(small));
                small = life.startSome(1).get(0);
            }
            life.pass(life.between(1, life.pick(List.of(SECOND, 3 * SECOND, 10 * SECOND))));
            small = life.instances.get(0);
        }
        small.awaitProblem("start more instances");

        life.capacityBytes = 0;
        Instance large = life.startSome(1).get(0);
        life.awaitReady(List.of(large));
        life.stopAndWait(List.of(small));
        life.settle();
        large.tell(node -> assertThat(keys)
                .allMatch(key -> large.join(node.asyncStore().get(key)).isPresent()));
        life.traffic.audit(large);
    }
}
