package io.elastickv.embedded.internal.simulation.life;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;
import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvException;
import io.elastickv.embedded.MeetingPlaceWait;
import io.elastickv.embedded.internal.node.EmbeddedNode;
import io.elastickv.embedded.internal.simulation.process.MemoryFiles;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * A deployment change or a fault that is applied to a settled cluster. Afterwards, the cluster must settle again
 * without a loss, a failed node or an operator, unless the episode calls {@link Life#allowLoss}.
 */
enum Episode {
    /** Replaces the instances one at a time. */
    ROLLOUT {
        @Override
        void run(Life life) {
            for (Instance old : life.all()) {
                life.awaitReady(life.startSome(1));
                life.stopAndWait(List.of(old));
            }
        }
    },

    /** Rolls out another value of {@code waitForMeetingPlace}. */
    CHANGED_WAIT {
        @Override
        void run(Life life) {
            if (life.shipsLog()) {
                life.waits = List.of(life.pick(List.of(MeetingPlaceWait.values())));
            }
            ROLLOUT.run(life);
        }
    },

    /** Destroys the only instance, or one of the two instances at any moment of its rollout. */
    LOST_LONE_INSTANCE {
        @Override
        void run(Life life) {
            life.stopAndWait(life.all().subList(1, life.instances.size()));
            life.checks.failureIsAllowed = true;
            if (!life.allWait(MeetingPlaceWait.WHEN_ALONE)) {
                life.allowLoss();
            }
            if (!life.chance(4)) {
                List<Instance> added = life.startSome(1);
                if (life.chance(2)) {
                    life.awaitReady(added);
                    life.instances.get(0).stop();
                }
            }
            life.pass(life.between(0, life.chance(2) ? 300 * MILLI : 2 * SECOND));
            life.pick(life.instances).end();
            life.startSome(life.instances.stream().allMatch(instance -> instance.stopping) || life.chance(2) ? 1 : 0);
        }
    },

    /** Starts new instances, and stops all old ones whether or not the new ones are ready. */
    REPLACEMENT {
        @Override
        void run(Life life) {
            List<Instance> old = life.all();
            life.startSome(life.random.nextInt(1, 4));
            life.pass(life.between(0, 4 * SECOND));
            life.stopAndWait(old);
        }
    },

    /** Stops any subset, and starts other instances if none is left. */
    SCALING {
        @Override
        void run(Life life) {
            life.stopAndWait(life.some());
            life.startSome(life.random.nextInt(life.instances.isEmpty() ? 1 : 0, 3));
        }
    },

    /** Stops all instances while a storage-less node is connected, which must notice the end of its cluster. */
    SCALING_TO_ZERO {
        @Override
        void run(Life life) {
            Instance client = life.startOutsider(life.database, true);
            life.await(
                    "a storage-less node is not served",
                    20 * SECOND,
                    () -> life.serving(List.of(client)) == 1 ? null : client.toString());
            life.stopAndWait(life.all());
            life.startSome(life.random.nextInt(1, 4));
            life.await(
                    "a storage-less node outlives its cluster",
                    20 * SECOND,
                    () -> client.failure == null ? client.toString() : null);
            client.end();
        }
    },

    /** Damages the final backup, or any object of a stopped cluster with a log. */
    DAMAGE_AFTER_STOP {
        @Override
        void run(Life life) {
            if (life.shipsLog()) {
                age(life);
                DamageScenarios.afterStop(life, Damage.random(life));
                return;
            }
            life.stopAndWait(life.all());
            life.database.tamper();
            life.database.streams.replaceAll(
                    (name, bytes) -> name.endsWith("-final") ? Arrays.copyOf(bytes, bytes.length / 2) : bytes);
            life.allowLoss();
            life.startSome(life.random.nextInt(1, 3));
        }
    },

    /** Damages any object of a running cluster with a log, before a verification or a stop. */
    DAMAGE_WHILE_RUNNING {
        @Override
        void run(Life life) {
            age(life);
            if (life.shipsLog() && life.chance(2)) {
                DamageScenarios.beforeStop(life, Damage.random(life));
            } else if (life.shipsLog()) {
                DamageScenarios.beforeVerification(life, Damage.random(life));
                LOST_LONE_INSTANCE.run(life);
            }
        }
    },

    /** Restores the log through connections that break. */
    BROKEN_DOWNLOADS {
        @Override
        void run(Life life) {
            if (life.shipsLog()) {
                DamageScenarios.breakDownloads(life, life.random.nextInt(1, 3));
            }
        }
    },

    /** Destroys one of several instances. */
    LOST_INSTANCE {
        @Override
        void run(Life life) {
            growToTwo(life);
            Instance lost = life.pick(life.instances);
            lost.end();
            List<Instance> survivors = life.all();
            if (life.chance(2)) {
                life.restart(lost, false);
            }
            awaitService(life, survivors, survivors.size());
        }
    },

    /** Kills any subset, which restarts with its files. */
    CRASH {
        @Override
        void run(Life life) {
            List<Instance> crashed = life.some();
            // The first instance to return may take over from the others.
            life.checks.failureIsAllowed = Collections.max(life.waits) != MeetingPlaceWait.NEVER;
            List<Path> earlier = crashed.stream()
                    .map(instance -> MemoryFiles.create(instance.temporaryDirectory()))
                    .toList();
            life.pass(SECOND);
            crashed.forEach(Instance::end);
            for (Instance instance : crashed) {
                if (life.bug == Life.Bug.DISK_GOES_BACK) {
                    instance.leftFiles = earlier.get(crashed.indexOf(instance));
                }
                life.pass(life.between(0, 12 * SECOND / crashed.size()));
                life.restart(instance, true);
            }
        }
    },

    /** Destroys any subset with its files. */
    LOST_MACHINES {
        @Override
        void run(Life life) {
            life.allowLostMachines();
            life.some().forEach(life.chance(2) ? Instance::end : instance -> life.restart(instance, false));
            life.startSome(life.random.nextInt(life.instances.isEmpty() ? 1 : 0, 3));
        }
    },

    /** Starts new instances beside the old ones, and then kills all new ones. */
    BAD_IMAGE {
        @Override
        void run(Life life) {
            if (life.now() > 5 * SECOND || life.episodes.get(0) != this) {
                life.pass(185 * SECOND); // The promise is for instances whose own probation is over.
            }
            List<Instance> old = life.all();
            // Cluster version 4 has no probation, so several new instances could be the majority.
            List<Instance> bad = life.startSome(life.writesBackups ? 1 : life.random.nextInt(1, 5));
            life.pass(life.between(0, 8 * SECOND));
            bad.forEach(Instance::end);
            awaitService(life, old, old.size());
        }
    },

    /** Destroys all instances. The next processes read a key at startup, and are killed if that takes a few seconds. */
    CRASH_LOOP {
        @Override
        void run(Life life) {
            life.allowLostMachines();
            life.all().forEach(Instance::end);
            Instance instance = life.startSome(1).get(0);
            for (int attempt = 0; !readsAtStartup(life, instance); attempt++) {
                life.check(attempt < 40, () -> "the crash loop does not end");
                instance = life.restart(instance, life.chance(2));
            }
        }
    },

    /** Cuts one of several instances off. One side must then serve all keys. */
    PARTITION {
        @Override
        void run(Life life) {
            growToTwo(life);
            life.isolate(List.of(life.pick(life.instances)));
            awaitService(life, life.all(), 1);
            life.pass(life.between(0, 15 * SECOND));
        }
    },

    /** Separates a lone instance from a new one while their groups are growing to two voters. */
    PARTITION_WHILE_JOINING {
        @Override
        void run(Life life) {
            life.stopAndWait(life.all().subList(1, life.instances.size()));
            life.settle();
            List<Instance> added = life.startSome(1);
            EmbeddedNode old = (EmbeddedNode) life.instances.get(0).node;
            life.awaitClosely(() -> old.hosts().values().stream()
                    .anyMatch(host -> host.group()
                                    .status()
                                    .committedConfiguration()
                                    .voters()
                                    .size()
                            > 1));
            life.threads.sleep(life.between(0, life.chance(2) ? 5 * MILLI : 500 * MILLI));
            life.isolate(added);
            awaitService(life, life.all(), 1);
        }
    },

    /** Pauses one instance. */
    PAUSE {
        @Override
        void run(Life life) {
            life.pick(life.instances).setPaused(true);
            life.pass(life.between(0, 25 * SECOND));
        }
    },

    /** Pauses or cuts off all instances until a successor serves. Calls are waiting when the old instances continue. */
    LONG_PAUSE {
        @Override
        void run(Life life) {
            life.allowLostMachines();
            List<Instance> old = life.all();
            old.forEach(instance -> life.counters.callAll(instance, true));
            life.threads.sleep(life.between(0, 10 * MILLI));
            if (life.allWait(old.size() == 1 ? MeetingPlaceWait.WHEN_ALONE : MeetingPlaceWait.ALWAYS)
                    && life.chance(2)) {
                life.isolate(old);
                old.forEach(instance -> instance.databaseFault = SimulatedDatabase.Fault.DOWN);
            } else {
                old.forEach(instance -> instance.setPaused(true));
            }
            List<Instance> successors = life.startSome(1);
            life.awaitReady(successors);
            awaitService(life, successors, 1);
            old.forEach(instance -> life.counters.callAll(instance, life.chance(2)));
        }
    },

    /** Disturbs the meeting place, while the cluster must keep serving unless its writes wait. */
    DATABASE_OUTAGE {
        @Override
        void run(Life life) {
            SimulatedDatabase.Fault fault = life.pick(List.of(SimulatedDatabase.Fault.values()));
            life.await(
                    "a former instance stays in the record",
                    60 * SECOND,
                    () -> life.database.values("instance").size() == life.instances.size()
                            ? null
                            : life.database.lines().toString());
            life.pass(3 * SECOND);
            life.instances.forEach(instance -> instance.databaseFault = fault);
            life.pass(life.between(0, 20 * SECOND));
            MeetingPlaceWait waiting =
                    life.instances.size() == 1 ? MeetingPlaceWait.WHEN_ALONE : MeetingPlaceWait.ALWAYS;
            if (Collections.max(life.waits).compareTo(waiting) < 0) {
                awaitService(life, life.all(), life.instances.size());
            }
        }
    },

    /** Empties the meeting place, or restores a dump from before a change of the instances. */
    RESTORED_DUMP {
        @Override
        void run(Life life) {
            SimulatedDatabase dump = life.chance(4) ? new SimulatedDatabase(life) : life.database.dump();
            SCALING.run(life);
            life.settle();
            life.trace("the meeting place goes back");
            life.database.restore(dump);
            life.pass(5 * SECOND);
        }
    },

    /** Starts an instance on a copy of the meeting place, which must not get into the cluster. */
    COPIED_DATABASE {
        @Override
        void run(Life life) {
            Instance staging = life.startOutsider(life.database.dump(), false);
            life.await(
                    "an instance from a copy is not refused",
                    20 * SECOND,
                    () -> staging.failure == null ? staging.toString() : null);
            staging.end();
        }
    },

    /** Injects overlapping faults. */
    CHAOS {
        @Override
        void run(Life life) {
            life.chaos.run();
        }
    };

    /** The episodes without faults, during which the log must continue without a gap. */
    static final Set<Episode> PLANNED = Set.of(ROLLOUT, CHANGED_WAIT, REPLACEMENT, SCALING, SCALING_TO_ZERO);

    abstract void run(Life life);

    /** Lets the log collect segments, and sometimes a spare base. */
    private static void age(Life life) {
        life.pass(life.between(0, 25 * SECOND));
    }

    private static void growToTwo(Life life) {
        if (life.instances.size() == 1) {
            life.startSome(1);
            life.settle();
        }
    }

    private static void awaitService(Life life, List<Instance> some, int least) {
        life.await(
                "the remaining instances do not serve",
                20 * SECOND,
                () -> life.serving(some) >= least ? null : some.toString());
    }

    private static boolean readsAtStartup(Life life, Instance instance) {
        CompletableFuture<Boolean> read = new CompletableFuture<>();
        life.pass(SECOND);
        instance.soon(() -> {
            try {
                instance.node.store().transact(transaction -> transaction.get(Bytes.utf8("a")));
                read.complete(true);
            } catch (ElastickvException e) {
                life.trace(instance + " cannot read: " + e.getMessage());
            }
        });
        life.pass(life.between(4 * SECOND, 8 * SECOND));
        return read.isDone();
    }
}
