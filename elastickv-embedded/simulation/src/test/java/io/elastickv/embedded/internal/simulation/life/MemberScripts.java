package io.elastickv.embedded.internal.simulation.life;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;
import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;
import static io.elastickv.embedded.internal.simulation.life.MemberHistory.echo;
import static io.elastickv.embedded.internal.simulation.life.MemberHistory.list;
import static io.elastickv.embedded.internal.simulation.life.Scripts.onVolumes;
import static io.elastickv.embedded.internal.simulation.life.Scripts.script;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterMember;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.MeetingPlaceWait;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Scripts about the list of members and the calls to members. */
interface MemberScripts {
    @Test
    default void membersAgreeAndCallsRunAtMostOnceDespiteCrashesAndPartitions() {
        onVolumes(Founding.SEEDS, life -> {
            life.isIdle = true;
            MemberHistory history = new MemberHistory(life);
            life.startSettled(3).forEach(history::enroll);
            Instance witness = life.instances.get(0);
            List<Instance> all = new ArrayList<>(life.all());
            for (int i = 0; i < 2; i++) {
                all.add(history.enroll(life.startOutsider(life.database, true)));
            }
            history.awaitAgreement();
            for (int fault : life.shuffled(List.of(0, 0, 1, 1, 2, 2))) {
                Instance victim = life.pick(fault == 2 ? life.instances.subList(1, 3) : all);
                life.pick(all).tell(node -> node.cluster().setAttribute("time", Long.toString(life.now())));
                history.callSoon();
                life.pass(life.between(1, 50) * MILLI);
                switch (fault) {
                    case 0 -> life.isolate(life.shuffled(all).subList(0, life.chance(2) ? 1 : 2));
                    case 1 -> victim.setPaused(true);
                    default -> victim.end();
                }
                for (long left = life.between(1, 24); left > 0; left--) {
                    history.callSoon();
                    life.pass(500 * MILLI);
                }
                life.heal();
                if (fault == 2) {
                    all.set(all.indexOf(victim), history.enroll(life.restart(victim, true)));
                } else {
                    victim.setPaused(false);
                }
                life.pass(life.between(1, 3_000) * MILLI);
            }
            life.pass(10 * SECOND);
            history.awaitAgreement();
            history.check(witness);
        });
    }

    @Test
    default void onlyTheSilentMemberLeavesAndItReturnsAsTheYoungest() {
        onVolumes(Founding.SEEDS, life -> {
            life.isIdle = true;
            life.network.fixDelay(MILLI);
            MemberHistory history = new MemberHistory(life);
            List<Instance> all = life.startSettled(3);
            all.forEach(history::enroll);
            for (int i = 0; i < 3; i++) {
                Instance victim = all.get(i);
                Instance other = all.get((i + 1) % 3);
                List<ClusterMember> staying = new ArrayList<>(history.awaitAgreement());
                ClusterMember old = victim.ask(node -> node.members().local());
                staying.remove(old);
                if (life.chance(2)) {
                    victim.setPaused(true);
                } else {
                    life.isolate(List.of(victim));
                }
                var pending = other.ask(
                        node -> echo(node).withTimeout(Duration.ofHours(1)).on(old, life.now()));
                life.pass(8 * SECOND);
                assertThat(list(other)).isEqualTo(staying);
                assertThat(pending).isCompletedExceptionally();
                life.heal();
                assertThat(history.awaitAgreement()).doesNotContain(old).startsWith(staying.get(0), staying.get(1));
            }
        });
    }

    @Test
    default void aWaitingCallIsRefusedAtItsTimeoutOrAtACloseWhileRunningCallsFinish() {
        onVolumes(Founding.SEEDS, life -> {
            life.isIdle = true;
            life.network.fixDelay(MILLI);
            Instance caller = life.startSettled(3).get(0);
            Instance callee = life.instances.get(1);
            List<Long> runs = new ArrayList<>();
            callee.tell(node -> echo(node).handle(number -> {
                runs.add(number);
                callee.pause(3_000);
                return number;
            }));
            ClusterMember target = callee.ask(node -> node.members().local());
            var running = caller.ask(node ->
                    Stream.generate(() -> echo(node).on(target, 1L)).limit(32).toList());
            life.pass(500 * MILLI);
            var impatient = caller.ask(
                    node -> echo(node).withTimeout(Duration.ofSeconds(1)).on(target, 2L));
            var patient = caller.ask(node -> echo(node).on(target, 3L));
            life.pass(2 * SECOND);
            life.stopAndWait(List.of(callee));
            assertThatThrownBy(() -> impatient.getNow(0L)).hasCauseInstanceOf(OverloadedException.class);
            assertThatThrownBy(() -> patient.getNow(0L)).hasCauseInstanceOf(UnavailableException.class);
            assertThat(running).map(result -> result.getNow(0L)).isEqualTo(runs);
            assertThat(list(caller)).doesNotContain(target);
        });
    }

    @Test
    default void membersJoinAndLeaveWhileTheNodesAreFull() {
        onVolumes(Founding.SEEDS, life -> {
            life.isIdle = true;
            life.capacityBytes = 200_000;
            MemberHistory history = new MemberHistory(life);
            Instance writer = life.startSettled(3).get(0);
            Bytes value = Bytes.copyOf(new byte[20_000]);
            life.eventually(() -> assertThatThrownBy(() -> writer.tell(node ->
                            writer.join(node.asyncStore().put(Bytes.utf8("key" + life.now()), value))))
                    .hasMessageContaining("is full"));
            life.all().forEach(history::enroll);
            assertThat(history.awaitAgreement()).hasSize(3);
            life.pick(life.instances).end();
            assertThat(history.awaitAgreement()).hasSize(2);
        });
    }

    @Test
    default void aRemovedMemberDoesNotStoreItsOutdatedListAfterAClear() {
        onVolumes(Founding.SEEDS, life -> {
            life.isIdle = true;
            life.network.fixDelay(MILLI);
            MemberHistory history = new MemberHistory(life);
            List<Instance> all = life.startSettled(3);
            all.forEach(history::enroll);
            history.awaitAgreement();
            for (int i = 0; i < 6; i++) {
                Instance victim = all.get(i % 3);
                Instance other = all.get((i + 1) % 3);
                ClusterMember old = victim.ask(node -> node.members().local());
                victim.setPaused(true);
                life.pass(life.between(10_000, 11_000) * MILLI);
                other.tell(node -> other.join(node.asyncStore().clear()));
                victim.soon(() -> victim.node.cluster().setAttribute("time", Long.toString(life.now())));
                life.heal();
                assertThat(history.awaitAgreement()).doesNotContain(old);
            }
        });
    }

    @Test
    default void theFirstListAfterARestoreHasNoEarlierMembers() {
        script(life -> {
            life.isIdle = true;
            life.waits = List.of(MeetingPlaceWait.ALWAYS);
            List<Instance> first = life.startSettled(2);
            assertThat(list(first.get(0))).hasSize(2);
            life.allowLostMachines();
            first.forEach(Instance::end);
            Instance restored = life.startSettled(1).get(0);
            assertThat(list(restored)).map(ClusterMember::name).containsExactly(restored.hostName());
            restored.tell(node -> {
                echo(node).handle(number -> number + 1);
                assertThat(restored.join(echo(node).on(node.members().local(), 1L)))
                        .isEqualTo(2);
            });
        });
    }

    @Test
    default void theListStartsWhenAnUpgradeIsComplete() {
        onVolumes(Founding.SEEDS, life -> {
            life.isIdle = true;
            MemberHistory history = new MemberHistory(life);
            Instance old = life.start(builder -> builder.maxClusterVersion(5));
            List<Instance> upgraded = life.startSettled(2);
            upgraded.forEach(history::enroll);
            life.pass(10 * SECOND);
            long before = life.now();
            assertThatThrownBy(() -> list(upgraded.get(0)))
                    .isInstanceOf(UnavailableException.class)
                    .hasMessageContaining("upgrade every node");
            assertThat(life.now() - before).isLessThan(SECOND);
            assertThat(life.messages.aboutMembers).isEmpty();
            old.settings = builder -> {};
            history.enroll(life.restart(old, true));
            assertThat(history.awaitAgreement()).hasSize(3);
        });
    }

    @Test
    @Tag("extended")
    default void eachOfTwelveIdleMembersSendsOneRequestPerSecond() {
        script(life -> {
            life.isIdle = true;
            life.network.fixDelay(MILLI);
            Instance oldest = life.startSettled(1).get(0);
            Instance user = life.startSettled(10).get(0);
            assertThat(life.messages.aboutMembers).isEmpty();
            assertThat(list(user)).hasSize(11).map(ClusterMember::name).startsWith(oldest.hostName());
            Instance youngest = life.startSettled(1).get(0);
            life.pass(5 * SECOND);
            assertThat(list(user)).hasSize(12).map(ClusterMember::name).endsWith(youngest.hostName());

            life.messages.aboutMembers.clear();
            life.pass(10 * SECOND);
            assertThat(life.messages.aboutMembers.values()).hasSize(12).allMatch(requests -> requests <= 11);

            life.stopAndWait(life.all().subList(2, 8));
            life.eventually(() -> assertThat(list(user)).hasSize(6).isEqualTo(list(youngest)));
        });
    }
}
