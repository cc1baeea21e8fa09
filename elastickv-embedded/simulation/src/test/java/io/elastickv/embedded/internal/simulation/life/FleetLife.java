package io.elastickv.embedded.internal.simulation.life;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;
import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;

import io.elastickv.embedded.MeetingPlaceWait;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.LogLimits;
import io.elastickv.embedded.internal.node.EmbeddedNode;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.ReplicaGroup;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A random life that checks the promise of {@code when-alone}: regular stops and starts, together with the loss of one
 * machine or zone at any moment, lose no acknowledged write and need no operator.
 */
final class FleetLife {
    static final String NEEDS_MEETING_PLACE = "a spread cluster does not serve without the meeting place";

    /** Small fleets are cheaper to simulate, and lose their majority more often. */
    private static final List<Integer> SIZES = List.of(1, 1, 1, 2, 2, 2, 2, 3, 3, 3, 3, 4, 4, 5);

    static final int MAX_SIZE = 12;

    private enum Change {
        NONE,
        ROLLOUT,
        SCALE_IN,
        SCALE_OUT,
        /** Changes the size several times without waiting, sometimes during a rollout. */
        AUTOSCALING,
        /** Stops all instances of a machine. */
        DRAIN,
        /** Stops all instances before the next ones start. */
        RECREATE
    }

    final Life life;
    final int size;
    final Outage.Kind kind;

    private final Deployment deployment;
    private final StringBuilder story = new StringBuilder();
    private int episodes;
    private boolean lossIsDue;
    private boolean returnIsDue;

    /** Creates a life that begins with {@code instances} instances, or with 1 to 12 if that number is 0. */
    FleetLife(long seed, int instances, Life.Bug bug, boolean traced) {
        life = new Life(seed, bug, traced);
        size = instances > 0 ? instances : life.chance(10) ? life.random.nextInt(6, MAX_SIZE + 1) : life.pick(SIZES);
        kind = life.pick(List.of(Outage.Kind.values()));
        promise(life);
        life.shards = life.random.nextInt(1, 4) + size / 4;
        life.acceptsLoss = life.chance(8);
        life.hasLargeShards = life.chance(5);
        life.generatesSecret = false; // Deriving the keys costs more than a whole life.
        life.hasTraffic = life.chance(3);
        life.backupInterval = Duration.ofSeconds(life.chance(8) ? 10 : 900);
        life.logLimits = life.chance(2) ? LogLimits.DEFAULT : life.logLimits;
        deployment = new Deployment(
                life,
                new Scheduler(
                        life,
                        life.pick(List.of(Scheduler.Policy.values())),
                        life.pick(List.of(0, 0, 1, 2, 3, 3)),
                        life.random.nextInt(1, size + 3),
                        life.pick(List.of(1, 2, 3, MAX_SIZE))));
    }

    /** Gives a life the settings and the checks of the promise. */
    static void promise(Life life) {
        life.waits = List.of(MeetingPlaceWait.WHEN_ALONE);
        life.writesBackups = false;
        life.hasSmallWriteAheadLog = false;
        life.checks.forbidsWordOfLoss = true;
        life.downtime.watch();
    }

    /** Runs the life, and returns the first violation, or null. */
    @Nullable
    Throwable run() {
        return life.run(() -> {
            tell(size + " instances");
            life.trace(deployment.scheduler + ", " + life.describeSettings());
            deployment.found(size);
            for (int left = size <= MAX_SIZE && life.chance(6) ? 2 : 1; left > 0; left--) {
                runEpisode();
            }
            if (life.chance(4)) {
                checkIndependence();
            }
        });
    }

    private void runEpisode() {
        Change change = size <= MAX_SIZE && life.chance(4) ? Change.ROLLOUT : life.pick(List.of(Change.values()));
        life.copyNanos = life.hasLargeShards ? life.between(5 * SECOND, 29 * SECOND) : 0;
        tell(change + (life.copyNanos > 0 ? " with copies of " + life.copyNanos / SECOND + " s" : ""));
        life.checks.failureIsAllowed = true;
        life.traffic.reshapes = life.chance(2);
        lossIsDue = change == Change.NONE || !life.chance(12);
        long latestNanos = planLoss(change);
        apply(change);
        while (lossIsDue && life.now() < latestNanos && deployment.obstacle() != null) {
            life.pass(life.between(0, SECOND));
        }
        life.pass(lossIsDue ? life.between(0, SECOND) : 0);
        lose(null);
        if (size > MAX_SIZE && !life.chance(4)) {
            deployment.abandonRollout(); // The rest of a large rollout is expensive, and has no fault.
        }
        life.traffic.reshapes = false;
        // Slow copies matter for the stops around the loss. Afterwards, they would only make the life expensive.
        long slowUntilNanos = life.now() + 30 * SECOND;
        while (returnIsDue || (life.now() < slowUntilNanos && deployment.obstacle() != null)) {
            life.pass(SECOND / 2);
        }
        if (life.copyNanos > 0) {
            life.downtime.disturbed();
            life.copyNanos = 0;
        }
        deployment.awaitComplete();
        life.settle();
        if (life.hasTraffic) {
            life.traffic.audit(life.pick(life.instances));
        }
    }

    private void apply(Change change) {
        int now = deployment.replicas;
        int most = Math.min(Math.max(size, MAX_SIZE), 2 * now + 1);
        switch (change) {
            case NONE -> {}
            case ROLLOUT -> {
                deployment.surgePercent = life.pick(List.of(0, 25, 25, 100));
                deployment.unavailablePercent = life.pick(List.of(size > MAX_SIZE ? 25 : 0, 25, 25, 50));
                deployment.rollOut();
            }
            case SCALE_IN -> deployment.scaleTo(life.random.nextInt(1, Math.max(2, now)));
            case SCALE_OUT -> deployment.scaleTo(Math.min(most, now + life.random.nextInt(1, now + 2)));
            case AUTOSCALING -> {
                apply(life.chance(4) ? Change.ROLLOUT : Change.NONE);
                for (int left = life.random.nextInt(1, 3); left > 0; left--) {
                    deployment.scaleTo(life.random.nextInt(most + 1));
                    life.pass(life.between(0, 6 * SECOND));
                }
                deployment.scaleTo(life.random.nextInt(1, now + 1));
            }
            case DRAIN -> {
                Machine drained = life.pick(life.instances).machine;
                deployment.scheduler.remove(drained);
                life.all().stream().filter(one -> one.machine.equals(drained)).forEach(Instance::stop);
            }
            case RECREATE -> {
                deployment.scaleTo(0);
                deployment.awaitComplete();
                deployment.scaleTo(now);
            }
        }
    }

    /** Plans the loss for a random time or a critical moment, and returns until when the loss may be put off. */
    private long planLoss(Change change) {
        long spanNanos = life.copyNanos > 0 ? 40 * SECOND : 8 * SECOND;
        int episode = ++episodes;
        if (life.chance(3)) {
            loseAfter(life.between(0, spanNanos), null, episode);
            return life.now() + spanNanos;
        }
        Moment wanted = life.chance(3) ? Moment.MEMBERSHIP_CHANGE : life.pick(List.of(Moment.values()));
        int rarity = wanted == Moment.MEMBERSHIP_CHANGE ? life.random.nextInt(1, 12 * size) : 2;
        life.onMoment = (moment, instance) -> {
            if (moment == wanted && life.chance(rarity)) {
                life.onMoment = (later, other) -> {};
                long nanos = life.between(0, life.pick(List.of(2 * MILLI, 30 * MILLI, 500 * MILLI)));
                loseAfter(nanos, life.chance(2) ? instance : null, episode);
            }
        };
        if (wanted == Moment.SPLIT_OR_MERGE) {
            Instance asking = life.pick(life.instances);
            asking.after(change == Change.NONE ? 0 : life.between(0, SECOND), () -> life.traffic.tryReshape(asking));
        }
        return life.now() + 2 * spanNanos;
    }

    private void loseAfter(long nanos, @Nullable Instance target, int episode) {
        life.threads.time.after(nanos, () -> {
            if (episode == episodes) {
                lose(target);
            }
        });
    }

    /** Loses the machine or the zone of the target, or of any instance, unless the episode has had its loss. */
    private void lose(@Nullable Instance target) {
        boolean loses = lossIsDue && !life.instances.isEmpty();
        lossIsDue = false;
        if (!loses) {
            return;
        }
        Machine machine = (life.instances.contains(target) ? target : life.pick(life.instances)).machine;
        boolean ofZone = life.readyZones.size() > 1 && !life.chance(3);
        Outage outage = ofZone ? Outage.ofZone(life, machine.zone(), kind) : Outage.ofMachine(life, machine, kind);
        tell((ofZone ? "zone " : "machine ") + kind + " at " + life.now() / SECOND + " s");
        deployment.scheduler.remove(machine);
        if (ofZone) {
            deployment.scheduler.removeZone(machine.zone());
        }
        deployment.unnoticed =
                (int) outage.victims.stream().filter(one -> !one.stopping).count();
        life.threads.time.after(
                life.between(0, life.chance(8) ? 40 * SECOND : 3 * SECOND), () -> deployment.unnoticed = 0);
        returnIsDue = outage.canEnd();
        if (returnIsDue) {
            life.threads.time.after(life.between(life.chance(2) ? 0 : 12 * SECOND, 20 * SECOND), () -> {
                deployment.unnoticed = 0;
                returnIsDue = false;
                outage.end();
            });
        }
    }

    /** Requires that a cluster whose voters are all apart serves while the meeting place is down. */
    private void checkIndependence() {
        if (!isSpread()) {
            return;
        }
        // A node that accepts losses needs the meeting place until the record has dropped the lost instances.
        life.pass((life.acceptsLoss ? 15 : 3) * SECOND);
        if (life.checks.unsettled() != null || !isSpread()) {
            return;
        }
        tell("the meeting place is down");
        life.instances.forEach(instance -> instance.databaseFault = SimulatedDatabase.Fault.DOWN);
        // A leader needs up to 4 s to notice the outage, and may meanwhile add a second voter in one zone.
        AtomicBoolean exposed = new AtomicBoolean();
        life.threads.time.after(
                4 * SECOND, () -> exposed.set(!isSpread(group -> group.members().configuration())));
        life.pass(life.between(0, 12 * SECOND));
        life.check(life.serving(life.all()) == life.instances.size() || exposed.get(), () -> NEEDS_MEETING_PLACE);
    }

    private boolean isSpread() {
        return isSpread(group -> group.status().committedConfiguration());
    }

    private boolean isSpread(Function<ReplicaGroup, Configuration> members) {
        boolean zonesCount = life.startedZones().size() > 1;
        Map<String, String> domains = life.instances.stream()
                .collect(Collectors.toMap(
                        one -> one.node.name(), one -> zonesCount ? one.machine.zone() : one.machine.name()));
        return life.instances.stream()
                .flatMap(instance -> ((EmbeddedNode) instance.node).hosts().values().stream())
                .map(host -> members.apply(host.group()).voters())
                .allMatch(voters -> voters.size() > 1
                        && voters.stream()
                                        .map(MemberId::node)
                                        .map(domains::get)
                                        .distinct()
                                        .count()
                                == voters.size());
    }

    private void tell(String event) {
        life.trace("FLEET " + event);
        story.append(story.isEmpty() ? "" : ", ").append(event);
    }

    @Override
    public String toString() {
        return story.toString();
    }
}
