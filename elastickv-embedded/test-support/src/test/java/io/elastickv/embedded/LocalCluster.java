package io.elastickv.embedded;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeySlot;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.ShardInfo;
import io.elastickv.embedded.internal.node.EmbeddedNode;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

/**
 * A test cluster of several nodes in this JVM, with real files and free ports on the loopback interface. A test can
 * partition the network, crash and restart nodes, and set the nodes' clocks. Members are numbered from 0 and named
 * {@code n0}, {@code n1} and so on.
 *
 * <p>Two faults cannot be simulated in a single JVM, and need tests with separate processes:
 *
 * <ul>
 *   <li>a process pause, because the threads of one node cannot be stopped separately;
 *   <li>the loss of data that the operating system has not yet written to disk.
 * </ul>
 *
 * <p>{@link #close()} fails if a node leaks a thread. This class is thread-safe, with one exception: two threads must
 * not start or restart the same node concurrently.
 */
public final class LocalCluster implements AutoCloseable {

    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final Set<LocalCluster> OPEN = ConcurrentHashMap.newKeySet();

    static {
        // By default, Awaitility waits 100 ms before its first check. Most conditions in these tests become true
        // sooner.
        Awaitility.setDefaultPollInterval(Duration.ofMillis(10));
        Awaitility.setDefaultTimeout(PATIENCE);
    }

    private final Builder settings;
    private final Path directory;
    private final boolean ownsDirectory;
    private final PartitionedNetwork network = new PartitionedNetwork();
    private final Set<Thread> earlierThreads = elastickvThreads();
    private final Set<LocalCluster> earlierClusters = Set.copyOf(OPEN);
    private final Map<String, AtomicLong> clockOffsets = new ConcurrentHashMap<>();
    private final List<ElastickvNode> clients = new ArrayList<>();
    private final @Nullable ElastickvNode[] nodes;
    private final CompletableFuture<?>[] crashes;
    private List<Integer> ports;

    private LocalCluster(Builder settings) {
        this.settings = settings;
        this.ownsDirectory = settings.directory == null;
        this.directory = settings.directory == null ? temporaryDirectory() : settings.directory;
        this.ports = FreePorts.choose(settings.nodes);
        this.nodes = new ElastickvNode[settings.nodes];
        this.crashes = new CompletableFuture<?>[settings.nodes];
        Arrays.fill(crashes, CompletableFuture.completedFuture(null));
        advanceClocks(settings.clockOffset);
        OPEN.add(this);
    }

    /** Configures a test cluster. */
    public static final class Builder {

        private TestEngine engine = TestEngine.underTest();
        private int nodes = 3;
        private int shards = 4;
        private StorageEngine storage = StorageEngine.HEAP;
        private Durability durability = Durability.FSYNC;
        private Duration requestTimeout = Duration.ofSeconds(20);
        private Duration electionTimeout = Duration.ofMillis(500);
        private Duration clockOffset = Duration.ZERO;
        private @Nullable Path directory;
        private BiConsumer<Integer, Elastickv> customization = (node, builder) -> {};

        private boolean drivesPlacement;

        private Builder() {}

        /** Sets the replication engine. The default is {@link TestEngine#underTest}. */
        public Builder engine(TestEngine choice) {
            this.engine = choice;
            return this;
        }

        /** Sets the number of members. The default is 3. */
        public Builder nodes(int count) {
            this.nodes = count;
            return this;
        }

        /** Lets the cluster place replicas and leaders automatically. By default, the test controls placement. */
        public Builder drivesPlacement() {
            this.drivesPlacement = true;
            return this;
        }

        /** Sets the number of shards. The default is 4. */
        public Builder shards(int count) {
            this.shards = count;
            return this;
        }

        /** Sets the storage engine. The default is heap storage. */
        public Builder storage(StorageEngine engine) {
            this.storage = engine;
            return this;
        }

        /** Sets the durability of acknowledged writes. The default is fsync. */
        public Builder durability(Durability choice) {
            this.durability = choice;
            return this;
        }

        /** Sets the default timeout of operations. The default in tests is 20 s. */
        public Builder requestTimeout(Duration timeout) {
            this.requestTimeout = timeout;
            return this;
        }

        /** Sets the {@link Elastickv#electionTimeout election timeout}. The default in tests is 500 ms. */
        public Builder electionTimeout(Duration timeout) {
            this.electionTimeout = timeout;
            return this;
        }

        /**
         * Sets how far the members' wall clocks are ahead of the machine's clock when the members start. A negative
         * offset sets the clocks behind.
         */
        public Builder clockOffset(Duration offset) {
            this.clockOffset = offset;
            return this;
        }

        /**
         * Sets the directory that contains the nodes' data directories. This directory is not deleted when the cluster
         * closes. By default, the cluster uses a temporary directory, which is deleted.
         */
        public Builder directory(Path path) {
            this.directory = path;
            return this;
        }

        /**
         * Sets a function that adjusts a member's builder before every start. The function receives the member's
         * number.
         */
        public Builder customize(BiConsumer<Integer, Elastickv> change) {
            this.customization = change;
            return this;
        }

        /** Starts all members without waiting until they are ready. */
        public LocalCluster start() {
            for (int attempt = 1; ; attempt++) {
                LocalCluster cluster = new LocalCluster(this);
                try {
                    cluster.startAll();
                    return cluster;
                } catch (RuntimeException e) {
                    cluster.closeAfterFailure(e);
                    boolean portTaken = String.valueOf(e.getMessage()).contains("in use")
                            && !String.valueOf(e.getMessage()).contains("dataDirectory");
                    if (!portTaken || attempt == 5) {
                        throw e;
                    }
                }
            }
        }

        /** Starts all members and waits until all of them are ready. */
        public LocalCluster startAndAwaitReady() {
            LocalCluster cluster = start();
            try {
                cluster.awaitReady();
                return cluster;
            } catch (RuntimeException e) {
                cluster.closeAfterFailure(e);
                throw e;
            }
        }
    }

    /** Returns a builder for a cluster, which has three nodes by default. */
    public static Builder builder() {
        return new Builder();
    }

    private static Path temporaryDirectory() {
        try {
            return Files.createTempDirectory("elastickv-test-");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void startAll() {
        // Starts the nodes concurrently, like separate processes, because each node waits briefly for replies from the
        // other nodes.
        List<CompletableFuture<Void>> starts = IntStream.range(0, nodes.length)
                .mapToObj(i -> {
                    Elastickv builder = builderOf(i);
                    return CompletableFuture.runAsync(
                            () -> nodes[i] = builder.start(),
                            task -> new Thread(task, "start-of-" + nameOf(i)).start());
                })
                .toList();
        RuntimeException failure = null;
        for (CompletableFuture<Void> start : starts) {
            try {
                start.join();
            } catch (CompletionException e) {
                failure = e.getCause() instanceof RuntimeException cause ? cause : e;
            }
        }
        if (failure != null) {
            throw failure;
        }
    }

    /** Returns the builder that this cluster would use for member {@code i}, so that a test can adjust and start it. */
    public Elastickv builderOf(int i) {
        Elastickv builder = base(nameOf(i))
                .address("127.0.0.1", ports.get(i))
                .seeds(seeds())
                .shards(settings.shards)
                .durability(settings.durability)
                .storage(TestStorage.or(settings.storage))
                .dataDirectory(directoryOf(i));
        if (!settings.drivesPlacement) {
            builder.withoutPlacementDriver();
        }
        settings.customization.accept(i, builder);
        return builder;
    }

    /** Returns a builder for an additional node without storage. The caller closes the node. */
    public Elastickv clientBuilder(String name) {
        return base(name).storageless().seeds(seeds());
    }

    private List<String> memberNames() {
        return IntStream.range(0, nodes.length).mapToObj(LocalCluster::nameOf).toList();
    }

    private Elastickv base(String name) {
        AtomicLong offset = clockOffsets.computeIfAbsent(name, any -> new AtomicLong());
        Elastickv builder = Elastickv.builder()
                .name(name)
                .requestTimeout(settings.requestTimeout)
                .electionTimeout(settings.electionTimeout)
                .faults(network, () -> System.currentTimeMillis() + offset.get());
        settings.engine.select(builder, memberNames());
        return builder;
    }

    /** Returns the addresses of all members. */
    public List<String> seeds() {
        return ports.stream().map(port -> "127.0.0.1:" + port).toList();
    }

    /** Returns the number of members, including stopped members. */
    public int size() {
        return nodes.length;
    }

    /** Returns the name of member {@code i}. */
    public static String nameOf(int i) {
        return "n" + i;
    }

    /** Returns the number of the member with this name. */
    public static int numberOf(String name) {
        return Integer.parseInt(name.substring(1));
    }

    /** Returns the data directory of member {@code i}. */
    public Path directoryOf(int i) {
        return directory.resolve(nameOf(i));
    }

    /** Returns the cluster port of member {@code i}. */
    public int portOf(int i) {
        return ports.get(i);
    }

    /** Returns member {@code i}, which must be running. */
    public ElastickvNode node(int i) {
        ElastickvNode node = nodes[i];
        if (node == null) {
            throw new IllegalStateException(nameOf(i) + " is not running");
        }
        return node;
    }

    /** Returns the store of member {@code i}. */
    public KeyValueStore store(int i) {
        return node(i).store();
    }

    /** Returns whether the test has started member {@code i} and has not stopped or crashed it since. */
    public boolean isRunning(int i) {
        return nodes[i] != null;
    }

    /** Returns the running members. */
    public List<ElastickvNode> running() {
        return Arrays.stream(nodes).filter(node -> node != null).toList();
    }

    /** Starts an additional node without storage. The node is closed together with the cluster. */
    public ElastickvNode startClient(String name) {
        return startAdditional(clientBuilder(name));
    }

    /** Starts an additional node with storage that joins the cluster. The node is closed together with the cluster. */
    public ElastickvNode startJoining(String name) {
        return startAdditional(base(name)
                .address("127.0.0.1", FreePorts.choose())
                .join(seeds())
                .dataDirectory(directory.resolve(name)));
    }

    private ElastickvNode startAdditional(Elastickv builder) {
        ElastickvNode node = builder.start();
        synchronized (clients) {
            clients.add(node);
        }
        return node;
    }

    // ---- waiting

    /** Waits until all running members know a leader of every shard. */
    public void awaitReady() {
        awaitReady(PATIENCE);
    }

    /** Waits until all running members know a leader of every shard. */
    public void awaitReady(Duration timeout) {
        long deadlineNanos = System.nanoTime() + timeout.toNanos();
        for (ElastickvNode node : running()) {
            node.awaitReady(Duration.ofNanos(Math.max(1, deadlineNanos - System.nanoTime())));
        }
    }

    /**
     * Returns the most recent known leader of a shard. If the running members disagree, the leader with the highest
     * term is returned.
     */
    public Optional<String> leaderOf(int shard) {
        ShardInfo newest = null;
        for (ElastickvNode node : running()) {
            for (ShardInfo info : node.cluster().shards()) {
                if (info.id() == shard
                        && info.leader().isPresent()
                        && (newest == null || info.term() > newest.term())) {
                    newest = info;
                }
            }
        }
        return newest == null ? Optional.empty() : newest.leader();
    }

    /** Returns the ID of the shard that owns a key. */
    public int shardOf(Bytes key) {
        return running().get(0).cluster().shardOfSlot(KeySlot.of(key)).id();
    }

    /** Waits until a running member leads the key's shard, and returns that member's number. */
    public int awaitLeaderOf(Bytes key) {
        return awaitLeaderOf(shardOf(key));
    }

    /** Waits until a running member leads the shard, and returns that member's number. */
    public int awaitLeaderOf(int shard) {
        return Awaitility.await("a leader of shard " + shard)
                .atMost(PATIENCE)
                .pollInterval(Duration.ofMillis(10))
                .until(
                        () -> leaderOf(shard)
                                .map(LocalCluster::numberOf)
                                .filter(this::isRunning)
                                .orElse(-1),
                        number -> number >= 0);
    }

    /**
     * Waits until all given {@code members} agree that the shard's leader is one of these members. Returns the leader's
     * number.
     */
    public int awaitLeaderAmong(int shard, Set<Integer> members) {
        return Awaitility.await("a leader of shard " + shard + " among " + members)
                .atMost(PATIENCE)
                .pollInterval(Duration.ofMillis(10))
                .until(
                        () -> {
                            Set<Integer> leaders = members.stream()
                                    .map(i -> node(i).cluster()
                                            .shards()
                                            .get(shard)
                                            .leader())
                                    .map(leader ->
                                            leader.map(LocalCluster::numberOf).orElse(-1))
                                    .collect(Collectors.toSet());
                            return leaders.size() == 1 ? leaders.iterator().next() : -1;
                        },
                        leader -> members.contains(leader));
    }

    /**
     * Prevents a shard's leadership from returning automatically to the shard's preferred leader. Normally, the
     * leadership returns a few seconds after the preferred leader's node has started, even if automatic placement is
     * off.
     */
    public void keepLeader(int shard) {
        for (ElastickvNode node : running()) {
            ShardHost host =
                    node instanceof EmbeddedNode embedded ? embedded.hosts().get(shard) : null;
            if (host != null) {
                host.prefer(null);
            }
        }
    }

    /**
     * Transfers a shard's leadership to a member and keeps the leadership there. Waits until that member reports that
     * it is the leader.
     */
    public void transferLeadership(int shard, int to) {
        keepLeader(shard);
        running().get(0).admin().transferLeadership(shard, nameOf(to), PATIENCE);
        Optional<String> expected = Optional.of(nameOf(to));
        Awaitility.await(nameOf(to) + " as the leader of shard " + shard)
                .pollInterval(Duration.ofMillis(5))
                .until(() -> leaderOf(shard).equals(expected)
                        && node(to).cluster().shards().stream()
                                .anyMatch(info ->
                                        info.id() == shard && info.leader().equals(expected)));
    }

    // ---- shards

    /** Returns whether the cluster's engine has several shards that it can split, merge and place. */
    public boolean isElastic() {
        return settings.engine == TestEngine.BUILT_IN;
    }

    /**
     * Splits the key's shard at the key's slot, and returns the action that merges the two shards again. If the engine
     * has only one shard, both steps do nothing, so that the rest of the test still runs.
     */
    public Runnable splitAt(Bytes key) {
        if (!isElastic()) {
            return () -> {};
        }
        int shard = shardOf(key);
        Duration timeout = Duration.ofSeconds(30);
        node(0).admin().splitShard(shard, KeySlot.of(key), timeout);
        return () -> node(0).admin().mergeShards(shard, timeout);
    }

    // ---- the network

    /**
     * Partitions the network so that only members of the same group can communicate. The members that are in no group
     * form one more group. Replaces any earlier partition.
     */
    @SafeVarargs
    public final void partition(Set<Integer>... groups) {
        List<Set<String>> named = new ArrayList<>();
        Set<String> rest = IntStream.range(0, nodes.length)
                .mapToObj(LocalCluster::nameOf)
                .collect(Collectors.toCollection(HashSet::new));
        for (Set<Integer> group : groups) {
            Set<String> names = group.stream().map(LocalCluster::nameOf).collect(Collectors.toSet());
            rest.removeAll(names);
            named.add(names);
        }
        named.add(rest);
        network.partition(named);
    }

    /** Cuts member {@code i} off from all other members. Replaces earlier partitions. */
    public void isolate(int i) {
        partition(Set.of(i));
    }

    /**
     * Drops all messages from one member to another, but not in the opposite direction. Earlier cuts stay in effect.
     */
    public void cutOneWay(int from, int to) {
        network.cutOneWay(nameOf(from), nameOf(to));
    }

    /** Undoes all partitions and cuts. */
    public void heal() {
        network.heal();
    }

    // ---- clocks

    /**
     * Sets how far the wall clock of member {@code i} is ahead of the machine's clock. A negative offset sets the clock
     * behind.
     */
    public void setClockOffset(int i, Duration offset) {
        clockOffsets.computeIfAbsent(nameOf(i), any -> new AtomicLong()).set(offset.toMillis());
    }

    /** Moves the wall clocks of all members forward. */
    public void advanceClocks(Duration by) {
        for (int i = 0; i < nodes.length; i++) {
            clockOffsets.computeIfAbsent(nameOf(i), any -> new AtomicLong()).addAndGet(by.toMillis());
        }
    }

    // ---- crashes and restarts

    /**
     * Crashes member {@code i} as abruptly as a single JVM allows. The member's messages are dropped immediately, so
     * the member can neither acknowledge a request nor transfer a leadership. The member is then closed in the
     * background.
     *
     * <p>The crash differs from SIGKILL in two ways. The other nodes see silence instead of closed connections, and
     * unsynced writes survive.
     */
    public void crash(int i) {
        ElastickvNode node = node(i);
        nodes[i] = null;
        network.kill(nameOf(i));
        for (int other = 0; other < nodes.length; other++) {
            if (other != i && node instanceof EmbeddedNode embedded) {
                // Tell the crashed node that its peers are unreachable, or its close() would wait for their replies.
                // The other nodes cannot observe this call.
                embedded.peerReachable(nameOf(other), false);
            }
        }
        Thread thread = new Thread(node::close, "crash-of-" + nameOf(i));
        CompletableFuture<Void> done = new CompletableFuture<>();
        thread.setUncaughtExceptionHandler((t, e) -> done.completeExceptionally(e));
        Thread waiter = new Thread(
                () -> {
                    try {
                        thread.join();
                        done.complete(null);
                    } catch (InterruptedException e) {
                        done.completeExceptionally(e);
                    }
                },
                "end-of-" + nameOf(i));
        waiter.setDaemon(true);
        crashes[i] = done;
        thread.start();
        waiter.start();
    }

    /** Stops member {@code i} gracefully. */
    public void stop(int i) {
        ElastickvNode node = node(i);
        nodes[i] = null;
        node.close();
    }

    /** Restarts member {@code i} on its existing data. */
    public ElastickvNode restart(int i) {
        if (nodes[i] != null) {
            throw new IllegalStateException(nameOf(i) + " is running");
        }
        awaitCrash(i);
        network.revive(nameOf(i));
        ElastickvNode node = builderOf(i).start();
        nodes[i] = node;
        return node;
    }

    /** Simulates a lost disk by deleting all data of member {@code i}, which must not be running. */
    public void wipe(int i) {
        moveData(i, null);
    }

    /**
     * Moves the data of member {@code i} to {@code target}, or deletes the data if {@code target} is null. The member
     * must not be running.
     */
    public void moveData(int i, @Nullable Path target) {
        if (nodes[i] != null) {
            throw new IllegalStateException(nameOf(i) + " is running");
        }
        awaitCrash(i);
        try {
            if (target == null) {
                delete(directoryOf(i));
            } else {
                Files.move(directoryOf(i), target);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Waits until a crashed member has finished shutting down. */
    public void awaitCrash(int i) {
        try {
            crashes[i].get(30, TimeUnit.SECONDS);
        } catch (Exception e) {
            throw new IllegalStateException(nameOf(i) + " did not end", e);
        }
    }

    /**
     * Closes all nodes.
     *
     * @throws AssertionError if a node has leaked a thread
     */
    @Override
    public void close() {
        OPEN.remove(this);
        network.heal();
        List<ElastickvNode> open;
        synchronized (clients) {
            open = new ArrayList<>(clients);
        }
        // Close the nodes concurrently. If the nodes closed one by one, each would first transfer its leaderships to
        // the remaining nodes.
        open.addAll(running());
        Arrays.fill(nodes, null);
        List<CompletableFuture<Void>> ends = open.stream()
                .map(node -> CompletableFuture.runAsync(node::close, task -> new Thread(task, "close-of-node").start()))
                .toList();
        ends.forEach(end -> end.orTimeout(30, TimeUnit.SECONDS).join());
        for (int i = 0; i < crashes.length; i++) {
            awaitCrash(i);
        }
        if (ownsDirectory) {
            delete(directory);
        }
        // An earlier cluster may have started threads meanwhile. Its own check also covers this cluster's threads.
        if (earlierClusters.stream().noneMatch(OPEN::contains)) {
            assertNoThreadsLeft();
        }
    }

    private void closeAfterFailure(RuntimeException failure) {
        try {
            close();
        } catch (RuntimeException | AssertionError e) {
            failure.addSuppressed(e);
        }
    }

    private void assertNoThreadsLeft() {
        long deadlineNanos = System.nanoTime() + 15_000_000_000L;
        Set<Thread> left = newThreads();
        while (!left.isEmpty() && System.nanoTime() - deadlineNanos < 0) {
            try {
                left.iterator().next().join(100);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                break;
            }
            left = newThreads();
        }
        if (!left.isEmpty()) {
            throw new AssertionError("threads are left over after all nodes were closed:\n"
                    + left.stream()
                            .map(thread -> thread.getName() + "\n    at "
                                    + Arrays.stream(thread.getStackTrace())
                                            .map(StackTraceElement::toString)
                                            .collect(Collectors.joining("\n    at ")))
                            .collect(Collectors.joining("\n")));
        }
    }

    private Set<Thread> newThreads() {
        Set<Thread> threads = elastickvThreads();
        threads.removeAll(earlierThreads);
        return threads;
    }

    private static Set<Thread> elastickvThreads() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().startsWith("elastickv-") && thread.isAlive())
                .collect(Collectors.toCollection(HashSet::new));
    }

    private static void delete(Path path) {
        try (Stream<Path> files = Files.walk(path)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(file);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
