package io.elastickv.embedded.internal.simulation.life;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;
import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;

import io.elastickv.api.Bytes;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.ShippedLog;
import java.time.Instant;
import java.util.Map;
import java.util.TreeMap;

/** Damages the meeting place of a settled cluster that ships its log, and checks the outcome against ADR 0094. */
final class DamageScenarios {
    static final String UNREPAIRED = "a verified log is damaged";
    static final String TOO_OLD = "the restored state is older than the damage requires";

    private DamageScenarios() {}

    /** Requires that the next complete verification leaves only states that can be restored. */
    static void beforeVerification(Life life, Damage damage) {
        life.log.awaitShipped(10 * SECOND);
        damage.inject(life);
        Instant damaged = Instant.ofEpochMilli(
                life.instances.stream().mapToLong(Instance::wallMillis).max().orElseThrow());
        // Where requests are billed, each stream may wait for ten seconds.
        long yieldNanos = life.billsRequests ? 600 * SECOND : 0;
        life.await(
                "the log is not verified",
                90 * SECOND + 2 * life.maxClockErrorMillis * MILLI + yieldNanos,
                () -> life.instances.stream()
                                .flatMap(instance -> instance.node.statistics().lastLogVerification().stream())
                                .anyMatch(damaged::isBefore)
                        ? null
                        : "since " + damaged);
        // The cluster's record and the copy of the head are repaired on other threads.
        life.await(UNREPAIRED, 5 * SECOND, life.log::damage);
        life.settle();
    }

    /** Requires that a regular stop soon after the damage loses nothing. */
    static void beforeStop(Life life, Damage damage) {
        life.log.awaitShipped(10 * SECOND);
        damage.inject(life);
        life.pass(life.chance(2) ? 0 : life.between(0, 3 * SECOND));
        life.stopAndWait(life.all());
        life.startSettled(life.random.nextInt(1, 3));
    }

    /** Permits a reported loss only where the remaining objects lack writes, or cannot prove that they lack none. */
    static void afterStop(Life life, Damage damage) {
        life.stopAndWait(life.all());
        ShippedLog intact = life.log.read();
        damage.inject(life);
        boolean hasAll = life.log.reachesEnd(intact);
        Map<Bytes, Long> least = hasAll ? life.counters.acknowledged() : life.log.newestRemaining(intact);
        life.checks.failureIsAllowed = damage.part() == Damage.Part.RECORD;
        if (!hasAll || damage.part() == Damage.Part.RECORD || damage.part() == Damage.Part.HEAD) {
            life.allowLoss();
        }
        if (life.bug == Life.Bug.RESTORE_SKIPS_INTACT_SEGMENTS) {
            life.database.streams.keySet().removeIf(name -> !name.contains("-base"));
        } else if (life.bug == Life.Bug.OLD_HEAD_REPLACES_A_DAMAGED_ONE) {
            life.database.logRecords.put("log", life.log.firstHead);
            life.database.logRecords.remove("log-copy");
        }

        boolean wasIdle = life.isIdle;
        life.isIdle = true; // New increments would hide the missing ones.
        life.awaitReady(life.startSome(life.random.nextInt(1, 3)));
        Instance next = life.instances.get(0);
        new TreeMap<>(least).forEach((key, value) -> {
            long restored = Traffic.number(
                    next.ask(node -> next.join(node.asyncStore().get(key))).map(VersionedValue::value));
            life.check(restored >= value, () -> TOO_OLD + ": " + restored + " instead of " + value);
        });
        life.isIdle = wasIdle;
        life.settle();
    }

    /** Breaks the first downloads of every stream during a restore, which must lose nothing. */
    static void breakDownloads(Life life, int successors) {
        life.stopAndWait(life.all());
        life.database.downloads.clear();
        life.database
                .streams
                .keySet()
                .forEach(name -> life.database.brokenDownloads.put(name, life.random.nextInt(1, 4)));
        life.startSettled(successors);
        life.database.brokenDownloads.clear();
    }
}
