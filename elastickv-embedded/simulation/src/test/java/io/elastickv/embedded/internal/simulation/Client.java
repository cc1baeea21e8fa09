package io.elastickv.embedded.internal.simulation;

import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.routing.KnownOwners;
import io.elastickv.embedded.internal.simulation.Call.Kind;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * A simulated client that generates random operations. The client remembers its sessions, and the node that it believes
 * to lead each Raft group.
 */
final class Client {

    private final Simulation simulation;
    private final SplittableRandom random;
    private final int number;

    /** The client's endpoint number in the {@link Network}. */
    final int end;

    private final Map<Integer, Session> sessions = new HashMap<>();
    private final Map<Integer, Integer> leaders = new HashMap<>();

    /** The slot owners that the client knows, or null if the scenario has fixed shards. */
    final @Nullable KnownOwners owners;

    private final Map<Keys.Key, String> seen = new HashMap<>();
    private int values;

    /** The remaining reads of the client that reads all keys at the end of the simulation. */
    final ArrayDeque<Call> script = new ArrayDeque<>();

    final List<Lane> lanes = new ArrayList<>();

    /** The most recent expiring key, with its value, that the client saw as present. */
    @Nullable
    String expiringSeen;

    Client(Simulation simulation, int number, SplittableRandom random) {
        this.simulation = simulation;
        this.number = number;
        this.random = random;
        this.end = simulation.scenario.nodes + number;
        owners = simulation.scenario.elastic ? new KnownOwners(simulation.firstClaims()) : null;
    }

    Lane addLane(int onlyNode) {
        Lane lane = new Lane(simulation, this, 10 * number + lanes.size(), onlyNode, random.split());
        lanes.add(lane);
        return lane;
    }

    // ---- sessions

    Session session(int group) {
        return sessions.computeIfAbsent(group, g -> new Session());
    }

    void opened(int group, CommandResult.SessionOpened opened) {
        if (session(group).id == 0) {
            session(group).id = opened.sessionId();
            session(group).openedMillis = opened.openedMillis();
        }
    }

    void lost(Session session) {
        sessions.values().removeIf(each -> each == session);
    }

    // ---- choosing a node

    int target(int group, boolean reads) {
        int leader = leaders.getOrDefault(group, -1);
        if (leader < 0 || random.nextInt(reads ? 2 : 20) == 0) {
            return simulation.anyNode(random).number;
        }
        return leader;
    }

    void leaderIs(int group, @Nullable String hint) {
        leaders.put(group, hint == null ? -1 : simulation.numberOf(hint));
    }

    void forgetLeader(int group) {
        leaders.remove(group);
    }

    // ---- generating operations

    void saw(Keys.Key key, @Nullable String value) {
        if (value == null) {
            seen.remove(key);
        } else {
            seen.put(key, value);
            if (key.use() == Keys.Use.MAY_EXPIRE) {
                expiringSeen = key.name() + " = " + value;
            }
        }
    }

    Call nextCall() {
        boolean elastic = simulation.scenario.elastic;
        List<Keys.Key> keys = elastic ? Keys.EVERYWHERE : Keys.of(random.nextInt(simulation.scenario.groups));
        Keys.Key key = keys.get(random.nextInt(keys.size()));
        int dice = random.nextInt(100);
        if (simulation.isBusy() && key.use() == Keys.Use.MAY_EXPIRE) {
            key = keys.get(random.nextInt(4)); // Many concurrent expirations would overwhelm the checker.
        }
        if (dice == 0 && !elastic) {
            return new Call(Kind.MISROUTED, key, null, value(), 0);
        }
        switch (key.use()) {
            case COUNTER -> {
                return new Call(dice < 70 ? Kind.INCREMENT : Kind.GET, key, null, null, 0);
            }
            case PAIR -> {
                return dice < 50
                        ? new Call(Kind.PUT_PAIR, key, null, value(), 0)
                        : new Call(Kind.GET_PAIR, key, null, null, 0);
            }
            default -> {
                long ttl = key.use() == Keys.Use.MAY_EXPIRE ? 1 + random.nextLong(simulation.scenario.maxTtlMillis) : 0;
                if (dice < 40) {
                    return new Call(Kind.GET, key, null, null, 0);
                } else if (dice < 65) {
                    return new Call(Kind.PUT, key, null, value(), ttl);
                } else if (dice < 90) {
                    return new Call(Kind.CAS, key, seen.get(key), value(), ttl);
                }
                return new Call(Kind.DELETE, key, null, dice < 95 ? "previous" : null, 0);
            }
        }
    }

    /** Returns a unique value. */
    private String value() {
        String value = number + "." + values++;
        return random.nextInt(16) == 0 ? value + ".".repeat(random.nextInt(600)) : value;
    }

    void next(Lane lane) {
        Call call = script.poll();
        if (call != null) {
            lane.begin(call);
        }
    }
}
