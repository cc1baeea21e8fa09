package io.elastickv.embedded.internal.simulation.life;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;
import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.MeetingPlace;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.LogReplay;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.LogVerifier;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.RestorePoint;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.ShippedLog;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.Succession;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.SlotRanges;
import io.elastickv.embedded.internal.shared.MeetingStore;
import io.elastickv.embedded.internal.simulation.process.MemoryFiles;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Replays the log in the meeting place at random moments, and checks it against ADR 0087. */
final class StoredLogChecks {
    static final String EARLY_ACKNOWLEDGEMENT = "a complete log lacks an acknowledged write";
    static final String UNFENCED = "a fenced instance changes the log";

    /** Whether the life has damaged the log or set it back, and the cluster has not repaired the log yet. */
    boolean isTampered;

    /** How often the log has been interrupted, so that it needed a new base. */
    int gaps;

    /** The first head with a base. */
    MeetingPlace.@Nullable Entry firstHead;

    /** The present state of every head so far, with the newest first. */
    private final List<RestorePoint> stored = new ArrayList<>();

    /** The base before the present one, unless a gap separates the two. */
    private RestorePoint.@Nullable Base spare;

    private final Life life;
    private final Path scratch = MemoryFiles.create(null).resolve("snapshot");
    private @Nullable ShippedLog last;
    private long changedNanos;

    StoredLogChecks(Life life) {
        this.life = life;
    }

    ShippedLog read() {
        return read(life.database.new Inspection());
    }

    private static ShippedLog read(MeetingStore place) {
        try {
            return ShippedLog.read(place);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Is called after each write of one of the log's records. */
    void written(Instance writer, String name) {
        ShippedLog before = last;
        ShippedLog log = read();
        last = log;
        changedNanos = before != null && log.positions().equals(before.positions()) ? changedNanos : life.now();
        if (name.equals("log")) {
            noteHead(before, log);
        }
        if (life.isTraced() && (before == null || !describe(before).equals(describe(log)))) {
            life.trace(writer + " writes " + name + ": " + describe(log));
        }
        if (before == null || isTampered) {
            return;
        }
        gaps += before.hasBase() && !log.hasBase() ? 1 : 0;
        life.check(!writer.isTakenOver || log.positions().equals(before.positions()), () -> UNFENCED + ": " + writer);
        if (life.chance(life.bug == Life.Bug.NONE ? 25 : 2)) {
            life.threads.time.after(life.between(0, 100 * MILLI), this::check);
        }
    }

    private void noteHead(@Nullable ShippedLog before, ShippedLog log) {
        if (before == null || !before.hasBase() || !log.hasBase() || isTampered) {
            spare = null;
        } else if (!newest(before).base().equals(newest(log).base())) {
            spare = newest(before).base();
        }
        if (log.hasBase()) {
            stored.add(0, newest(log));
            firstHead = firstHead == null ? life.database.logRecords.get("log") : firstHead;
        }
    }

    /** Returns whether the remaining streams lead to the end of the log, from the present base or from the spare. */
    boolean reachesEnd(ShippedLog log) {
        RestorePoint end = newest(log);
        return countersAt(log, end).isPresent()
                || (spare != null
                        && countersAt(log, new RestorePoint(spare, end.endSegment(), end.millis()))
                                .isPresent());
    }

    /** Returns the counters of the newest state that any head has named, and whose streams are kept and intact. */
    Map<Bytes, Long> newestRemaining(ShippedLog log) {
        Set<String> kept = log.streams();
        return stored.stream()
                .filter(point -> kept.stream()
                        .anyMatch(name -> name.startsWith(point.base().name() + "-")))
                .flatMap(point -> countersAt(log, point).stream())
                .findFirst()
                .orElse(Map.of());
    }

    /** Returns the counters at the end of the log, or none if the log has no base. */
    Map<Bytes, Long> newestCounters() {
        ShippedLog log = read();
        return log.hasBase() ? countersAt(log, newest(log)).orElse(Map.of()) : Map.of();
    }

    Map<Bytes, Long> countersIn(Collection<ShardStateMachine> shards) {
        return life.counters.acknowledged().keySet().stream()
                .collect(Collectors.toMap(key -> key, key -> Traffic.number(valueIn(shards, key))));
    }

    /** Lets the next restore go wrong, if the life has such a bug. */
    void plantWrongRestore() {
        if (life.bug == Life.Bug.RESTORE_DISCARDS_ALL || life.bug == Life.Bug.RESTORE_TAKES_THE_OLDEST_STATE) {
            life.database.tamper();
            life.database.logRecords.clear();
            if (life.bug == Life.Bug.RESTORE_DISCARDS_ALL) {
                life.database.streams.clear();
            } else if (firstHead != null) {
                life.database.logRecords.put("log", firstHead);
            }
        }
    }

    /** Returns the counters of a state, or nothing if the state cannot be restored. */
    private Optional<Map<Bytes, Long>> countersAt(ShippedLog log, RestorePoint point) {
        try (LogReplay state = replay(log, point)) {
            return Optional.of(countersIn(state.shards()));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    /** Returns the names of the records and streams that a restore of the present state reads. */
    Set<String> readByRestore() {
        SimulatedDatabase.Inspection place = life.database.new Inspection();
        ShippedLog log = read(place);
        countersAt(log, newest(log));
        return place.readNames;
    }

    /** Describes the damage of a record or of a listed state, or returns null. */
    @Nullable
    String damage() {
        ShippedLog log = read();
        if (!isRestorable() || !life.database.logRecords.containsKey("log-copy")) {
            return describe(log) + " in " + life.database.logRecords.keySet();
        }
        try {
            for (RestorePoint point : log.points()) {
                replay(log, point).close();
            }
            return LogVerifier.onRequest(log).damage().stream()
                    .findFirst()
                    .map(Throwable::getMessage)
                    .orElse(null);
        } catch (IOException e) {
            return e.toString();
        }
    }

    /** Returns the records and streams without each of which none of the listed states could be restored. */
    List<String> indispensable() {
        return readByRestore().stream()
                .filter(name -> {
                    SimulatedDatabase rest = life.database.dump();
                    rest.logRecords.remove(name);
                    rest.streams.remove(name);
                    ShippedLog log = read(rest.new Inspection());
                    return log.points().stream()
                            .allMatch(point -> countersAt(log, point).isEmpty());
                })
                .toList();
    }

    private static String describe(ShippedLog log) {
        return log.cluster()
                + (log.hasBase() ? " with base " + newest(log).base().name() : " without a base") + ", marks "
                + log.positions().entrySet().stream()
                        .map(one -> one.getKey() + "=" + one.getValue().marked())
                        .toList();
    }

    private static RestorePoint newest(ShippedLog log) {
        return log.points().get(log.points().size() - 1);
    }

    /** Returns whether the running cluster can be restored from the log. */
    boolean isRestorable() {
        ShippedLog log = read();
        return log.hasBase() && life.database.values("cluster").contains(log.cluster());
    }

    /** Replays the log as it is now. */
    void check() {
        ShippedLog log = read();
        if (isTampered || log.points().isEmpty()) {
            return;
        }
        RestorePoint point = life.chance(4) && !life.database.hasLostStreams ? life.pick(log.points()) : newest(log);
        try (LogReplay state = replay(log, point)) {
            boolean mustHaveAll = isRestorable() && log.endsAt(point) && log.isCompleteFor(log.cluster());
            life.check(!mustHaveAll || has(state, life.counters.acknowledged()), () -> EARLY_ACKNOWLEDGEMENT);
        } catch (IOException e) {
            life.check(false, () -> "the log cannot be restored: " + e);
        }
    }

    /** Waits until the log has the writes that have been acknowledged so far. */
    void awaitShipped(long nanos) {
        // A call to the meeting place may still hang.
        long hangingNanos = life.instances.stream()
                .mapToLong(instance -> Math.max(0, instance.impairedUntilNanos - life.now()))
                .max()
                .orElse(0);
        Map<Bytes, Long> acknowledged = life.counters.acknowledged();
        life.await("the log does not catch up", hangingNanos + nanos, () -> {
            ShippedLog log = read();
            if (!isRestorable()) {
                return describe(log);
            }
            try (LogReplay state = replay(log, newest(log))) {
                return has(state, acknowledged) ? null : "a write is missing";
            } catch (IOException e) {
                return e.toString();
            }
        });
        isTampered = false;
    }

    /** Builds a state, and checks that it is a cut. */
    private LogReplay replay(ShippedLog log, RestorePoint point) throws IOException {
        LogReplay state = new LogReplay(Environment.SYSTEM, Runnable::run, scratch, new LogReplay.Host() {
            @Override
            public ShardStateMachine newMachine(int group) {
                return ShardStateMachine.create(
                        group, 1, SlotRanges.of(0, 0), StorageKind.HEAP, StorageOptions.DEFAULTS);
            }

            @Override
            public void checkRoom(long entries, long bytes) {}
        });
        state.load(log, point);
        new Succession(state, null).completeMerges();
        List<SlotRange> owned = state.shards().stream()
                .flatMap(shard -> shard.ownership().slots().ranges().stream())
                .toList();
        life.check(
                owned.stream().mapToInt(SlotRange::size).sum() == KeySlot.COUNT,
                () -> "the shards in the log own " + owned);
        life.traffic.checkCut(
                "the log",
                key -> valueIn(state.shards(), key),
                state.shards().stream()
                        .anyMatch(shard -> !shard.system().intents.isEmpty()));
        return state;
    }

    private static boolean has(LogReplay state, Map<Bytes, Long> counters) {
        return counters.entrySet().stream()
                .allMatch(least -> Traffic.number(valueIn(state.shards(), least.getKey())) >= least.getValue());
    }

    private static Optional<Bytes> valueIn(Collection<ShardStateMachine> shards, Bytes key) {
        int slot = KeySlot.of(key);
        return shards.stream()
                .filter(shard -> shard.ownership().slots().contains(slot))
                .findFirst()
                .map(shard -> shard.store().get(slot, key.toByteArray()))
                .map(found -> UnsafeBytes.wrap(found.value()));
    }

    /** Stops the clients, and requires that the writes to the meeting place end too. */
    void awaitSilence() {
        life.isIdle = true;
        changedNanos = life.now();
        // Two bases follow the last entry, and the period before the spare expires one interval later. The first
        // base waits longer if an instance with a later clock has written the previous base.
        long upkeepNanos = 3 * life.backupInterval.toNanos() + 10 * SECOND + 2 * life.maxClockErrorMillis * MILLI;
        life.await(
                "an idle cluster keeps writing",
                240 * SECOND + upkeepNanos,
                () -> life.now() - life.database.writtenNanos > life.backupInterval.toNanos() + 5 * SECOND
                        ? null
                        : read().positions().toString());
        life.check(
                life.database.writtenNanos - changedNanos < upkeepNanos,
                () -> "an idle cluster writes long after its last entry");
    }
}
