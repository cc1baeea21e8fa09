package io.elastickv.embedded.internal.simulation.life;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;
import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.SimulatedBuilder;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.LogLimits;
import io.elastickv.embedded.internal.node.EmbeddedNode;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.plan.HandOverRule;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** A deployment in three zones whose calls must all succeed. A low snapshot rate stands for a large amount of data. */
final class LoadedFleet {

    private static final int KEYS = 1_000;
    private static final int VALUE_BYTES = 1_000;

    final Deployment deployment;
    private final Life life;
    private final Set<Object> seenReplicas = new HashSet<>();
    private final Set<Instance> serving = new HashSet<>();

    LoadedFleet(Life life, int instances, int megabytes) {
        this.life = life;
        FleetLife.promise(life);
        life.shards = 8;
        life.hasLargeShards = true;
        life.logLimits = LogLimits.DEFAULT;
        life.settings = builder ->
                SimulatedBuilder.withSnapshotRate(builder, NodeConfig.DEFAULT_SNAPSHOT_BYTES_PER_SECOND / megabytes);
        deployment = new Deployment(life, Scheduler.separating(life, 3));
        deployment.startNanos = 15 * SECOND;
        deployment.found(instances);
        Instance writer = life.instances.get(0);
        writer.tell(node -> writer.join(CompletableFuture.allOf(IntStream.range(0, KEYS)
                .mapToObj(i -> node.asyncStore().put(key(i), value()))
                .toArray(CompletableFuture<?>[]::new))));
        life.isIdle = true;
        life.pass(HandOverRule.NEWCOMER_MILLIS * MILLI + 20 * SECOND);
        life.isIdle = false;
        tick();
    }

    /** Replaces all instances, and returns how many times the data was copied. */
    double rollOut() {
        int before = seenReplicas.size();
        deployment.rollOut();
        awaitComplete();
        return (seenReplicas.size() - before) / (double) life.shards;
    }

    /** Also waits for the calls that are about to time out. */
    void awaitComplete() {
        deployment.awaitComplete();
        life.pass(10 * SECOND);
    }

    private void tick() {
        life.threads.time.after(50 * MILLI, this::tick);
        for (Instance instance : life.instances) {
            if (instance.node instanceof EmbeddedNode node) {
                node.hosts().values().stream()
                        .filter(host -> host.groupId() != Catalog.GROUP)
                        .forEach(seenReplicas::add);
            }
            if (instance.unreadiness == null) {
                serving.add(instance);
            }
        }
        List<Instance> callers = life.instances.stream()
                .filter(one -> !one.stopping && serving.contains(one))
                .toList();
        if (!callers.isEmpty()) {
            Instance caller = life.pick(callers);
            caller.after(0, () -> call(caller));
        }
    }

    private void call(Instance caller) {
        Bytes key = key(life.random.nextInt(KEYS));
        CompletableFuture<?> result = life.chance(4)
                ? caller.node.asyncStore().increment(Bytes.utf8("n" + key.toUtf8()), 1)
                : caller.node.asyncStore().get(key);
        var unused = result.whenComplete((value, failure) ->
                life.check(failure == null || caller.stopping, () -> "a call on " + caller + " fails: " + failure));
    }

    private static Bytes key(int number) {
        return Bytes.utf8("k" + number);
    }

    private Bytes value() {
        byte[] bytes = new byte[VALUE_BYTES];
        life.random.nextBytes(bytes);
        return Bytes.copyOf(bytes);
    }
}
