package io.elastickv.embedded.internal.simulation.life;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;
import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;
import static io.elastickv.embedded.internal.simulation.life.LeaseScripts.KEY;
import static io.elastickv.embedded.internal.simulation.life.Scripts.onVolumes;
import static io.elastickv.embedded.internal.simulation.life.Scripts.script;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Codecs;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Grant;
import io.elastickv.embedded.MeetingPlaceWait;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.shared.CallWait;
import io.elastickv.embedded.internal.shared.WaitCause;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Delays calls with faults, and checks the causes that the calls report. All durations are virtual. */
@Tag("simulation")
class SlowCallSimulationTest {

    private static final Function<ElastickvNode, CompletableFuture<?>> PUT =
            node -> node.asyncStore().put(KEY, KEY);

    private static final List<Function<ElastickvNode, CompletableFuture<?>>> WRITES = List.of(
            PUT,
            node -> node.map("m", Codecs.utf8(), Codecs.utf8()).async().put("k", "v"),
            node -> node.functions().transactAsync("write", List.of(KEY), KEY),
            node -> node.asyncStore().transact(List.of(KEY), transaction -> {
                transaction.put(KEY, KEY);
                return true;
            }));

    @BeforeAll
    static void prepare() {
        InstanceLogs.install();
    }

    @Test
    void fastCallsAndLongPollsHaveNoCauseAndSendNoProbes() {
        onThreeNodes(false, life -> {
            Instance caller = LeaseScripts.follower(life);
            long before = life.messages.waitProbes;
            assertThat(causeOf(caller, PUT)).isNull();
            Grant held = caller.ask(
                    node -> caller.join(node.coordination().mutex("m").acquireAsync()));
            caller.after(3 * SECOND, held::close);
            assertThat(causeOf(caller, node -> node.coordination().mutex("m").acquireAsync()))
                    .isEqualTo(WaitCause.LOCK);
            assertThat(life.messages.waitProbes).isEqualTo(before);
        });
    }

    @Test
    void aPausedLeaderIsTheCause() {
        for (var write : WRITES) {
            onThreeNodes(false, life -> {
                Instance caller = LeaseScripts.follower(life);
                LeaseScripts.leader(life).setPaused(true);
                assertThat(causeOf(caller, write)).isEqualTo(WaitCause.LEADER);
            });
        }
    }

    @Test
    void aPausedLeaseHolderIsTheCauseOnTheLeaderAndOnAFollower() {
        for (boolean onLeader : List.of(true, false)) {
            onThreeNodes(true, life -> {
                LeaseScripts.acquireLeases(life, List.of(KEY));
                Instance leader = LeaseScripts.leader(life);
                List<Instance> followers = followers(life);
                followers.get(0).setPaused(true);
                assertThat(causeOf(onLeader ? leader : followers.get(1), PUT)).isEqualTo(WaitCause.LEASE_HOLDER);
            });
        }
    }

    @Test
    void everyKindOfWriteOnEveryNodeNamesHangingDisks() {
        onThreeNodes(false, life -> {
            for (Instance caller : life.all()) {
                for (var write : WRITES) {
                    hangDisks(life.all());
                    assertThat(causeOf(caller, write))
                            .as("write %s on %s", WRITES.indexOf(write), caller)
                            .isEqualTo(WaitCause.DISK);
                    life.pass(SECOND);
                }
            }
            hangDisks(followers(life));
            assertThat(causeOf(LeaseScripts.leader(life), PUT)).isEqualTo(WaitCause.REPLICAS);
        });
    }

    @Test
    void aCutThatWaitsForADistantLeaderDoesNotBlameTheMeetingPlace() {
        script(life -> {
            life.isIdle = true;
            life.network.fixDelay(MILLI / 2);
            life.network.removeOutliers();
            life.startSettled(3);
            life.pass(10 * SECOND);
            Instance distant = life.instances.stream()
                    .filter(one -> TimedFleet.groupsLedBy(one).contains(Catalog.GROUP))
                    .findAny()
                    .orElseThrow();
            Instance caller = life.instances.stream()
                    .filter(one -> one != distant)
                    .findAny()
                    .orElseThrow();
            life.eventually(() -> caller.tell(node -> {
                node.admin().transferLeadership(0, node.name(), Scripts.PATIENCE);
                node.admin().transferLeadership(1, node.name(), Scripts.PATIENCE);
            }));
            distant.setDistance(200 * MILLI);
            Set<WaitCause> causes = new HashSet<>();
            for (long end = life.now() + 6 * SECOND; life.now() < end; life.pass(20 * MILLI)) {
                causes.add(causeOf(caller, PUT));
            }
            assertThat(causes).contains(WaitCause.LEADER).doesNotContain(WaitCause.MEETING_PLACE);
        });
    }

    @Test
    void twelveNodesNameTheMeetingPlace() {
        script(life -> {
            life.waits = List.of(MeetingPlaceWait.ALWAYS);
            life.isIdle = true;
            life.network.fixDelay(MILLI / 2);
            life.startSettled(12);
            life.pass(10 * SECOND);
            life.all().forEach(one -> one.databaseFault = SimulatedDatabase.Fault.DOWN);
            life.threads.time.after(2_700 * MILLI, life::heal);
            var causes = life.all().stream()
                    .map(one -> one.ask(node -> start(node, PUT)))
                    .toList();
            life.awaitClosely(() -> causes.stream().allMatch(CompletableFuture::isDone));
            assertThat(causes).extracting(cause -> cause.join().cause()).containsOnly(WaitCause.MEETING_PLACE);
        });
    }

    @Test
    void aClusterOfVersionFiveSendsNoProbes() {
        onVolumes(Founding.SEEDS, life -> {
            life.recoversTogether = true;
            life.shards = 1;
            LeaseScripts.start(life, false);
            hangDisks(life.all());
            assertThat(causeOf(LeaseScripts.follower(life), PUT)).isEqualTo(WaitCause.LEADER);
            assertThat(life.messages.waitProbes).isZero();
        });
    }

    private static void onThreeNodes(boolean leaseReads, Consumer<Life> test) {
        onVolumes(Founding.SEEDS, life -> {
            life.shards = 1;
            LeaseScripts.start(life, leaseReads);
            for (Instance one : life.all()) {
                one.tell(node -> node.functions().registerTransaction("write", (transaction, keys, argument) -> {
                    transaction.put(KEY, argument);
                    return argument;
                }));
            }
            test.accept(life);
        });
    }

    private static List<Instance> followers(Life life) {
        Instance leader = LeaseScripts.leader(life);
        return life.all().stream().filter(one -> one != leader).toList();
    }

    private static void hangDisks(List<Instance> some) {
        for (Instance one : some) {
            one.diskHangs = true;
            one.after(400 * MILLI, () -> one.diskHangs = false);
        }
    }

    private static @Nullable WaitCause causeOf(Instance caller, Function<ElastickvNode, CompletableFuture<?>> call) {
        return caller.ask(node -> caller.join(start(node, call))).cause();
    }

    private static CompletableFuture<CallWait> start(
            ElastickvNode node, Function<ElastickvNode, CompletableFuture<?>> call) {
        CallWait wait = new CallWait();
        CallWait previous = CallWait.swap(wait);
        try {
            return call.apply(node).handle((result, failure) -> wait);
        } finally {
            CallWait.swap(previous);
        }
    }
}
