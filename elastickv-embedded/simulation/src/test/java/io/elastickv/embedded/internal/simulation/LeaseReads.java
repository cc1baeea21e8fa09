package io.elastickv.embedded.internal.simulation;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.PutOptions;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.command.query.RangeQuery;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.raft.core.model.Role;
import io.elastickv.embedded.internal.routing.Completion;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the read leases of production nodes in use, and checks that no read is stale. A change can reach a caller, a
 * watcher or a lock holder as soon as the first replica has applied it. From that moment, no read on any node may
 * return an older version, so all nodes read each changed key at exactly that moment.
 */
final class LeaseReads {
    static final String PROPERTY = "fresh reads";

    /** The situations that the seeds must reach. */
    enum Situation {
        READ_ON_CALLERS_THREAD,
        RANGE_ON_CALLERS_THREAD,
        /** A lease holder read a key whose change another replica had just applied. */
        READ_AFTER_CHANGE,
        /** A lease holder read a key right after a watch event or a grant on any node. */
        READ_AFTER_WATCH_OR_LOCK,
        /** A node without a replica of the shard answered a read on the caller's thread. */
        READ_UNDER_KEY_LEASE,

        HOLDER_RECEIVED_SPLIT,
        HOLDER_RECEIVED_MERGE,
        /** A follower applied an entry that its leader had not committed. This needs no lease. */
        FOLLOWER_COMMIT
    }

    /** The group that owns a key, and the time at which the key expires, or 0. */
    private record Expiry(int group, long millis) {}

    /** The keys that this class writes. Their slots are in different quarters. */
    private static final List<Bytes> OWN_KEYS = Workload.keys("fresh{a}", "fresh{b}", "fresh{c}", "fresh{d}");

    /** Limits the calls that a process retries during an outage. */
    private static final int MAX_CALLS = 6;

    private static final long ABSENT = -1;

    final Map<Situation, Long> counts = new EnumMap<>(Situation.class);

    private final Simulation simulation;
    private final SplittableRandom random;

    /** The successive versions of each tracked key. */
    private final Map<Bytes, List<Long>> versions = new LinkedHashMap<>();

    private final Map<Bytes, Expiry> expiries = new HashMap<>();
    private final Map<SimProcess, Integer> calls = new HashMap<>();

    /** The holder that receives no messages of its group at present, while its node lease continues. */
    private @Nullable Replica cutOff;

    LeaseReads(Simulation simulation, SplittableRandom random) {
        this.simulation = simulation;
        this.random = random;
        OWN_KEYS.forEach(this::track);
        if (!simulation.scenario.services) {
            Keys.EVERYWHERE.forEach(key -> track(UnsafeBytes.wrap(key.bytes())));
        }
    }

    /** Includes a key in the checks, if the scenario has leases. The key must not have been written yet. */
    void track(Bytes key) {
        if (simulation.scenario.leases) {
            versions.putIfAbsent(key, new ArrayList<>(List.of(ABSENT)));
        }
    }

    /** Reads random keys and sometimes writes one, until the clients stop. A paused process reads as it resumes. */
    void keepCalling(SimProcess process) {
        process.after(simulation.scenario.pauseNanos(simulation.time.now()) + random.nextLong(200 * MILLI), () -> {
            if (!simulation.clientsActive) {
                return;
            }
            keepCalling(process);
            List<Bytes> keys = List.copyOf(versions.keySet());
            for (int i = 0; i < 3; i++) {
                check(process, keys.get(random.nextInt(keys.size())));
            }
            if (random.nextInt(8) == 0) {
                write(process, OWN_KEYS.get(random.nextInt(OWN_KEYS.size())));
            }
        });
    }

    /** Called when the first replica of a shard has applied an entry. */
    void applied(Replica replica, long index) {
        if (replica.core.role() != Role.LEADER) {
            Replica leader = simulation.leader(replica.groupId);
            if (leader != null
                    && leader.core.term() == replica.core.termAt(index)
                    && leader.core.commitIndex() < index) {
                count(Situation.FOLLOWER_COMMIT);
            }
        }
        if (cutOff != null && cutOff.groupId == replica.groupId) {
            OWN_KEYS.stream()
                    .filter(key -> owns(cutOff, key) && !owns(replica, key))
                    .forEach(key -> replica.process.after(5 * MILLI, () -> write(replica.process, key)));
        }
        versions.forEach((key, known) -> {
            if (!owns(replica, key)) {
                noteDeparture(replica, key, known);
            } else if (replica.machine.queryLocal(new Query.Get(key.toByteArray()), Long.MIN_VALUE)
                    instanceof QueryResult.Value value) {
                long expiresAtMillis = value.value() == null ? 0 : value.value().expiresAtMillis();
                expiries.put(key, new Expiry(replica.groupId, expiresAtMillis));
                if (versionOf(value) != known.get(known.size() - 1)) {
                    known.add(versionOf(value));
                    readEverywhere(key, Situation.READ_AFTER_CHANGE);
                }
            }
        });
    }

    /** The entry that moves a key to another shard has a timestamp, which may also make the key expire. */
    private void noteDeparture(Replica replica, Bytes key, List<Long> known) {
        Expiry expiry = expiries.get(key);
        if (expiry != null && expiry.group() == replica.groupId) {
            expiries.remove(key);
            if (expiry.millis() != 0 && replica.machine.logTimeMillis() >= expiry.millis()) {
                known.add(ABSENT);
            }
        }
    }

    /** Sometimes hides the commit of a split or a merge from a holder, while the new owner of the slots is written. */
    void holderReceived(Replica holder, Command command) {
        boolean splits = command instanceof OwnershipCommand.SplitShard;
        if (!splits && !(command instanceof OwnershipCommand.GiveSlots)) {
            return;
        }
        count(splits ? Situation.HOLDER_RECEIVED_SPLIT : Situation.HOLDER_RECEIVED_MERGE);

        if (cutOff == null && holder.core.role() != Role.LEADER && random.nextBoolean()) {
            cutOff = holder;
            simulation.time.after(250 * MILLI, () -> cutOff = null);
        }
    }

    boolean losesMessages(int group, String member) {
        return cutOff != null && cutOff.groupId == group && cutOff.member.equals(member);
    }

    /** Reads a tracked key on all nodes before any time passes, and counts the situation for each lease holder. */
    void readEverywhere(Bytes key, Situation situation) {
        if (!simulation.scenario.leases) {
            return;
        }
        for (Node node : simulation.present) {
            if (node.isRunning()) {
                SimProcess process = node.process();
                process.after(0, () -> {
                    if (check(process, key) && holdsLease(process, key)) {
                        count(situation);
                    }
                });
            }
        }
    }

    private static boolean holdsLease(SimProcess process, Bytes key) {
        return process.replicas.values().stream().anyMatch(replica -> replica.holdsLease() && owns(replica, key));
    }

    private static boolean owns(Replica replica, Bytes key) {
        return replica.groupId != Catalog.GROUP
                && replica.machine.ownership().slots().contains(KeySlot.of(key));
    }

    /** Starts a checked read if the process has room for a call, and returns whether it has. */
    private boolean check(SimProcess process, Bytes key) {
        if (!beginCall(process)) {
            return false;
        }
        List<Long> known = versions.get(key);
        int oldest = known.size() - 1;
        long beganNanos = simulation.time.now();
        Consumer<QueryResult> verify = result -> {
            endCall(process);
            long version = versionOf((QueryResult.Value) result);
            if (known.lastIndexOf(version) < oldest) {
                simulation.oracle.violated(
                        PROPERTY,
                        "a read of " + key.toUtf8() + " on " + process.node.name + " at " + beganNanos
                                + " ns returned version " + version + " instead of one of "
                                + known.subList(oldest, known.size()));
            }
        };
        read(
                process,
                KeySlot.of(key),
                new Query.Get(key.toByteArray()),
                Completion.of(verify, failure -> endCall(process)));
        return true;
    }

    /** Reads through the router of the process. The caller checks the result. */
    void read(SimProcess process, int slot, Query query, Completion<QueryResult> completion) {
        if (RouterReads.start(process.real.node, slot, query, completion)) {
            count(query instanceof RangeQuery ? Situation.RANGE_ON_CALLERS_THREAD : Situation.READ_ON_CALLERS_THREAD);
            if (query instanceof Query.Get get && !holdsLease(process, UnsafeBytes.wrap(get.key()))) {
                count(Situation.READ_UNDER_KEY_LEASE);
            }
        }
    }

    private void write(SimProcess process, Bytes key) {
        if (!beginCall(process)) {
            return;
        }
        PutOptions options = random.nextBoolean()
                ? PutOptions.defaults()
                : PutOptions.defaults()
                        .expireAfter(Duration.ofMillis(1 + random.nextInt(random.nextInt(4) == 0 ? 8_000 : 500)));
        process.real.node.asyncStore().put(key, key, options).whenComplete((result, failure) -> endCall(process));
    }

    private boolean beginCall(SimProcess process) {
        boolean begins = simulation.clientsActive && calls.getOrDefault(process, 0) < MAX_CALLS;
        if (begins) {
            calls.merge(process, 1, Integer::sum);
        }
        return begins;
    }

    private void endCall(SimProcess process) {
        calls.merge(process, -1, Integer::sum);
    }

    private static long versionOf(QueryResult.Value result) {
        return result.value() == null ? ABSENT : result.value().version();
    }

    private void count(Situation situation) {
        counts.merge(situation, 1L, Long::sum);
    }
}
