package io.elastickv.embedded.internal.placement.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.placement.catalog.CatalogNode;
import io.elastickv.embedded.internal.placement.catalog.CatalogOperation;
import io.elastickv.embedded.internal.placement.catalog.PastOperation;
import io.elastickv.embedded.internal.placement.catalog.Phase;
import io.elastickv.embedded.internal.placement.driver.FakeWorld.Fate;
import io.elastickv.embedded.internal.placement.plan.model.AutomationSwitches;
import io.elastickv.embedded.internal.placement.plan.model.NodeState;
import io.elastickv.embedded.internal.placement.plan.model.Operation;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the failover of the placement driver, which runs operations such as splits and merges and records their steps
 * in the catalog. For every kind of operation, the test kills the driver before and after every action and every
 * catalog write. A new driver then continues from the catalog. In the end:
 *
 * <ul>
 *   <li>the operation must be completed or rolled back;
 *   <li>each slot must have exactly one owner;
 *   <li>nothing may be left over;
 *   <li>the catalog must match the simulated cluster.
 * </ul>
 */
@Tag("slow")
class DriverFailoverTest {

    private static final Bytes KEY = Bytes.utf8("k");

    /** An operation and its preparation. */
    private record Scenario(Consumer<DriverRig> before, Consumer<DriverRig> begin) {}

    private static Scenario of(Operation operation) {
        return new Scenario(rig -> {}, rig -> DriverScenario.begin(rig, operation));
    }

    private static Scenario of(PlacementRequest request) {
        return new Scenario(rig -> {}, rig -> rig.request(request));
    }

    private static Map<String, Scenario> scenarios() {
        Map<String, Scenario> all = new LinkedHashMap<>();
        all.put("add", of(new PlacementRequest.Add(0, "n5")));
        all.put("remove a follower", of(new PlacementRequest.Remove(0, "n2")));
        all.put("remove the leader", of(new PlacementRequest.Remove(0, "n1")));
        all.put("move a follower", of(new PlacementRequest.Move(0, "n2", "n5")));
        all.put("move the leader", of(new PlacementRequest.Move(0, "n1", "n5")));
        all.put(
                "replace",
                new Scenario(
                        rig -> rig.world.kill("n2"),
                        rig -> DriverScenario.begin(rig, new Operation.ReplaceDeadReplica(0, 1, "n2", "n5"))));
        all.put("move to a node that fails", new Scenario(rig -> {}, rig -> {
            rig.request(new PlacementRequest.Move(0, "n2", "n5"));
            rig.world.kill("n5");
        }));
        all.put("transfer", of(new PlacementRequest.Transfer(0, "n3")));
        all.put("split", of(new PlacementRequest.Split(1, 5000)));
        all.put("take out a window", of(new Operation.SplitShard(1, 1, List.of(new SlotRange(4500, 5000)), "n3")));
        all.put("take out the beginning", of(new Operation.SplitShard(1, 1, List.of(new SlotRange(4096, 4096)), "n3")));
        all.put("split and hand to a node that fails", new Scenario(rig -> {}, rig -> {
            DriverScenario.begin(rig, new Operation.SplitShard(1, 1, List.of(new SlotRange(5000, 8191)), "n3"));
            rig.world.kill("n3");
        }));
        all.put("merge", of(new PlacementRequest.Merge(1)));
        all.put(
                "merge while a node is away",
                new Scenario(rig -> rig.world.kill("n4"), rig -> rig.request(new PlacementRequest.Merge(1))));
        all.put("relieve", of(new Operation.RelieveKey(1, 1, 5000, KEY)));
        all.put(
                "end a relief",
                new Scenario(
                        rig -> {
                            DriverScenario.begin(rig, new Operation.RelieveKey(1, 1, 5000, KEY));
                            rig.rounds(4);
                        },
                        rig -> DriverScenario.begin(rig, new Operation.EndRelief(1, 1, 5000, KEY))));
        all.put(
                "release",
                new Scenario(
                        rig -> {
                            rig.request(new PlacementRequest.SetAutomation(AutomationSwitches.ALL));
                            rig.world.addNode("n7");
                            rig.request(
                                    new PlacementRequest.Join("n7", "h", 1, "d7", "", ClusterVersion.CURRENT, false));
                            rig.request(new PlacementRequest.SetAutomation(AutomationSwitches.OFF));
                            rig.rounds(3);
                            CatalogNode node = rig.state().nodes().get("n7");
                            rig.store.state = rig.state()
                                    .apply(rig.state()
                                            .edit()
                                            .put(node.with(NodeState.Lifecycle.DRAINING, 1))
                                            .toDelta(1));
                        },
                        rig -> DriverScenario.begin(rig, new Operation.ReleaseNode("n7"))));
        return all;
    }

    private static DriverRig rig(Scenario scenario) {
        DriverRig rig = DriverRig.of(6, 4);
        rig.round();
        rig.request(new PlacementRequest.SetAutomation(AutomationSwitches.OFF));
        rig.rounds(2);
        scenario.before.accept(rig);
        rig.rounds(2);
        return rig;
    }

    private static void finish(DriverRig rig) {
        rig.settle(800, 4);
        rig.killAt(-1);
        rig.world.fates = () -> Fate.DONE;
        rig.store.fates = rig.world.fates;
        for (String node : List.copyOf(rig.world.up.keySet())) {
            if (!rig.world.isUp(node)) {
                rig.world.revive(node);
            }
        }
        rig.settleAndCheck();
    }

    @Test
    void theDriverIsKilledAroundEverythingThatItDoes() {
        Set<Phase> reached = EnumSet.noneOf(Phase.class);
        Map<String, Set<PastOperation.Outcome>> outcomes = new LinkedHashMap<>();
        int runs = 0;
        for (Map.Entry<String, Scenario> entry : scenarios().entrySet()) {
            int points = Integer.MAX_VALUE;
            for (int kill = -1; kill < points; kill++) {
                DriverRig rig = rig(entry.getValue());
                rig.killAt(kill);
                entry.getValue().begin.accept(rig);
                if (kill < 0) {
                    rig.rounds(300);
                    points = Math.min(rig.points(), 120);
                }
                reached.addAll(rig.store.phases);
                describing(entry.getKey() + ", killed at " + kill, rig, () -> finish(rig));
                Set<PastOperation.Outcome> seen =
                        outcomes.computeIfAbsent(entry.getKey(), unused -> EnumSet.noneOf(PastOperation.Outcome.class));
                rig.state().past().stream()
                        .filter(past -> past.by().equals("TEST") || past.by().equals(CatalogOperation.OPERATOR))
                        .forEach(past -> seen.add(past.outcome()));
                runs++;
            }
        }
        assertThat(runs).isGreaterThan(150);
        assertThat(reached).containsExactlyInAnyOrder(Phase.values());
        outcomes.forEach((name, seen) -> assertThat(seen)
                .as(name)
                .isSubsetOf(PastOperation.Outcome.DONE, PastOperation.Outcome.UNDONE)
                .contains(
                        name.equals("move to a node that fails")
                                ? PastOperation.Outcome.UNDONE
                                : PastOperation.Outcome.DONE));
    }

    /**
     * Injects one fault into each request and each catalog write in turn. There are three faults: the message is lost,
     * the message is executed but the reply is lost, or the message is executed late.
     */
    @Test
    void anyAnswerIsLost() {
        Map<Fate, Integer> runs = new EnumMap<>(Fate.class);
        for (Map.Entry<String, Scenario> entry : scenarios().entrySet()) {
            for (Fate fate : List.of(Fate.LOST, Fate.SILENT, Fate.LATE)) {
                int asked = Integer.MAX_VALUE;
                for (int at = 0; at < asked && at < 40; at++) {
                    DriverRig rig = rig(entry.getValue());
                    int[] count = {0};
                    int unlucky = at;
                    rig.world.fates = () -> count[0]++ == unlucky ? fate : Fate.DONE;
                    rig.store.fates = rig.world.fates;
                    entry.getValue().begin.accept(rig);
                    describing(entry.getKey() + ", " + fate + " at " + at, rig, () -> finish(rig));
                    asked = count[0];
                    runs.merge(fate, 1, Integer::sum);
                }
            }
        }
        assertThat(runs.values()).allMatch(count -> count > 50);
    }

    private static void describing(String what, DriverRig rig, Runnable check) {
        try {
            check.run();
        } catch (AssertionError e) {
            throw new AssertionError(
                    what + "\npast: " + rig.state().past() + "\n" + DriverRig.lastOf(rig.world.log), e);
        }
    }
}
