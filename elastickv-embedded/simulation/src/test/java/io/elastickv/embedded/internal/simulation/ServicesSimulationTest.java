package io.elastickv.embedded.internal.simulation;

import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedQueue;
import io.elastickv.api.KeySlot;
import io.elastickv.embedded.SeedCount;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.routing.Router;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Properties;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs many seeds of {@link Simulation} in which the nodes use transactions, functions, locks, elections, watches,
 * queues and topics. {@code -Dsim.services.seeds=N} sets the number of seeds, and {@code -Dsim.trace=true} prints the
 * calls, faults and log entries of a replayed seed. {@code -Dsim.workload=KIND} runs only one
 * {@linkplain ServicePlan.Kind workload}. The properties {@code sim.seed}, {@code sim.faults}, {@code sim.log} and
 * {@code sim.first} work as in {@link WholeStackSimulationTest}.
 */
@Tag("simulation")
@Tag("slow")
@Quiet
class ServicesSimulationTest {

    @Test
    @Tag(SeedCount.TAG)
    void theServicesAreSafeAndLiveUnderFaults() throws InterruptedException {
        Long only = Long.getLong("sim.seed");
        if (only != null) {
            Seeds.replay(scenario(only));
            return;
        }
        run(Long.getLong("sim.first", 1), SeedCount.of("sim.services.seeds", 200), 1);
    }

    /** Starts at the seed {@code -Dsim.first}. By default, the soak run uses different seeds than the regular run. */
    @Test
    @Tag("soak")
    void theServicesAreSafeAndLiveOverManySeeds() throws InterruptedException {
        int threads = Integer.getInteger("sim.threads", Runtime.getRuntime().availableProcessors());
        run(Long.getLong("sim.first", 1_000_000), Long.getLong("sim.services.soak", 20_000), threads);
    }

    /** A former leader with a fast clock leaves the shard's clock ahead of the clocks of all nodes. */
    @Test
    void messagesStayHiddenAfterALeaderWhoseClockWasAhead() {
        List<DistributedQueue.Counts> seen = new ArrayList<>();
        withoutFaults(client -> client.scheduler.executeBlocking(() -> {
                    DistributedQueue<Long> queue = client.queues.queue("hidden", Codecs.int64());
                    Command ahead = new Command.AdvanceTime(client.process.node.wallMillis() + 60_000);
                    client.store.await(
                            true, store -> store.write(KeySlot.of(queue.storeKey()), ahead, Router.ALWAYS_ADMITTED));
                    client.sleep(SECOND / 2);
                    for (long job = 0; job < 3; job++) {
                        queue.enqueue(job, Duration.ofSeconds(30));
                    }
                    seen.add(queue.counts());
                }))
                .run();
        assertThat(seen)
                .singleElement()
                .satisfies(counts -> assertThat(counts.delayed()).isEqualTo(3));
    }

    /** The leader stamps the log with the clock of the majority, so its functions must use that clock too. */
    @Test
    void messagesStayHiddenIfTheLeadersClockIsBehind() {
        List<Long> delayed = new ArrayList<>();
        Simulation simulation = withoutFaults(client -> client.scheduler.executeBlocking(() -> {
            DistributedQueue<Long> queue = client.queues.queue("hidden", Codecs.int64());
            client.process.simulation.node(leaderOf(client, queue)).wallOffsetMillis = -20_000;
            for (long job = 0; job < 3; job++) {
                queue.enqueue(job, Duration.ofSeconds(10));
            }
            delayed.add(queue.counts().delayed());
        }));

        simulation.run();

        assertThat(delayed).containsExactly(3L);
    }

    @Test
    void anEnqueueEndsInTimeBehindAReceiveThatCannotReadItsMessage() {
        List<Long> overrunNanos = new ArrayList<>();
        Simulation simulation = withoutFaults(first -> {
            boolean leads = first.process.node.name.equals(leaderOf(first, slowQueue(first)));
            ClientLayer client =
                    leads ? first.process.simulation.services.clients().get(1) : first;
            client.scheduler.executeBlocking(() -> enqueueBehindAStalledReceive(client, overrunNanos));
        });
        simulation.run();

        assertThat(overrunNanos)
                .singleElement()
                .satisfies(nanos -> assertThat(nanos).isBetween(-SECOND / 2, SECOND / 2));
    }

    private static void enqueueBehindAStalledReceive(ClientLayer client, List<Long> overrunNanos) {
        Simulation simulation = client.process.simulation;
        DistributedQueue<Long> queue = slowQueue(client);
        queue.enqueue(1L);
        client.sleep(SECOND / 10);
        Futures.ignore(queue.receiveAsync(Duration.ZERO), "receiving");
        long deadlineNanos = simulation.time.now() + client.store.timeout().toNanos();
        queue.enqueueAsync(2L).whenComplete((id, failure) -> overrunNanos.add(simulation.time.now() - deadlineNanos));

        // The node sees the receipt after the visibility timeout, and can then no longer reach the leader.
        client.process.pause();
        simulation.time.after(SECOND / 2, () -> simulation.network.isolate(client.process.node.number, true));
        simulation.time.after(SECOND, client.process::resume);
    }

    private static String leaderOf(ClientLayer client, DistributedQueue<?> queue) {
        return client.router.openTable().ofSlot(KeySlot.of(queue.storeKey())).leader();
    }

    private static DistributedQueue<Long> slowQueue(ClientLayer client) {
        return client.queues.queue("slow", Codecs.int64()).withVisibilityTimeout(Duration.ofMillis(500));
    }

    @Test
    void aCallbackThatBlocksIsDetected() {
        Bytes key = Bytes.utf8("key");
        Simulation simulation = withoutFaults(client -> client.store
                .async()
                .get(key)
                .thenRun(() -> client.store.blocking().snapshot(List.of(key))));
        assertThatThrownBy(simulation::run).hasMessageContaining("a callback or an event loop blocked");
    }

    /** Returns a simulation in which one of five nodes runs {@code action} after the cluster has formed. */
    static Simulation withoutFaults(Consumer<ClientLayer> action) {
        // This workload refuses no requests.
        Mutation bank = new Mutation() {
            @Override
            Set<ServicePlan.Kind> workloads() {
                return Set.of(ServicePlan.Kind.BANK);
            }
        };
        Simulation simulation = LongStream.range(1, 1_000)
                .mapToObj(seed -> new Simulation(Scenario.withServices(seed, bank), bank, Set.of()))
                .filter(each -> each.nodes.size() == 5 && each.scenario.faultyNanos >= 6 * SECOND)
                .filter(each -> each.services.plan.timeout.toSeconds() == 3)
                .findFirst()
                .orElseThrow();
        simulation.time.at(2 * SECOND, () -> {
            ClientLayer client = simulation.services.clients().get(0);
            client.scheduler.execute(() -> action.accept(client));
        });
        return simulation;
    }

    /** To replay a failure, add {@code -Dsim.workload=MAPS} to the printed command. */
    @Test
    void aBoundedMapKeepsItsSizeAndItsIndexUnderFaults() throws InterruptedException {
        // Seed 10 also changes the placement of the shards.
        assertThat(runOnly(ServicePlan.Kind.MAPS, 9, 2).reached(ServiceSituation.EVICTION_FROM_INDEXED_MAP))
                .isPositive();
    }

    /** To replay a failure, add {@code -Dsim.workload=COUNTERS} to the printed command. */
    @Test
    void combinedIncrementsCountOnceUnderFaults() throws InterruptedException {
        assertThat(runOnly(ServicePlan.Kind.COUNTERS, 1, 5).reached(ServiceSituation.COMBINED_INCREMENTS))
                .isPositive();
    }

    private static RunStatistics runOnly(ServicePlan.Kind workload, long first, long count)
            throws InterruptedException {
        Properties before = (Properties) System.getProperties().clone();
        System.setProperty("sim.workload", workload.name());
        try {
            return Seeds.run(first, count, 1, ServicesSimulationTest::scenario);
        } finally {
            System.setProperties(before);
        }
    }

    @Test
    @Tag(SeedCount.TAG)
    void theSameSeedProducesTheSameRun() {
        for (int seed = 1; seed <= SeedCount.of("sim.replays", 10); seed++) {
            assertThat(digest(seed)).as("seed %d", seed).isEqualTo(digest(seed));
        }
    }

    private static long digest(long seed) {
        Simulation simulation = new Simulation(scenario(seed), Mutation.NONE, null);
        simulation.run();
        return simulation.digest();
    }

    private static Scenario scenario(long seed) {
        return Scenario.withServices(seed, Mutation.NONE);
    }

    private static void run(long first, long count, int threads) throws InterruptedException {
        RunStatistics figures = Seeds.run(first, count, threads, ServicesSimulationTest::scenario);
        System.out.println("services: " + figures.ofServices());
        if (System.getProperty("sim.workload") != null) {
            return; // One workload cannot reach all situations.
        }
        figures.assertLeaseCoverage(LeaseReads.Situation.READ_AFTER_WATCH_OR_LOCK);
        assertThat(figures.serviceCalls()).isGreaterThan(30 * figures.seeds());
        for (ServiceSituation situation : EnumSet.complementOf(
                EnumSet.of(ServiceSituation.EVICTION_FROM_INDEXED_MAP, ServiceSituation.COMBINED_INCREMENTS))) {
            assertThat(figures.reached(situation)).as("%s", situation).isGreaterThanOrEqualTo(figures.seeds() / 100);
        }
    }
}
