package io.elastickv.embedded.internal.placement.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.catalog.CatalogException;
import io.elastickv.embedded.internal.placement.catalog.CatalogOperation;
import io.elastickv.embedded.internal.placement.catalog.CatalogShard;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.catalog.CatalogStateTest;
import io.elastickv.embedded.internal.placement.catalog.CatalogStore;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.PastOperation;
import io.elastickv.embedded.internal.placement.plan.model.AutomationSwitches;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** A simulated cluster with its catalog, and placement drivers that can be killed and replaced. */
final class DriverRig {

    /** Thrown to simulate the end of the placement driver's process. */
    static final class Killed extends Error {
        private static final long serialVersionUID = 1;
    }

    static final long TICK_MILLIS = 250;

    final ClusterLayout layout;
    final FakeWorld world;
    final FakeStore store = new FakeStore();
    final List<CatalogOperation> begun = new ArrayList<>();
    final List<PastOperation> ended = new ArrayList<>();
    final List<String> decided = new ArrayList<>();
    final List<String> warnings = new ArrayList<>();
    final DriverSettings settings;
    PlacementDriver driver;

    private final IdentityHashMap<PlacementDriver, Long> clockErrors = new IdentityHashMap<>();
    private int points;
    private int killAt = -1;

    DriverRig(ClusterLayout layout, long seed, DriverSettings settings) {
        this.layout = layout;
        this.settings = settings;
        this.world = new FakeWorld(layout, seed);
        world.hook = this::point;
        store.hook = this::point;
        driver = newDriver();
    }

    static DriverRig of(int nodes, int shards) {
        return new DriverRig(CatalogStateTest.layout(nodes, shards), 1, DriverSettings.DEFAULT);
    }

    PlacementDriver newDriver() {
        return newDriver(store);
    }

    PlacementDriver newDriver(CatalogStore by) {
        EventSink events = new EventSink() {
            @Override
            public void began(CatalogOperation operation) {
                begun.add(operation);
            }

            @Override
            public void ended(PastOperation operation) {
                ended.add(operation);
            }

            @Override
            public void decided(String what) {
                decided.add(what);
            }

            @Override
            public void warned(String problem) {
                warnings.add(problem);
            }
        };
        return new PlacementDriver(
                Environment.SYSTEM,
                by,
                world,
                world,
                events,
                () -> CatalogState.initial(layout),
                settings,
                Runnable::run);
    }

    /** Replaces the placement driver with a successor whose clock is ahead by {@code clockErrorMillis}. */
    void succeed(long clockErrorMillis) {
        driver = newDriver();
        clockErrors.put(driver, clockErrorMillis);
    }

    /**
     * Returns the time on the clock of the given placement driver. Until the next call, the simulated cluster's reports
     * are timestamped with the same clock.
     */
    long clock(PlacementDriver of) {
        world.clockErrorMillis = clockErrors.getOrDefault(of, 0L);
        return world.now + world.clockErrorMillis;
    }

    /**
     * Kills the placement driver at the given crash point, counted from now. There is a crash point before and after
     * each action and each catalog commit.
     */
    void killAt(int point) {
        points = 0;
        killAt = point;
    }

    int points() {
        return points;
    }

    private void point() {
        if (points++ == killAt) {
            throw new Killed();
        }
    }

    void round() {
        world.tick(TICK_MILLIS);
        try {
            driver.runIteration(() -> clock(driver));
        } catch (CatalogException e) {
            assertThat(e.kind()).isNotNull();
        } catch (Killed e) {
            driver = newDriver();
        }
    }

    void rounds(int count) {
        for (int i = 0; i < count; i++) {
            round();
        }
    }

    /**
     * Submits a request. Returns 0 if the request was rejected or the placement driver was killed while handling it.
     */
    long request(PlacementRequest request) {
        try {
            return driver.request(request, clock(driver));
        } catch (Killed e) {
            driver = newDriver();
        } catch (CatalogException | RefusedException e) {
            assertThat(e.getMessage()).isNotEmpty();
        }
        return 0;
    }

    String refused(PlacementRequest request) {
        try {
            driver.request(request, clock(driver));
        } catch (RefusedException e) {
            return e.getMessage();
        } catch (CatalogException e) {
            throw new AssertionError(e);
        }
        throw new AssertionError("not refused: " + request);
    }

    boolean hasJustEnded(PastOperation past) {
        return driver.hasJustEnded(past, clock(driver));
    }

    CatalogState state() {
        return store.state;
    }

    /**
     * Runs the planner repeatedly until the cluster has settled. Settled means that no operation is running, no action
     * is delayed, and the last {@code quiet} planner runs started no operation.
     */
    void settle(int most, int quiet) {
        int still = 0;
        for (int i = 0; i < most && still < quiet; i++) {
            int before = begun.size();
            round();
            boolean moving = !state().running().isEmpty() || !world.isSettled() || begun.size() > before;
            still = moving ? 0 : still + 1;
        }
        assertThat(still)
                .as(() -> "it does not come to rest: " + state().running() + "\n" + lastOf(world.log))
                .isEqualTo(quiet);
    }

    /**
     * Lets the planner finish all repairs, and checks that the simulated cluster is healthy and matches the catalog.
     */
    void settleAndCheck() {
        settle(400, 4);
        if (state().settings().automation() == AutomationSwitches.OFF) {
            request(new PlacementRequest.SetAutomation(AutomationSwitches.REPAIRS));
            settle(400, 60);
        }
        check();
    }

    void check() {
        String log = lastOf(world.log);
        assertThat(world.violations).as(log).isEmpty();
        assertThat(state().running()).as(log).isEmpty();
        assertThat(state().tombstones()).as(log).isEmpty();
        Set<Integer> groups = new TreeSet<>(state().shards().keySet());
        groups.add(Catalog.GROUP);
        assertThat(world.groups.keySet()).as(log).isEqualTo(groups);
        int owned = 0;
        for (CatalogShard shard : state().shards().values()) {
            FakeWorld.Group group = world.groups.get(shard.id());
            assertThat(group.slots).as("shard " + shard.id() + "\n" + log).isEqualTo(shard.slots());
            assertThat(group.epoch).as("shard " + shard.id() + "\n" + log).isEqualTo(shard.epoch());
            assertThat(group.given).as("shard " + shard.id() + "\n" + log).isNull();
            owned += shard.slots().size();
        }
        assertThat(owned).isEqualTo(KeySlot.COUNT);
        int factor =
                Math.min(state().settings().replicationFactor(), state().nodes().size());
        for (FakeWorld.Group group : world.groups.values()) {
            assertThat(group.replicas.values())
                    .as("group " + group.id + "\n" + log)
                    .allMatch(replica -> replica.voter);
            assertThat(state().nodes().keySet())
                    .as("group " + group.id + "\n" + log)
                    .containsAll(group.replicas.keySet());
            assertThat(group.replicas)
                    .as("group " + group.id + "\n" + log)
                    .hasSize(
                            group.id == Catalog.GROUP
                                    ? Catalog.replicas(state().nodes().size())
                                    : factor);
        }
    }

    static String lastOf(List<String> log) {
        return String.join("\n", log.subList(Math.max(0, log.size() - 80), log.size()));
    }
}
