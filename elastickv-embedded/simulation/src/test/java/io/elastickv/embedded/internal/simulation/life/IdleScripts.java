package io.elastickv.embedded.internal.simulation.life;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;
import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;
import static io.elastickv.embedded.internal.simulation.life.Scripts.script;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.NodeInfo;
import io.elastickv.embedded.internal.placement.plan.HandOverRule;
import java.util.Comparator;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Scripted lives for the cost and the failure detection of an idle cluster. All durations are virtual. */
interface IdleScripts {
    @Test
    default void threeIdleNodesSendFewMessages() {
        assertIdleCost(3, 20);
    }

    @Test
    @Tag("extended")
    default void twelveAndFiftyIdleNodesSendFewMessages() {
        assertIdleCost(12, 50);
        assertIdleCost(50, 80);
    }

    private static void assertIdleCost(int size, int limit) {
        script(life -> {
            life.shards = 8;
            startIdle(life, size);
            long before = life.network.frames();
            life.pass(20 * SECOND);
            double rate = (life.network.frames() - before) / 20.0 / size;
            System.out.println("idle messages per second on each of " + size + " nodes: " + rate);
            assertThat(rate).isLessThanOrEqualTo(limit);
        });
    }

    private static void startIdle(Life life, int size) {
        life.isIdle = true;
        life.startSettled(size);
        life.pass(life.usesVolumes ? 25 * SECOND : HandOverRule.NEWCOMER_MILLIS * MILLI + 60 * SECOND);
    }

    /** The isolated nodes are adjacent, so that the ones in the middle fail together with all their neighbors. */
    @Test
    default void bothSidesNoticeAPartitionWithinTheTimeout() {
        Scripts.onVolumes(Founding.JOIN, life -> {
            startIdle(life, 12);
            List<Instance> all = sorted(life);
            for (int count : List.of(1, 6)) {
                List<Instance> away = all.subList(2, 2 + count);
                life.pass(life.between(0, SECOND));
                life.isolate(away);
                life.pass(650 * MILLI);
                all.forEach(one -> assertThat(reachedBy(one)).hasSize(12));
                life.pass(560 * MILLI);
                all.forEach(one -> assertThat(reachedBy(one)).hasSize(away.contains(one) ? count : 12 - count));
                life.settle();
                life.pass(10 * SECOND);
            }
        });
    }

    @Test
    default void allMembersNoticeASilentClient() {
        script(life -> {
            startIdle(life, 8);
            Instance client = life.startOutsider(life.database, true);
            life.pass(15 * SECOND);
            life.all().forEach(one -> assertThat(reachedBy(one)).hasSize(9));
            life.network.isolate(List.of(client.address()));
            life.pass(1_210 * MILLI);
            life.all().forEach(one -> assertThat(reachedBy(one)).hasSize(8));
            assertThat(reachedBy(client)).hasSize(1);
        });
    }

    @Test
    default void aBrokenLinkBetweenIdleNodesIsNoticedAndRecovers() {
        Scripts.onVolumes(Founding.JOIN, life -> {
            startIdle(life, 8);
            List<Instance> ends = List.of(sorted(life).get(3), sorted(life).get(7));
            life.network.cut(ends.get(0).address(), ends.get(1).address());
            life.pass(4 * SECOND);
            life.all().forEach(one -> assertThat(reachedBy(one)).hasSize(ends.contains(one) ? 7 : 8));
            life.heal();
            life.pass(SECOND);
            life.all().forEach(one -> assertThat(reachedBy(one)).hasSize(8));
        });
    }

    private static List<Instance> sorted(Life life) {
        return life.all().stream()
                .sorted(Comparator.comparing(one -> one.node.name()))
                .toList();
    }

    private static List<String> reachedBy(Instance instance) {
        return instance.node.cluster().nodes().stream()
                .filter(node -> node.state() == NodeInfo.State.UP)
                .map(NodeInfo::name)
                .toList();
    }
}
