package io.elastickv.embedded.internal.lifecycle.membership;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.DirectoryReplacement;
import io.elastickv.embedded.internal.placement.catalog.Member;
import io.elastickv.embedded.internal.replicas.directory.Hello;
import io.elastickv.embedded.internal.replicas.directory.Identities;
import io.elastickv.embedded.internal.transport.PeerAddress;
import io.elastickv.embedded.internal.transport.RpcCallback;
import io.elastickv.embedded.internal.transport.RpcFailure;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/**
 * Simulates repeated restarts of all nodes of a cluster, in any order and on a slow network. Some nodes restart after a
 * crash, and some nodes have lost their data directories. A node that still has its directory is slow to read the
 * directory.
 *
 * <p>The expected outcome depends on which data directories survive:
 *
 * <ul>
 *   <li>If at least one directory survives, all nodes must end up in the original cluster. No node may join a different
 *       cluster in the meantime.
 *   <li>If all directories are lost, all nodes must end up together in one new cluster. No node may join a new cluster
 *       before the last directory is lost.
 * </ul>
 *
 * <p>Some runs also include nodes that joined after the cluster was founded. These runs cover the case in which every
 * founding node loses its data directory, so that only a running node that joined later still knows the original
 * cluster.
 *
 * <p>Time is virtual, and the seed determines the whole run.
 */
@Tag("simulation")
class FormationSimulationTest {

    private static final int SEEDS = 150;
    private static final int RESTARTS = 6;
    private static final long POLL_MILLIS = 100;
    private static final long GOSSIP_MILLIS = 1_000;
    /** The maximum interval at which a node contacts the members that it knows. */
    private static final int PING_MILLIS = 300;

    private static final int UNREACHABLE_MILLIS = 1_000;
    private static final long SETTLED_MILLIS = 30_000;

    private static final List<Logger> LOGGERS = List.of(
            (Logger) LoggerFactory.getLogger(Formation.class), (Logger) LoggerFactory.getLogger(Identities.class));

    @BeforeEach
    void silence() {
        LOGGERS.forEach(logger -> logger.setLevel(Level.OFF));
    }

    @AfterEach
    void speakAgain() {
        LOGGERS.forEach(logger -> logger.setLevel(null));
    }

    @Test
    void noClusterIsFormedWhileOneIsRemembered() {
        for (long seed = 0; seed < SEEDS; seed++) {
            new World(seed).run();
        }
    }

    private record Event(long at, long order, Runnable task) {}

    /** The state that survives a crash. */
    private static final class Directory {
        final String nodeId;

        @Nullable
        ClusterLayout layout;

        Directory(String nodeId) {
            this.nodeId = nodeId;
        }
    }

    private static final class World {

        private final long seed;
        private final Random random;
        private final PriorityQueue<Event> events =
                new PriorityQueue<>(Comparator.comparingLong(Event::at).thenComparingLong(Event::order));
        private final List<PeerAddress> addresses;
        /** The number of founding nodes. The other nodes joined later. */
        private final int seeds;

        private final Directory[] directories;
        private final @Nullable RunningNode[] running;
        private long now;
        private long order;
        private @Nullable String cluster;
        private int members;

        World(long seed) {
            this.seed = seed;
            this.random = new Random(seed);
            int nodes = 2 + random.nextInt(4);
            this.seeds = random.nextBoolean() ? nodes : 1 + random.nextInt(nodes - 1);
            this.members = seeds;
            this.addresses = IntStream.range(0, nodes)
                    .mapToObj(i -> new PeerAddress("h", 7801 + i))
                    .toList();
            this.directories = new Directory[nodes];
            this.running = new RunningNode[nodes];
            for (int i = 0; i < nodes; i++) {
                directories[i] = empty();
            }
        }

        private Directory empty() {
            return new Directory(String.format("%016x%016x", random.nextLong(), random.nextLong()));
        }

        void later(long millis, Runnable task) {
            events.add(new Event(now + millis, order++, task));
        }

        void run() {
            for (int restart = 0; restart <= RESTARTS; restart++) {
                startAll();
                long end = now + SETTLED_MILLIS;
                while (!events.isEmpty() && events.peek().at <= end) {
                    Event next = events.poll();
                    now = next.at;
                    next.task.run();
                }
                now = end;
                String what = "seed " + seed + ", start " + restart;
                for (int i = 0; i < members; i++) {
                    RunningNode started = running[i];
                    assertThat(started.refused)
                            .as("%s: n%s is refused", what, i)
                            .isNull();
                    assertThat(started.open).as("%s: n%s takes part", what, i).isTrue();
                }
                for (int i = 0; i < members; i++) {
                    stop(i);
                }
                grow();
                loseSome();
            }
        }

        private void grow() {
            if (members == directories.length) {
                return;
            }
            members = directories.length;
            List<Member> all = IntStream.range(0, members)
                    .mapToObj(i -> new Member(
                            "n" + i, "h", addresses.get(i).port(), directories[i].nodeId, i < seeds ? 0 : now))
                    .toList();
            ClusterLayout grown = Objects.requireNonNull(directories[0].layout).with(new ClusterLayout.Roster(7, all));
            for (Directory directory : directories) {
                directory.layout = grown;
            }
        }

        private void startAll() {
            // A node without a directory can learn about the cluster only from a running node.
            boolean seedsLost =
                    cluster != null && IntStream.range(0, seeds).allMatch(i -> directories[i].layout == null);
            int witness = seedsLost ? seeds + random.nextInt(members - seeds) : -1;
            for (int i = 0; i < members; i++) {
                int node = i;
                later(i == witness ? 0 : 1 + random.nextInt(random.nextBoolean() ? 50 : 5_000), () -> start(node));
                if (cluster != null && i != witness && random.nextInt(4) == 0) {
                    // Add an abrupt restart, but only if the cluster already exists. A cluster that is still forming
                    // would keep waiting for the member that disappeared.
                    later(random.nextInt(8_000), () -> {
                        if (running[node] != null) {
                            stop(node);
                            start(node);
                        }
                    });
                }
            }
        }

        /** Deletes a random selection of the directories, and only rarely all of them. */
        private void loseSome() {
            if (seeds < members) {
                boolean all = random.nextBoolean();
                for (int i = 0; i < seeds; i++) {
                    if (all || random.nextInt(3) == 0) {
                        directories[i] = empty();
                    }
                }
                return;
            }
            int kept = random.nextInt(10) == 0 ? -1 : random.nextInt(directories.length);
            for (int i = 0; i < directories.length; i++) {
                if (kept < 0 || (i != kept && random.nextInt(3) == 0)) {
                    directories[i] = empty();
                }
            }
            if (kept < 0) {
                cluster = null;
            } else if (random.nextInt(3) == 0) {
                later(random.nextInt(8_000), () -> loseTheLast(kept));
            }
        }

        /**
         * Deletes the last remaining data directory. At that time, the other nodes know that a cluster existed, but
         * have none of the cluster's data.
         */
        private void loseTheLast(int node) {
            boolean isLast = IntStream.range(0, directories.length)
                    .allMatch(i -> (i == node) == (directories[i].layout != null));
            if (isLast && running[node] != null) {
                stop(node);
                directories[node] = empty();
                cluster = null;
                later(3_000, () -> start(node));
            }
        }

        private void start(int node) {
            RunningNode started = new RunningNode(this, node, directories[node]);
            running[node] = started;
            started.begin();
        }

        private void stop(int node) {
            RunningNode started = running[node];
            started.ended = true;
            running[node] = null;
        }

        /** Records that a node has become a member of the cluster with this layout. */
        void entered(int node, ClusterLayout layout) {
            if (cluster == null) {
                cluster = layout.clusterIdText();
            }
            assertThat(layout.clusterIdText())
                    .as("seed %s: cluster of n%s at %s ms", seed, node, now)
                    .isEqualTo(cluster);
        }

        /** Simulates an RPC whose request and reply can each be delayed or lost. */
        void call(RunningNode from, PeerAddress to, byte[] payload, long timeoutNanos, RpcCallback callback) {
            boolean[] ended = {false};
            later(timeoutNanos / 1_000_000, () -> end(from, ended, () -> callback.failure(RpcFailure.NO_ANSWER)));
            later(delay(), () -> {
                RunningNode target = running[addresses.indexOf(to)];
                if (target == null) {
                    end(from, ended, () -> callback.failure(RpcFailure.NOT_SENT));
                } else if (random.nextInt(20) > 0) {
                    target.greeting.answer(Hello.decode(ByteBuffer.wrap(payload)), hello -> {
                        ByteBuffer answer = ByteBuffer.wrap(hello.encode());
                        later(delay(), () -> end(from, ended, () -> callback.success(answer)));
                    });
                }
            });
        }

        private void end(RunningNode caller, boolean[] ended, Runnable outcome) {
            if (!ended[0] && !caller.ended) {
                ended[0] = true;
                outcome.run();
            }
        }

        private long delay() {
            return random.nextInt(10) == 0 ? random.nextInt(900) : random.nextInt(5);
        }
    }

    /**
     * One run of a simulated node, from start to stop. The class imitates the startup steps of {@code EmbeddedNode} up
     * to the point where the node is part of a cluster. The simulated node has no replicas.
     */
    private static final class RunningNode implements Greeting.Members {

        private final World world;
        private final int node;
        private final Directory directory;
        private final Identities identities;
        private final Greeting greeting;
        private final Map<Integer, Long> heardMillis = new TreeMap<>();
        private boolean open;
        private boolean ended;

        @Nullable
        String refused;

        RunningNode(World world, int node, Directory directory) {
            this.world = world;
            this.node = node;
            this.directory = directory;
            this.identities = new Identities(
                    Environment.SYSTEM,
                    "n" + node,
                    directory.nodeId,
                    layout -> directory.layout = layout,
                    () -> world.now,
                    this::refuse);
            this.greeting = new Greeting(this::hello, directory.layout, this);
        }

        private void refuse(String why) {
            refused = why;
        }

        private Hello hello(@Nullable ClusterLayout layout) {
            return new Hello(
                    "n" + node,
                    directory.nodeId,
                    false,
                    world.addresses.get(node),
                    4,
                    3,
                    Formation.ordered(seeds()),
                    layout);
        }

        private List<PeerAddress> seeds() {
            return world.addresses.subList(0, world.seeds);
        }

        private List<PeerAddress> callers() {
            return heardMillis.entrySet().stream()
                    .filter(heard -> world.now - heard.getValue() <= UNREACHABLE_MILLIS)
                    .map(heard -> world.addresses.get(heard.getKey()))
                    .toList();
        }

        /** Contacts the members that this node knows. */
        private void ping() {
            if (!ended) {
                for (int i = 0; i < world.members; i++) {
                    int other = i;
                    world.later(world.random.nextInt(5), () -> {
                        RunningNode there = world.running[other];
                        if (there != null && other != node) {
                            there.heardMillis.put(node, world.now);
                        }
                    });
                }
                world.later(PING_MILLIS - world.random.nextInt(100), this::ping);
            }
        }

        void begin() {
            ClusterLayout known = directory.layout;
            if (known != null) {
                ping();
                // The delay simulates the creation of the replicas.
                world.later(world.random.nextInt(10_000), () -> enter(known));
                return;
            }
            Formation formation = new Formation(
                    Environment.SYSTEM,
                    hello(null),
                    seeds(),
                    this::callers,
                    layout -> false,
                    (address, method, payload, timeoutNanos, callback) ->
                            world.call(this, address, payload, timeoutNanos, callback),
                    layout -> world.later(world.random.nextInt(20), () -> enter(layout)),
                    member -> refuse("given up"),
                    this::refuse);
            greeting.forms(formation);
            poll(formation);
        }

        private void poll(Formation formation) {
            if (!ended) {
                formation.poll();
                world.later(POLL_MILLIS, () -> poll(formation));
            }
        }

        private void enter(ClusterLayout layout) {
            if (!ended) {
                directory.layout = layout;
                identities.formed(layout);
                open = true;
                world.entered(node, layout);
                gossip();
            }
        }

        private void gossip() {
            if (!ended) {
                RunningNode other = world.running[world.random.nextInt(world.running.length)];
                if (other != null) {
                    List<DirectoryReplacement> told = identities.layout().replacements();
                    world.later(world.delay(), () -> other.hear(told));
                }
                world.later(GOSSIP_MILLIS, this::gossip);
            }
        }

        private void hear(List<DirectoryReplacement> successions) {
            if (!ended) {
                identities.mergeReplacements(successions);
            }
        }

        @Override
        public @Nullable ClusterLayout layout() {
            return identities.layout();
        }

        @Override
        public void greet(Hello hello, Runnable then) {
            if (open) {
                identities.acceptReplacement(hello, false);
            }
            then.run();
        }
    }
}
