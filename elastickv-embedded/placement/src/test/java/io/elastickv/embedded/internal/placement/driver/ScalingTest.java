package io.elastickv.embedded.internal.placement.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.elastickv.api.NodeProvisioner;
import io.elastickv.api.ScalingPolicy;
import io.elastickv.embedded.internal.placement.driver.Scaling.Memory;
import io.elastickv.embedded.internal.placement.plan.model.AutomationSwitches;
import io.elastickv.embedded.internal.placement.plan.model.NodeState.Lifecycle;
import io.elastickv.embedded.internal.placement.plan.model.Operation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class ScalingTest {

    /** This policy targets 600 operations per second per node. */
    private static final ScalingPolicy POLICY = ScalingPolicy.of(1000, 3, 8);

    private Memory memory = Memory.NONE;
    private long now = 1_000_000;

    private static List<Scaling.Node> nodes(int count, double opsEach) {
        List<Scaling.Node> nodes = new ArrayList<>();
        for (int i = 1; i <= count; i++) {
            nodes.add(new Scaling.Node("n" + i, "", Lifecycle.ACTIVE, true, i, opsEach));
        }
        return nodes;
    }

    private Scaling.Decision decide(List<Scaling.Node> nodes) {
        Scaling.Decision decision = Scaling.evaluate(POLICY, nodes, 3, true, memory, now);
        memory = decision.memory();
        return decision;
    }

    private Scaling.Decision after(int seconds, List<Scaling.Node> nodes) {
        now += seconds * 1000L;
        return decide(nodes);
    }

    @Test
    void tooMuchForLongAsksForAsManyNodesAsAreEnough() {
        assertThat(decide(nodes(3, 1000)).add()).isZero();
        assertThat(after(29, nodes(3, 1000)).add()).isZero();
        Scaling.Decision decision = after(1, nodes(3, 1000));
        assertThat(decision.add()).as("3000 operations/s are 600 on 5 nodes").isEqualTo(2);
        assertThat(decision.reason())
                .isEqualTo("a load of 3000 operations/s on 3 nodes has used 100 % of their capacity (the"
                        + " target is 60 %) for 30 s");
        assertThat(after(60, nodes(3, 1000)).reason()).contains("changed recently");
        assertThat(after(60, nodes(3, 1000)).add()).as("they did not come").isEqualTo(0);
        assertThat(after(31, nodes(3, 1000)).add()).isEqualTo(2);
    }

    @Test
    void aPeakIsNoReason() {
        for (int i = 0; i < 20; i++) {
            assertThat(after(20, nodes(3, 1000)).add()).isZero();
            assertThat(after(1, nodes(3, 500)).add()).isZero();
        }
    }

    @Test
    void aClusterOfTheMaximumSizeDoesNotWaitForALastingLoad() {
        decide(nodes(7, 1000));
        assertThat(memory.isWaiting(POLICY, now)).isTrue();

        decide(nodes(8, 1000));
        assertThat(memory.isWaiting(POLICY, now)).isFalse();
    }

    @Test
    void thereAreNeverMoreThanTheMost() {
        decide(nodes(7, 1000));
        assertThat(after(30, nodes(7, 1000)).add()).isEqualTo(1);
        memory = Memory.NONE;
        decide(nodes(8, 1000));
        assertThat(after(30, nodes(8, 1000)).add()).isZero();
        assertThat(after(1, nodes(8, 1000)).reason()).contains("no more than 8");
    }

    @Test
    void tooLittleForLongDrainsThoseThatCameLast() {
        decide(nodes(6, 200));
        assertThat(after(299, nodes(6, 200)).remove()).isEmpty();
        Scaling.Decision decision = after(1, nodes(6, 200));
        assertThat(decision.remove()).containsExactly("n6", "n5", "n4");
        assertThat(decision.reason()).contains("20 %").contains("3 nodes are enough");
    }

    @Test
    void whatRemainsIsNotAskedForAgain() {
        for (int count = 4; count <= 8; count++) {
            for (int ops = 10; ops < 600; ops += 7) {
                memory = Memory.NONE;
                decide(nodes(count, ops));
                int left = count - after(300, nodes(count, ops)).remove().size();
                memory = Memory.NONE;
                double each = (double) ops * count / left;
                decide(nodes(left, each));
                assertThat(after(30, nodes(left, each)).add()).isZero();
                assertThat(left).isGreaterThanOrEqualTo(3);
                assertThat(left == count || each <= 600 * ScalingPolicy.SLACK + 1e-6)
                        .isTrue();
            }
        }
    }

    @Test
    void nothingIsDecidedWhileNodesComeGoOrAreMissed() {
        decide(nodes(3, 1000));
        List<Scaling.Node> joining = nodes(3, 1000);
        joining.add(new Scaling.Node("n4", "", Lifecycle.JOINING, false, now, 0));
        assertThat(after(60, joining).reason()).isEqualTo("node n4 is joining");
        List<Scaling.Node> draining = nodes(5, 100);
        draining.set(4, new Scaling.Node("n5", "", Lifecycle.DRAINING, true, 5, 0));
        assertThat(after(600, draining).remove()).isEmpty();
        assertThat(after(60, nodes(4, 100)).reason()).as("it has just gone").contains("changed recently");
        memory = Memory.NONE;
        List<Scaling.Node> missed = nodes(4, 1000);
        missed.set(0, new Scaling.Node("n1", "", Lifecycle.ACTIVE, false, 1, 0));
        decide(missed);
        assertThat(after(600, missed).reason()).isEqualTo("node n1 does not answer");
    }

    @Test
    void fewerThanTheLeastAreReplacedAtOnce() {
        assertThat(decide(nodes(2, 1)).add()).isEqualTo(1);
        assertThat(after(1, nodes(2, 1)).add()).as("not again at once").isZero();
        assertThat(after(120, nodes(2, 1)).add()).isEqualTo(1);
    }

    /**
     * A drain needs a node that can take the replicas. Here, only two of the required three nodes are active, so the
     * cluster must request a new node while the drain is running.
     */
    @Test
    void aDrainThatLacksANodeGetsOne() {
        List<Scaling.Node> nodes = nodes(3, 100);
        nodes.set(2, new Scaling.Node("n3", "", Lifecycle.DRAINING, true, 3, 0));
        assertThat(decide(nodes).add()).isEqualTo(1);
        assertThat(after(60, nodes).reason()).isEqualTo("node n3 is draining");
        assertThat(after(60, nodes).add()).as("it did not come").isEqualTo(1);
    }

    @Test
    void withoutTheLoadOnlyWhatIsMissingIsAskedFor() {
        for (int i = 0; i < 100; i++) {
            assertThat(Scaling.evaluate(POLICY, nodes(3, 1000), 3, false, memory, now += 10_000)
                            .add())
                    .isZero();
            assertThat(Scaling.evaluate(POLICY, nodes(6, 1), 3, false, memory, now += 10_000)
                            .remove())
                    .isEmpty();
        }
        assertThat(Scaling.evaluate(POLICY, nodes(2, 1), 3, false, memory, now).add())
                .isEqualTo(1);
    }

    @Test
    void theZonesStayEven() {
        List<Scaling.Node> nodes = new ArrayList<>();
        String[] zones = {"a", "b", "c", "a", "b", "a"};
        for (int i = 0; i < zones.length; i++) {
            nodes.add(new Scaling.Node("n" + (i + 1), zones[i], Lifecycle.ACTIVE, true, 0, 10 * i));
        }
        decide(nodes);
        assertThat(after(300, nodes).remove()).containsExactly("n1", "n2", "n4");
    }

    @Test
    void underAnyConstantLoadItComesToRest() {
        SplittableRandom random = new SplittableRandom(3);
        for (int i = 0; i < 200; i++) {
            memory = Memory.NONE;
            int count = 3 + random.nextInt(6);
            double load = random.nextDouble() * 6000;
            int changes = 0;
            for (int second = 0; second < 4000; second += 10) {
                Scaling.Decision decision = after(10, nodes(count, load / count));
                if (decision.add() > 0 || !decision.remove().isEmpty()) {
                    count += decision.add() - decision.remove().size();
                    changes++;
                }
            }
            assertThat(changes).as("load " + load).isLessThanOrEqualTo(1);
            assertThat(load / count <= 600 + 1e-6 || count == 8).isTrue();
        }
    }

    @Test
    void figuresThatCannotBeAreRefused() {
        assertThatIllegalArgumentException().isThrownBy(() -> ScalingPolicy.of(0, 3, 8));
        assertThatIllegalArgumentException().isThrownBy(() -> ScalingPolicy.of(1, 3, 2));
        assertThatIllegalArgumentException().isThrownBy(() -> POLICY.withTargetUtilisation(1.1));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> POLICY.withTimes(Duration.ofSeconds(-1), Duration.ZERO, Duration.ZERO))
                .withMessageContaining("addAfter");
    }

    /** The lost node is still a member, because no other node can take its replicas. */
    @Test
    void aNodeThatIsNotExpectedBackIsReplacedByAnotherOne() throws Exception {
        DriverRig rig = DriverRig.of(3, 4);
        rig.round();
        List<Integer> added = new ArrayList<>();
        NodeProvisioner provisioner = new NodeProvisioner() {
            @Override
            public void addNodes(int count, String reason) {
                added.add(count);
            }

            @Override
            public void nodeReleased(String node) {
                throw new AssertionError(node);
            }
        };
        ScalingRunner runner = new ScalingRunner(POLICY, provisioner, Runnable::run, 300_000);
        Map<String, Double> ops = Map.of("n1", 1.0, "n2", 1.0);
        rig.world.kill("n3");
        long killed = rig.world.now;
        while (added.isEmpty() && rig.world.now - killed < 600_000) {
            rig.round();
            runner.evaluate(rig.state(), rig::hasJustEnded, rig.world.nodes(), ops, node -> {}, rig.world.now);
        }
        assertThat(added).containsExactly(1);
        assertThat(rig.world.now - killed).isBetween(299_000L, 310_000L);
        assertThat(rig.state().nodes()).containsKey("n3");
    }

    @Test
    void theKillSwitchHoldsForNodesToo() throws Exception {
        DriverRig rig = DriverRig.of(2, 4);
        rig.round();
        List<Integer> added = new ArrayList<>();
        ScalingRunner runner = new ScalingRunner(POLICY, adding(added), Runnable::run, 300_000);
        rig.driver.request(new PlacementRequest.SetAutomation(AutomationSwitches.OFF), rig.world.now);
        runner.evaluate(rig.state(), rig::hasJustEnded, rig.world.nodes(), Map.of(), node -> {}, rig.world.now);
        assertThat(added).isEmpty();
        rig.driver.request(new PlacementRequest.SetAutomation(AutomationSwitches.REPAIRS), rig.world.now);
        runner.evaluate(rig.state(), rig::hasJustEnded, rig.world.nodes(), Map.of(), node -> {}, rig.world.now);
        assertThat(added).containsExactly(1);
        // The requested node is still starting. Switching automation off and on must not request a second node.
        for (AutomationSwitches automation : List.of(AutomationSwitches.OFF, AutomationSwitches.REPAIRS)) {
            rig.driver.request(new PlacementRequest.SetAutomation(automation), rig.world.now);
            runner.evaluate(
                    rig.state(), rig::hasJustEnded, rig.world.nodes(), Map.of(), node -> {}, rig.world.now + 1_000);
        }
        assertThat(added).containsExactly(1);
    }

    @Test
    void aFailureOfTheApplicationIsNotTheEnd() throws Exception {
        DriverRig rig = DriverRig.of(2, 4);
        rig.round();
        List<Integer> added = new ArrayList<>();
        AtomicInteger calls = new AtomicInteger();
        ScalingRunner runner = new ScalingRunner(
                POLICY,
                adding(added),
                task -> {
                    if (calls.incrementAndGet() == 1) {
                        throw new RejectedExecutionException("busy");
                    }
                    task.run();
                },
                300_000);
        for (int i = 0; i < 4; i++) {
            runner.evaluate(
                    rig.state(),
                    rig::hasJustEnded,
                    rig.world.nodes(),
                    Map.of(),
                    node -> {},
                    rig.world.now + i * 121_000L);
        }
        assertThat(added).containsExactly(1, 1, 1);
    }

    private static NodeProvisioner adding(List<Integer> added) {
        return new NodeProvisioner() {
            @Override
            public void addNodes(int count, String reason) {
                added.add(count);
                throw new OutOfMemoryError("unable to create native thread");
            }

            @Override
            public void nodeReleased(String node) {
                throw new AssertionError(node);
            }
        };
    }

    @Test
    void theApplicationStartsNodesAndIsToldWhichMayGo() throws Exception {
        DriverRig rig = DriverRig.of(5, 8);
        rig.round();
        List<String> told = new ArrayList<>();
        NodeProvisioner provisioner = new NodeProvisioner() {
            @Override
            public void addNodes(int count, String reason) {
                told.add("add " + count);
                throw new IllegalStateException("it is logged");
            }

            @Override
            public void nodeReleased(String node) {
                told.add("released " + node);
                if (told.size() == 1) {
                    throw new IllegalStateException("it is told again");
                }
            }
        };
        ScalingPolicy policy = POLICY.withTimes(Duration.ofSeconds(10), Duration.ofSeconds(10), Duration.ofSeconds(10));
        ScalingRunner runner = new ScalingRunner(policy, provisioner, Runnable::run, 300_000);
        ScalingRunner.Drains drains = node -> rig.driver.request(new PlacementRequest.Drain(node), rig.world.now);
        Map<String, Double> ops = new TreeMap<>();
        rig.state().nodes().keySet().forEach(node -> ops.put(node, 400.0));
        for (int i = 0; i < 400; i++) {
            rig.round();
            runner.evaluate(rig.state(), rig::hasJustEnded, rig.world.nodes(), ops, drains, rig.world.now);
        }

        assertThat(rig.state().nodes()).hasSize(4).doesNotContainKey("n5");
        assertThat(told).as(runner.reason()).containsExactly("released n5", "released n5");
        assertThat(rig.state().past()).anyMatch(past -> past.operation().equals(new Operation.ReleaseNode("n5")));
        ops.replaceAll((node, each) -> 800.0);
        ops.remove("n5");
        for (int i = 0; i < 60; i++) {
            rig.round();
            runner.evaluate(rig.state(), rig::hasJustEnded, rig.world.nodes(), ops, drains, rig.world.now);
        }
        assertThat(told).containsExactly("released n5", "released n5", "add 2");
    }
}
