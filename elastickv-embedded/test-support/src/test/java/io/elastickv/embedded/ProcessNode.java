package io.elastickv.embedded;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeySlot;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.ShardInfo;
import io.elastickv.embedded.history.HistoryLines;
import io.elastickv.embedded.history.HistoryRecorder;
import io.elastickv.embedded.workloads.CounterWorkload;
import io.elastickv.embedded.workloads.TransactionFunctionWorkload;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Runs a node in a separate process, so that a test can kill it.
 *
 * <p>Arguments have the form {@code name=value}. The names are:
 *
 * <ul>
 *   <li>{@code name}, {@code host}, {@code port}, {@code secret}, {@code memoryLimit}, {@code directory},
 *       {@code replaceAfterMillis}, {@code shards}, {@code storage} and {@code durability};
 *   <li>{@code leases}, which turns read leases on, and adds {@link LeaseReaders} to the command {@code load};
 *   <li>one way to find the cluster: {@code seeds}, {@code join}, or the pair {@code dns} and {@code founder};
 *   <li>{@code meetingPlace}, which makes the node a {@link DisposableProcess};
 *   <li>{@code checkpointBytes}, which makes checkpoints frequent and log files small;
 *   <li>{@code crashes}, which enables the commands of {@link ProcessCrashes};
 *   <li>{@code functions}, which registers the functions that the workloads of {@code ServicesChaosIT} call;
 *   <li>{@code extension}, which names a class that implements {@link Extension};
 *   <li>{@code work}, which names a {@link ServicesLoad.Work} that the process's {@link ServicesLoad} also runs;
 *   <li>{@code engine}, which names a {@link TestEngine} to use instead of the one under test;
 *   <li>{@code members}, which names the founding members for the {@link TestEngine} under test.
 * </ul>
 *
 * <p>The process prints {@code serving} after writing and reading a key of every shard. The process accepts the
 * following commands on standard input:
 *
 * <ul>
 *   <li>{@code serve} repeats that check and prints {@code serving} again.
 *   <li>{@code load WRITER PREFIX SEED CLIENTS KEYS} starts a {@link RegisterLoad} through this node, and prints every
 *       operation in the format of {@link HistoryLines}.
 *   <li>{@code stop} stops the load and prints {@code stopped}.
 *   <li>{@code again} tries to start a second node on the same directory, which must be refused.
 *   <li>{@code ask NUMBER COMMAND} executes a command of {@link ProcessCrashes} and prints {@code answer NUMBER TEXT}.
 *   <li>{@code ask NUMBER disposable COMMAND} executes a command of {@link DisposableProcess}.
 *   <li>{@code ask NUMBER leased} replies with the {@link LeaseReaders#followerReads} of the latest load.
 *   <li>{@code ask NUMBER leasedKeys} replies with the {@link LeaseReaders#keyLeaseReads} of the latest load.
 *   <li>{@code ask NUMBER snapshots} replies with the number of snapshots that the node has installed.
 *   <li>{@code ask NUMBER burst PREFIX COUNT BYTES} runs a {@link ValueBurst} through this node and replies with the
 *       outcomes.
 * </ul>
 *
 * <p>The process stops gracefully when its standard input is closed. If the node cannot start, the process prints a
 * message and exits with code 3.
 */
public final class ProcessNode {

    private static final Duration LOAD_TIMEOUT = Duration.ofMillis(1_500);
    /** Serving again should take no longer than a few elections. */
    private static final long SLOW_MILLIS = 5_000;

    private final ElastickvNode node;
    private final Map<String, String> settings;
    private final @Nullable ProcessCrashes crashes;
    private final @Nullable DisposableProcess disposable;
    private @Nullable RegisterLoad load;
    private volatile @Nullable LeaseReaders readers;
    private volatile @Nullable ServicesLoad services;

    private ProcessNode(
            ElastickvNode node,
            Map<String, String> settings,
            @Nullable ProcessCrashes crashes,
            @Nullable DisposableProcess disposable) {
        this.node = node;
        this.settings = settings;
        this.crashes = crashes;
        this.disposable = disposable;
    }

    /** Adds a service from another module, such as a Redis adapter, to the node's process. */
    interface Extension {
        /** Starts the service, which runs until the process ends. */
        void start(ElastickvNode node, Map<String, String> settings);
    }

    /** Runs the node. */
    public static void main(String[] args) throws IOException {
        Map<String, String> settings = new HashMap<>();
        for (String arg : args) {
            int equals = arg.indexOf('=');
            settings.put(arg.substring(0, equals), arg.substring(equals + 1));
        }
        // Logs how much state was loaded and how long the loading took.
        ((Logger) LoggerFactory.getLogger("io.elastickv.embedded.internal.replicas.replica.ShardFactory"))
                .setLevel(Level.DEBUG);
        if (settings.containsKey("loadClasses")) {
            LibraryClasses.loadAll();
        }
        long beganNanos = System.nanoTime();
        ElastickvNode started;
        ProcessCrashes crashes =
                settings.containsKey("crashes") ? new ProcessCrashes(Path.of(settings.get("directory"))) : null;
        DisposableProcess disposable = settings.containsKey("meetingPlace") ? new DisposableProcess(settings) : null;
        try {
            Elastickv builder = builder(settings);
            if (disposable != null) {
                disposable.configure(builder);
            }
            if (crashes != null) {
                builder.driving(crashes.driving());
            }
            started = builder.start();
        } catch (RuntimeException e) {
            System.out.println("refused: " + e.getMessage());
            System.exit(3);
            return;
        }
        System.out.println(ProcessMember.STARTED + " after " + millisSince(beganNanos) + " ms in main");
        try (ElastickvNode node = started) {
            if (settings.containsKey("functions")) {
                CounterWorkload.register(node);
                TransactionFunctionWorkload.register(node);
            }
            if (settings.containsKey("extension")) {
                create(Extension.class, settings.get("extension")).start(node, settings);
            }
            if (disposable != null) {
                disposable.started(node);
            }
            ProcessNode process = new ProcessNode(node, settings, crashes, disposable);
            process.tellServing(beganNanos);
            BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
            // Reads until standard input is closed, which happens at the latest when the test ends.
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                process.obey(line.split(" "));
            }
            process.stopLoad();
        }
    }

    private static Elastickv builder(Map<String, String> settings) {
        Elastickv builder = Elastickv.builder();
        if (settings.containsKey("checkpointBytes")) {
            builder.checkpoints(Long.parseLong(settings.get("checkpointBytes")), 8L << 20)
                    .segmentBytes(1 << 20);
        }
        if (settings.containsKey("join")) {
            builder.join(settings.get("join").split(","));
        } else if (settings.containsKey("dns")) {
            builder.dns(settings.get("dns")).founder(settings.get("founder"));
        } else if (settings.containsKey("seeds")) {
            builder.seeds(settings.get("seeds").split(","));
        }
        if (settings.containsKey("members")) {
            engine(settings).select(builder, List.of(settings.get("members").split(",")));
        }
        Optional.ofNullable(settings.get("secret")).ifPresent(builder::sharedSecret);
        Optional.ofNullable(settings.get("memoryLimit")).map(Long::valueOf).ifPresent(builder::memoryLimit);
        if (settings.containsKey("replaceAfterMillis")) {
            builder.replaceDeadNodesAfter(Duration.ofMillis(Long.parseLong(settings.get("replaceAfterMillis"))));
        }
        if (usesLeases(settings)) {
            builder.leaseReads();
        }
        return builder.name(settings.get("name"))
                .address(settings.getOrDefault("host", "127.0.0.1"), Integer.parseInt(settings.get("port")))
                .dataDirectory(Path.of(settings.get("directory")))
                .storage(StorageEngine.valueOf(settings.getOrDefault("storage", "HEAP")))
                .durability(Durability.valueOf(settings.getOrDefault("durability", "FSYNC")))
                .electionTimeout(Duration.ofMillis(Long.parseLong(settings.getOrDefault("electionMillis", "1000"))))
                .shards(Integer.parseInt(settings.getOrDefault("shards", "4")));
    }

    static boolean usesLeases(Map<String, String> settings) {
        return Boolean.parseBoolean(settings.get("leases"));
    }

    /** Returns the engine that the settings select. */
    static TestEngine engine(Map<String, String> settings) {
        return settings.containsKey("engine")
                ? create(TestEngine.class, settings.get("engine"))
                : TestEngine.underTest();
    }

    /** Creates an instance of a class that a setting names. */
    static <T> T create(Class<T> type, String className) {
        try {
            return Class.forName(className)
                    .asSubclass(type)
                    .getDeclaredConstructor()
                    .newInstance();
        } catch (ReflectiveOperationException e) {
            throw new IllegalArgumentException("Cannot create " + className, e);
        }
    }

    private static long millisSince(long nanos) {
        return (System.nanoTime() - nanos) / 1_000_000;
    }

    private void tellServing(long beganNanos) {
        Thread waiting = new Thread(() -> awaitServing(beganNanos), "await-serving");
        waiting.setDaemon(true);
        waiting.start();
    }

    /** Writes and reads a key of every shard, because the node counts as serving only if all shards work. */
    private void awaitServing(long beganNanos) {
        try {
            node.awaitReady(Duration.ofMinutes(2));
            System.out.println(
                    ProcessMember.TIMING + "all shards had leaders after " + millisSince(beganNanos) + " ms");
            List<CompletableFuture<?>> ends = new ArrayList<>();
            for (ShardInfo shard : node.cluster().shards()) {
                Bytes key = keyOf(shard);
                ends.add(node.store()
                        .withTimeout(Duration.ofSeconds(60))
                        .async()
                        .put(key, key)
                        .thenCompose(version -> node.store()
                                .withTimeout(Duration.ofSeconds(60))
                                .async()
                                .get(key))
                        .thenAccept(value -> {
                            if (value.isEmpty()) {
                                throw new IllegalStateException("what was written is not there");
                            }
                            long millis = millisSince(beganNanos);
                            if (millis > SLOW_MILLIS) {
                                System.out.println(ProcessMember.SLOW + "shard " + shard.id() + " served after "
                                        + millis + " ms; then it was known as " + shard + ", now "
                                        + node.cluster().shards());
                            }
                        }));
            }
            CompletableFuture.allOf(ends.toArray(new CompletableFuture<?>[0]))
                    .orTimeout(70, TimeUnit.SECONDS)
                    .join();
            System.out.println("serving");
        } catch (RuntimeException e) {
            System.out.println("does not serve: " + e.getMessage());
        }
    }

    /**
     * Returns a key that belongs to the shard according to {@code shard}. The result may already be outdated, because
     * the shard may be merged at any time.
     */
    private static Bytes keyOf(ShardInfo shard) {
        for (int i = 0; ; i++) {
            Bytes key = Bytes.utf8("serving-" + i);
            int slot = KeySlot.of(key);
            if (shard.slots().stream().anyMatch(range -> range.contains(slot))) {
                return key;
            }
        }
    }

    private void obey(String[] words) {
        switch (words[0]) {
            case "load" -> {
                stopLoad();
                HistoryRecorder recorder = new HistoryRecorder(HistoryLines.writer(System.out::println));
                load = new RegisterLoad(
                        this::nextNodes,
                        Long.parseLong(words[3]),
                        Integer.parseInt(words[4]),
                        Integer.parseInt(words[5]),
                        LOAD_TIMEOUT,
                        words[1],
                        words[2],
                        recorder);
                if (usesLeases(settings)) {
                    readers = new LeaseReaders(() -> List.of(node), words[2], Integer.parseInt(words[5]), recorder);
                }
            }
            case "stop" -> {
                stopLoad();
                System.out.println("stopped");
            }
            case "ask" -> {
                String[] question = Arrays.copyOfRange(words, 2, words.length);
                Thread asking =
                        new Thread(() -> System.out.println("answer " + words[1] + " " + answer(question)), "asked");
                asking.setDaemon(true);
                asking.start();
            }
            case "serve" -> tellServing(System.nanoTime());
            case "again" -> startAgain();
            default -> System.out.println("unknown command: " + words[0]);
        }
    }

    /** Called before each operation of the load. */
    private List<ElastickvNode> nextNodes() {
        // A follower keeps its lease only while it serves enough reads.
        if (disposable != null || usesLeases(settings)) {
            DisposableProcess.pace();
        }
        return List.of(node);
    }

    private String answer(String[] question) {
        if (question[0].equals("disposable")) {
            return Objects.requireNonNull(disposable)
                    .answer(node, List.of(question).subList(1, question.length));
        }
        if (question[0].equals("call")) {
            return call(question[1], Bytes.utf8(question[2]));
        }
        if (question[0].equals("increment")) {
            try {
                return "" + node.store().withTimeout(Duration.ofMillis(500)).increment(Bytes.utf8(question[1]), 1);
            } catch (ElastickvException e) {
                return "failed: " + e;
            }
        }
        if (question[0].equals("snapshots")) {
            return "" + node.metrics().snapshotsInstalled();
        }
        if (question[0].equals("leased")) {
            return "" + (readers == null ? 0 : readers.followerReads());
        }
        if (question[0].equals("leasedKeys")) {
            return "" + (readers == null ? 0 : readers.keyLeaseReads());
        }
        if (question[0].equals("resume")) {
            node.admin().resumeUpgrade(Duration.ofSeconds(20));
            return "resumed";
        }
        if (question[0].equals("services")) {
            return services(question[1]);
        }
        if (question[0].equals("burst")) {
            return ValueBurst.run(
                    node.store(), question[1], Integer.parseInt(question[2]), Integer.parseInt(question[3]));
        }
        return crashes == null ? "failed: started without crashes" : crashes.answer(node, question);
    }

    /**
     * Controls a {@link ServicesLoad}. The answer to {@code start} is the loaded library, and the answer to
     * {@code stop} is the number of iterations.
     */
    private String services(String command) {
        try {
            if (command.equals("start")) {
                services = ServicesLoad.start(node, settings);
                return ServicesLoad.Library.loaded(settings).name();
            }
            if (command.equals("progress")) {
                Objects.requireNonNull(services).awaitProgress();
                return "progressed";
            }
            return Long.toString(Objects.requireNonNull(services).stopAndCheck());
        } catch (RuntimeException | AssertionError e) {
            return "failed: " + e.toString().replace('\n', ' ');
        }
    }

    /** Calls the method by reflection, because the method may exist only in a later version. */
    private String call(String method, Bytes key) {
        try {
            return String.valueOf(KeyValueStore.class
                    .getMethod(method, Bytes.class)
                    .invoke(node.store().withTimeout(Duration.ofMillis(500)), key));
        } catch (ReflectiveOperationException e) {
            return "failed: " + (e.getCause() == null ? e : e.getCause());
        }
    }

    private void startAgain() {
        try (ElastickvNode second = builder(settings).start()) {
            System.out.println("wrong: a second node in the process was let into the directory");
        } catch (IllegalStateException e) {
            System.out.println("second node in the process: " + e.getMessage());
        }
    }

    private void stopLoad() {
        RegisterLoad running = load;
        load = null;
        if (running != null) {
            try (LeaseReaders stopped = readers) {
                running.stop();
            } catch (AssertionError e) {
                System.out.println("wrong: " + e.getMessage() + ": " + e.getCause());
            }
        }
    }
}
