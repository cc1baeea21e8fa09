package io.elastickv.samples.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.MapIndex;
import io.elastickv.api.MemoryInfo;
import io.elastickv.api.OrderedCodecs;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.Topic;
import io.elastickv.redis.RedisAdapter;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.springframework.boot.SpringApplication;

/**
 * The shop in a process that keeps half of its heap, and that loads its node as {@link CrowdedHeapIT} asks on the
 * standard input. After each request, the process prints a line that starts with "done" and the request.
 */
final class CrowdedShop {
    /** The number of keys that the Redis clients read. */
    static final int PICTURES = 40;

    private static final int PICTURE_BYTES = 100_000;
    private static final int TERM_LENGTH = 4_000;
    private static final Duration PATIENCE = Duration.ofMinutes(3);
    private static final List<byte[]> MODEL = new ArrayList<>();

    private final ElastickvNode node;
    private final DistributedMap<String, String> reviews;

    /** The terms are long, so that the index fills the heap even if the entries are stored elsewhere. */
    private final MapIndex<String, String, String> byText;

    private final Map<String, Long> outcomes = new ConcurrentSkipListMap<>();

    private final CompletableFuture<Boolean> loadBegun = new CompletableFuture<>();
    private CompletableFuture<?> backup = CompletableFuture.completedFuture(true);

    private CrowdedShop(ElastickvNode node) {
        this.node = node;
        this.reviews = node.map("reviews", Codecs.utf8(), Codecs.utf8());
        this.byText = reviews.index("text", OrderedCodecs.string(), text -> text);
    }

    public static void main(String[] args) throws IOException {
        var context = SpringApplication.run(ShopApplication.class, args);
        ElastickvNode node = context.getBean(ElastickvNode.class);
        while (MODEL.size() * 10_000L < 128 << 20) {
            MODEL.add(new byte[10_000]);
        }
        node.awaitReady(PATIENCE);
        int redisPort = context.getEnvironment().getRequiredProperty("redis-port", Integer.class);
        try (RedisAdapter adapter = RedisAdapter.builder(node)
                .mode(RedisAdapter.Mode.STANDALONE)
                .bind("127.0.0.1", redisPort)
                .start()) {
            CrowdedShop shop = new CrowdedShop(node);
            System.out.println("done start");
            BufferedReader requests = new BufferedReader(new InputStreamReader(System.in, UTF_8));
            for (String request = requests.readLine(); request != null; request = requests.readLine()) {
                switch (request) {
                    case "fill" -> shop.fill();
                    case "load" -> shop.load();
                    case "backup" -> shop.beginBackup();
                    case "clear" -> shop.reviews.clear();
                    default -> throw new IllegalArgumentException(request);
                }
                System.out.println("done " + request + " " + shop.outcomes + " "
                        + node.statistics().heapAccounts() + " "
                        + node.statistics().memory());
            }
        } catch (RuntimeException e) {
            e.printStackTrace();
        }
        Runtime.getRuntime().halt(1);
    }

    private void fill() {
        for (int i = 0; i < PICTURES; i++) {
            node.store().put(Bytes.utf8("picture" + i), Bytes.copyOf(new byte[PICTURE_BYTES]));
        }
        for (int batch = 0; node.admin().memory(Duration.ofSeconds(10)).stream().noneMatch(MemoryInfo::full); batch++) {
            if (batch == 1_000) {
                throw new IllegalStateException("no node has become full");
            }
            burst("fill", batch * 100, 100);
        }
    }

    /** Writes reviews without waiting in between, and then waits for all of them. */
    private void burst(String load, int first, int count) {
        IntStream.range(first, first + count)
                .mapToObj(i -> counted(load, reviews.async().put("review" + i, textOf(i))))
                .toList()
                .forEach(CompletableFuture::join);
    }

    private static String textOf(int review) {
        return String.format("%08d", review).repeat(TERM_LENGTH / 8);
    }

    /** Returns when a backup has taken its snapshot. The backup copies the entries during the load. */
    private void beginBackup() {
        CompletableFuture<Boolean> copying = new CompletableFuture<>();
        backup = repeat(
                "backup",
                times(1),
                () -> node.backups().exportTo(Path.of("shop.backup"), PATIENCE, progress -> {
                    copying.complete(true);
                    loadBegun.join();
                }));
        CompletableFuture.anyOf(copying, backup).join();
    }

    /** Runs all loads at once, until each has made its number of calls. */
    private void load() {
        Topic<Bytes> offers = node.topic("offers " + node.name(), Codecs.bytes());
        Semaphore never = new Semaphore(0);
        for (int i = 0; i < 4; i++) {
            offers.subscribe(offer -> never.acquireUninterruptibly(), failure -> {}, () -> count("subscriber gap"));
        }
        CompletableFuture<?> writes = repeat("burst", times(1), () -> burst("write", 0, 10_000));
        CompletableFuture<?> messages =
                repeat("publish", times(150), () -> offers.publish(Bytes.copyOf(new byte[PICTURE_BYTES])));
        BooleanSupplier loaded = () -> !writes.isDone() || !messages.isDone();
        CompletableFuture<?> queries =
                repeat("query", loaded, () -> byText.from(textOf(0)).list(100));
        loadBegun.complete(true);
        Stream.of(writes, messages, queries, backup).forEach(CompletableFuture::join);
    }

    private static BooleanSupplier times(int count) {
        return new Semaphore(count)::tryAcquire;
    }

    private CompletableFuture<?> repeat(String load, BooleanSupplier again, Runnable call) {
        return CompletableFuture.runAsync(
                () -> {
                    while (again.getAsBoolean()) {
                        counted(load, CompletableFuture.runAsync(call, Runnable::run))
                                .join();
                    }
                },
                task -> new Thread(task, load).start());
    }

    /** Counts the outcome of a call. The result fails only for an exception that the library must not throw. */
    private CompletableFuture<?> counted(String load, CompletableFuture<?> call) {
        return call.handle((result, failure) -> {
            Throwable cause = failure instanceof ElastickvException || failure == null ? failure : failure.getCause();
            if (failure != null && !(cause instanceof ElastickvException)) {
                throw new IllegalStateException(load + " has failed", failure);
            }
            if (cause != null && !(cause instanceof OverloadedException)) {
                System.out.println(load + " has failed: " + cause);
            }
            return count(
                    load + (cause == null ? " ok" : cause instanceof OverloadedException ? " refused" : " failed"));
        });
    }

    private long count(String outcome) {
        return outcomes.merge(outcome, 1L, Long::sum);
    }
}
