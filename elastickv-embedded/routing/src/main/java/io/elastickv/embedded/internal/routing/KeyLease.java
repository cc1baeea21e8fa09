package io.elastickv.embedded.internal.routing;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.raft.KeyGrants;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.core.model.NodeLeases;
import io.elastickv.embedded.internal.routing.KeyLeaseProtocol.Fetched;
import io.elastickv.embedded.internal.routing.KeyLeaseProtocol.Opened;
import io.elastickv.embedded.internal.transport.RpcCallback;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * This node's lease on some keys of one shard (ADR 0097). The lease collects the grants of a majority, beginning with
 * the leader's, and then fetches keys from the leader. One request is in flight at a time, and any failure ends the
 * lease. Used on one event loop, except for {@link #read}, {@link #hasLostHotKey} and {@link #readMillis}.
 */
final class KeyLease {
    static final int MAX_KEYS = 256;

    private static final long SWEEP_NANOS = 1_000_000_000L;

    /** How far the horizon is ahead of the leader's clock. Each sweep moves the horizon. */
    private static final long HORIZON_MILLIS = 3_000;

    /** The distance of the horizon while a value is about to expire. The horizon then moves in short steps. */
    private static final long NEAR_HORIZON_MILLIS = 500;

    private static final long STEP_NANOS = 200_000_000L;

    /** How long a node lease may stay invalid before this node looks for other grantors. */
    private static final long PATIENCE_NANOS = 400_000_000L;

    private static final long PAUSE_AFTER_END_NANOS = 100_000_000L;
    private static final int IDLE_SWEEPS = 10;
    private static final int STALLED_SWEEPS = 3;

    final long number;
    final EventLoop loop;

    private final KeyLeases node;
    private final ShardRoute route;
    private final LeasedKeys keys;
    private final Set<Bytes> wanted = new LinkedHashSet<>();

    /** The nodes that were asked for a grant, beginning with the leader. */
    private final Map<String, NodeLeases.Held> grantors = new LinkedHashMap<>();

    /** The node leases of the majority, beginning with the leader's. Empty unless the lease is active. */
    private volatile List<NodeLeases.Held> majority = List.of();

    /** No value that expires by this time is used. The leader revokes the lease before the log reaches this time. */
    private volatile long horizonMillis;

    /** The leader's clock minus this node's monotonic clock. */
    private volatile long offsetMillis;

    private KeyGrants.@Nullable Electorate electorate;
    private boolean asking;
    private boolean horizonIsDue;
    private boolean stepIsPlanned;
    private boolean ended;
    private @Nullable Long invalidSinceNanos;
    private int idleSweeps;
    private int stalledSweeps;
    private long seenShortages;

    KeyLease(KeyLeases node, ShardRoute route, EventLoop loop, long number) {
        this.node = node;
        this.route = route;
        this.loop = loop;
        this.number = number;
        this.keys = new LeasedKeys(node);
        this.seenShortages = node.shortages();
        loop.tickAt(this::sweep, loop.nowNanos() + SWEEP_NANOS);
    }

    /** Returns the linearizable value of a key, or null. The same object is returned while the key is unchanged. */
    QueryResult.@Nullable Value read(byte[] key, boolean counts) {
        LeasedKeys.Entry entry = keys.get(key);
        QueryResult.Value found = entry == null ? null : entry.value();
        if (entry == null || found == null || !isValid() || entry.hasChanged()) {
            return null;
        }
        boolean expires = LeasedKeys.expiresBy(found.value(), Long.MAX_VALUE);
        if (expires && LeasedKeys.expiresBy(found.value(), Math.max(horizonMillis, readMillis()))) {
            return null;
        }
        if (counts) {
            entry.countRead();
        }
        return found;
    }

    /** Returns whether a write has ended a key's lease after many reads. */
    boolean hasLostHotKey(byte[] key) {
        LeasedKeys.Entry entry = keys.get(key);
        return entry != null && entry.hasChanged() && entry.wasWorthwhile();
    }

    /** Returns an estimate of the leader's clock. */
    long readMillis() {
        long nowNanos = loop.readNanos();
        List<NodeLeases.Held> leases = majority;
        return Math.max(
                offsetMillis + nowNanos / 1_000_000,
                leases.isEmpty() ? 0 : leases.get(0).grantorMillis(nowNanos));
    }

    private boolean isValid() {
        List<NodeLeases.Held> leases = majority;
        for (int i = 0; i < leases.size(); i++) {
            if (!leases.get(i).isValid()) {
                return false;
            }
        }
        return !leases.isEmpty();
    }

    void want(Bytes key) {
        if (hasLostGrantor()) {
            end();
        } else if (wanted.size() < MAX_KEYS) {
            wanted.add(key);
        }
        advance();
    }

    private boolean hasLostGrantor() {
        if (majority.isEmpty() || isValid()) {
            invalidSinceNanos = null;
            return false;
        }
        long sinceNanos = invalidSinceNanos == null ? loop.nowNanos() : invalidSinceNanos;
        invalidSinceNanos = sinceNanos;
        return loop.nowNanos() - sinceNanos >= PATIENCE_NANOS;
    }

    /** Drops some parts, or the whole lease if the list is empty. */
    void invalidate(List<Integer> parts) {
        parts.forEach(keys::invalidate);
        if (parts.isEmpty()) {
            end();
        }
    }

    private void advance() {
        if (asking || ended) {
            return;
        }
        if (electorate == null) {
            askLeader();
        } else if (grantors.size() <= electorate.voters().size() / 2) {
            askFollower(electorate);
        } else {
            if (majority.isEmpty()) {
                majority = List.copyOf(grantors.values());
            }
            fetch();
        }
    }

    private void askLeader() {
        String leader = route.leader();
        NodeLeases.Held lease = leader == null ? null : node.nodeLeases.heldFrom(leader);
        if (leader != null && lease != null) {
            grantors.put(leader, lease);
            ask(leader, new KeyLeaseProtocol.Open(lease.epoch()), Opened::read, opened -> {
                electorate = opened.electorate();
                noteTime(opened.leaderMillis());
            });
        }
    }

    private void askFollower(KeyGrants.Electorate all) {
        // Each lease asks the voters in a different order, in case one voter keeps refusing.
        List<String> voters = new ArrayList<>(all.voters());
        Collections.rotate(voters, Long.hashCode(number * 0x9E3779B97F4A7C15L));
        for (String voter : voters) {
            String name = MemberId.node(voter);
            NodeLeases.Held lease = grantors.containsKey(name) ? null : node.nodeLeases.heldFrom(name);
            if (lease != null) {
                grantors.put(name, lease);
                ask(
                        name,
                        new KeyLeaseProtocol.Support(lease.epoch(), all.term(), voter),
                        ByteReader::getByte,
                        ok -> {});
                return;
            }
        }
    }

    private void fetch() {
        List<LeasedKeys.Entry> added = wanted.stream()
                .map(key -> keys.add(key, horizonMillis))
                .filter(Objects::nonNull)
                .toList();
        wanted.clear();
        if (added.isEmpty() && !horizonIsDue) {
            return;
        }
        horizonIsDue = false;
        long horizon = Math.max(horizonMillis, nextHorizon());
        horizonMillis = horizon;
        KeyLeaseProtocol.Fetch request = new KeyLeaseProtocol.Fetch(
                horizon,
                node.maxValueBytes,
                keys.takeDropped(),
                added.stream().map(LeasedKeys.Entry::key).toList());
        ask(grantors.keySet().iterator().next(), request, Fetched::read, answer -> store(added, answer));
    }

    private long nextHorizon() {
        long nowMillis = readMillis();
        if (keys.firstExpiryMillis() > nowMillis + HORIZON_MILLIS) {
            return nowMillis + HORIZON_MILLIS;
        }
        if (!stepIsPlanned) {
            stepIsPlanned = true;
            loop.tickAt(this::step, loop.nowNanos() + STEP_NANOS);
        }
        return nowMillis + NEAR_HORIZON_MILLIS;
    }

    private void step(long unusedNanos) {
        stepIsPlanned = false;
        horizonIsDue = true;
        advance();
    }

    private void store(List<LeasedKeys.Entry> added, Fetched answer) {
        noteTime(answer.leaderMillis());
        if (isValid()) {
            stalledSweeps = 0;
            invalidSinceNanos = null;
        }
        if (answer.full()) {
            node.countShortage();
        }
        for (int i = 0; i < added.size(); i++) {
            if (i < answer.values().size()) {
                keys.fill(added.get(i), answer.values().get(i).orElse(null));
            } else if (answer.full()) {
                keys.fill(added.get(i), null);
            } else {
                keys.remove(added.get(i));
            }
        }
    }

    private void noteTime(long leaderMillis) {
        offsetMillis = leaderMillis - loop.nowNanos() / 1_000_000;
    }

    private <T> void ask(
            String grantor, KeyLeaseProtocol.Action action, Function<ByteReader, T> decoder, Consumer<T> accepted) {
        asking = true;
        Consumer<@Nullable T> outcome = answer -> loop.executeUnlessEnded(() -> {
            if (answer == null) {
                end();
            } else if (!ended) {
                accepted.accept(answer);
                asking = false;
                advance();
            }
        });
        send(
                grantor,
                action,
                RpcCallback.of(
                        bytes -> outcome.accept(
                                bytes.hasRemaining() ? ByteReader.decode("key lease answer", bytes, decoder) : null),
                        failure -> outcome.accept(null)));
    }

    private void send(String grantor, KeyLeaseProtocol.Action action, RpcCallback callback) {
        byte[] request = ByteWriter.encode(new KeyLeaseProtocol.Request(route.id(), number, action));
        node.rpc.call(grantor, RpcMethods.KEY_LEASE, request, KeyLeaseProtocol.TIMEOUT_NANOS, callback);
    }

    private void sweep(long nowNanos) {
        if (ended) {
            return;
        }
        loop.tickAt(this::sweep, nowNanos + SWEEP_NANOS);
        long shortages = node.shortages();
        if (keys.sweep(horizonMillis, shortages != seenShortages)) {
            idleSweeps = 0;
            grantors.values().forEach(NodeLeases.Held::keep);
        }
        seenShortages = shortages;
        if (++idleSweeps > IDLE_SWEEPS || ++stalledSweeps >= STALLED_SWEEPS) {
            end();
        }
        horizonIsDue = true;
        advance();
    }

    private void end() {
        if (!ended) {
            ended = true;
            majority = List.of();
            // The pause limits the requests to a shard that refuses or revokes every lease.
            loop.tickAt(
                    _ -> {
                        keys.clear();
                        node.remove(route.id(), this);
                    },
                    loop.nowNanos() + PAUSE_AFTER_END_NANOS);
            grantors.keySet().forEach(grantor -> send(grantor, new KeyLeaseProtocol.Return(), RpcCallback.IGNORED));
        }
    }
}
