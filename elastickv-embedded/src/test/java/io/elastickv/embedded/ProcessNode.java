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
 * A node in a process of its own, for tests that kill it. Arguments are {@code name=value}: {@code name}, {@code host},
 * {@code port}, {@code seeds} or {@code join} or {@code dns} with {@code founder}, {@code secret}, {@code memoryLimit},
 * {@code directory}, {@code replaceAfterMillis}, {@code shards}, {@code storage}, {@code durability}, {@code leases};
 * {@code checkpointBytes} makes checkpoints and the log's files small, so that there are many of them; {@code crashes}
 * lets it answer what {@link ProcessCrashes} says, on {@code ask NUMBER COMMAND}, with {@code answer NUMBER TEXT};
 * {@code ask NUMBER burst PREFIX COUNT BYTES} is answered with the fates of a {@link ValueBurst} through the node.
 *
 * <p>Says {@code serving} when it has written and read a key of every shard, and again on {@code serve}; begins a
 * {@link RegisterLoad} through itself on {@code load WRITER PREFIX SEED CLIENTS KEYS}, of which it tells every
 * operation as {@link HistoryLines} do, and ends it on {@code stop}, which it answers with {@code stopped}; starts a
 * second node on its directory on {@code again}, which must be refused. Ends in good order when its standard input
 * does, and with a message and exit code 3 if it cannot start.
 */
public final class ProcessNode {

    private static final Duration LOAD_TIMEOUT = Duration.ofMillis(1_500);
    /** Serving again takes no longer than a few elections. */
    private static final long SLOW_MILLIS = 5_000;

    private final ElastickvNode node;
    private final Map<String, String> settings;
    private final @Nullable ProcessCrashes crashes;
    private @Nullable RegisterLoad load;
    private volatile @Nullable ServicesLoad services;

    private ProcessNode(ElastickvNode node, Map<String, String> settings, @Nullable ProcessCrashes crashes) {
        this.node = node;
        this.settings = settings;
        this.crashes = crashes;
    }

    /** Runs the node. */
    public static void main(String[] args) throws IOException {
        Map<String, String> settings = new HashMap<>();
        for (String arg : args) {
            int equals = arg.indexOf('=');
            settings.put(arg.substring(0, equals), arg.substring(equals + 1));
        }
        // How much of the state was read, and how long that took.
        ((Logger) LoggerFactory.getLogger("io.elastickv.embedded.internal.node.replica.ShardFactory"))
                .setLevel(Level.DEBUG);
        long beganNanos = System.nanoTime();
        ElastickvNode started;
        ProcessCrashes crashes =
                settings.containsKey("crashes") ? new ProcessCrashes(Path.of(settings.get("directory"))) : null;
        try {
            Elastickv builder = builder(settings);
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
            ProcessNode process = new ProcessNode(node, settings, crashes);
            process.tellServing(beganNanos);
            BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
            // Until the end of the input, which comes at the latest with the end of the test.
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
        Optional.ofNullable(settings.get("secret")).ifPresent(builder::sharedSecret);
        Optional.ofNullable(settings.get("memoryLimit")).map(Long::valueOf).ifPresent(builder::memoryLimit);
        if (settings.containsKey("replaceAfterMillis")) {
            builder.replaceDeadNodesAfter(Duration.ofMillis(Long.parseLong(settings.get("replaceAfterMillis"))));
        }
        if (Boolean.parseBoolean(settings.get("leases"))) {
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

    private static long millisSince(long nanos) {
        return (System.nanoTime() - nanos) / 1_000_000;
    }

    private void tellServing(long beganNanos) {
        Thread waiting = new Thread(() -> awaitServing(beganNanos), "await-serving");
        waiting.setDaemon(true);
        waiting.start();
    }

    /** A key of each shard: none may be left out of "serves". */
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

    /** One whose slot the shard had when it was looked at: it may be merged into another one at any time. */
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
                        () -> List.of(node),
                        Long.parseLong(words[3]),
                        Integer.parseInt(words[4]),
                        Integer.parseInt(words[5]),
                        LOAD_TIMEOUT,
                        words[1],
                        words[2],
                        recorder);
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

    private String answer(String[] question) {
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
        if (question[0].equals("resume")) {
            node.admin().resumeUpgrade(Duration.ofSeconds(20));
            return "resumed";
        }
        if (question[0].equals("services")) {
            return services(question[1].equals("start"));
        }
        if (question[0].equals("burst")) {
            return ValueBurst.run(
                    node.store(), question[1], Integer.parseInt(question[2]), Integer.parseInt(question[3]));
        }
        return crashes == null ? "failed: started without crashes" : crashes.answer(node, question);
    }

    /** Starts a {@link ServicesLoad}, or stops the load and returns its number of iterations. */
    private String services(boolean start) {
        try {
            if (start) {
                services = ServicesLoad.start(node);
                return "started";
            }
            return Long.toString(Objects.requireNonNull(services).stopAndCheck());
        } catch (RuntimeException | AssertionError e) {
            return "failed: " + e.toString().replace('\n', ' ');
        }
    }

    /** By name, as the method may be one of a later version. */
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
            try {
                running.stop();
            } catch (AssertionError e) {
                System.out.println("wrong: " + e.getMessage() + ": " + e.getCause());
            }
        }
    }
}
