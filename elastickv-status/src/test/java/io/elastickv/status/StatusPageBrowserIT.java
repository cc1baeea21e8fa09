package io.elastickv.status;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.elastickv.api.Automation;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.FencedLock;
import io.elastickv.api.KeySlot;
import io.elastickv.api.OperationInfo;
import io.elastickv.api.ReadConsistency;
import io.elastickv.embedded.Durability;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.LoadSpreading;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.MeetingPlace;
import io.elastickv.embedded.MeetingPlaceWait;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Watches a cluster in headless Chromium through a hot spot, a pause and the loss of the majority. With the property
 * {@code screenshots}, the test saves pictures of the page in that directory.
 */
@Tag("ci")
final class StatusPageBrowserIT {

    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final String MAP = "<script>";
    private static final String LOCK = "<img src=x onerror=alert(1)>";
    private static final Bytes HOT_KEY = Bytes.utf8("</script><b>offer</b>");
    private static final int HOT_BAND = KeySlot.of(HOT_KEY) / 128;

    /**
     * The green value (of RGB) of a heat map row without traffic, in the light color scheme. More traffic makes a row
     * darker.
     */
    private static final int COLD = 0xf8;

    private static final int NOT_PAINTED = -1;
    private static final Duration LEASE = Duration.ofMinutes(5);
    private static final String SCREENSHOTS = System.getProperty("screenshots");

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final AtomicBoolean trafficRuns = new AtomicBoolean(true);
    private Browser browser;

    private static ConditionFactory eventually() {
        return await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(250));
    }

    @AfterEach
    void stopThreads() {
        trafficRuns.set(false);
        threads.shutdownNow();
    }

    @Test
    void showsAHotSpotAPauseAndAnOutage() throws Exception {
        Path executable = Browser.find();
        // The browser profile is not a @TempDir. A child process of the browser may still write to the directory during
        // the deletion.
        Path profile = Files.createTempDirectory(Path.of("target").toAbsolutePath(), "browser");
        try (Browser started = Browser.start(executable, profile);
                LocalCluster cluster = LocalCluster.builder()
                        .drivesPlacement()
                        .durability(Durability.MEMORY)
                        .requestTimeout(TIMEOUT)
                        .customize((i, builder) -> builder.machine("host-1").spreadLoad(LoadSpreading.WHEN_UNEVEN))
                        .start();
                StatusServer server = StatusServer.start(cluster.node(0), 0)) {
            browser = started;
            cluster.awaitReady(TIMEOUT);
            ElastickvNode node = cluster.node(0);
            // If screenshots are requested, leave automatic rebalancing on, so that the pictures show the cluster's own
            // decisions. In a normal run, automatic rebalancing must not interfere with the test's requests.
            node.admin().setAutomation(SCREENSHOTS == null ? Automation.OFF : Automation.ALL, TIMEOUT);
            createMapsAndLocks(cluster);
            browser.useColorScheme("light");
            browser.open(server.uri());
            Future<?> hotTraffic = threads.submit(() -> readHotKey(node));
            Future<?> otherTraffic = threads.submit(() -> sendOtherTraffic(node));

            checkHotSpot();
            checkDecision(node);
            checkMapsAndLocks();
            eventually()
                    .untilAsserted(() -> assertThat(browser.text("risks"))
                            .contains("Loss of a machine: not safe", "has 3 of 3 voters", "No second zone"));
            eventually().untilAsserted(() -> {
                assertThat(browser.text("health")).isEqualTo("healthy");
                assertThat(browser.text("tiles"))
                        .containsPattern("Median read\\s+\\d")
                        .containsPattern("Median write\\s+\\d");
            });
            saveScreenshots("status-page");
            trafficRuns.set(false);
            hotTraffic.get();
            otherTraffic.get();
            checkPause();
            checkFilter();

            cluster.crash(1);
            cluster.crash(2);
            checkOutage();
            saveScreenshots("status-page-outage");

            assertThat(browser.evaluate("document.querySelectorAll('script, img, td b').length")
                            .asInt())
                    .as("the page's own script is the only such element")
                    .isEqualTo(1);
            assertThat(browser.errors()).isEmpty();
            assertThat(browser.requests())
                    .allMatch(url -> url.startsWith(server.uri().toString()) || url.startsWith("data:"));
            checkPolicyIsEnforced();

            server.close();
            eventually().until(() -> browser.text("health").equals("disconnected"));
        }
    }

    @Test
    void countsOnlyMembersAsNodes() throws Exception {
        Path profile = Files.createTempDirectory(Path.of("target").toAbsolutePath(), "browser");
        try (Browser started = Browser.start(Browser.find(), profile);
                LocalCluster cluster = LocalCluster.builder().shards(1).startAndAwaitReady();
                StatusServer server = StatusServer.start(cluster.node(0), 0)) {
            cluster.startClient("visitor");
            started.open(server.uri());
            eventually().untilAsserted(() -> {
                assertThat(started.text("nodes")).contains("visitor");
                assertThat(started.text("tiles")).containsPattern("Nodes up\\s+3 of 3");
            });
        }
    }

    @Test
    @Tag("extended")
    void showsAnOutageOfTheMeetingPlace(@TempDir Path directory) throws Exception {
        Path mount =
                Files.createSymbolicLink(directory.resolve("mount"), Files.createDirectory(directory.resolve("share")));
        Path profile = Files.createTempDirectory(Path.of("target").toAbsolutePath(), "browser");
        try (Browser started = Browser.start(Browser.find(), profile);
                ElastickvNode node = Elastickv.builder()
                        .name("shop-1")
                        .disposable()
                        .address("127.0.0.1", 0)
                        .meetingPlace(MeetingPlace.directory(mount.resolve("place")))
                        .waitForMeetingPlace(MeetingPlaceWait.WHEN_ALONE)
                        .start();
                StatusServer server = StatusServer.start(node, 0)) {
            browser = started;
            node.awaitReady(TIMEOUT);
            browser.open(server.uri());
            Future<?> traffic = threads.submit(() -> sendOtherTraffic(node));
            eventually().until(() -> browser.text("health").equals("healthy"));
            assertThat(browser.text("meeting-place")).contains("directory " + mount);

            Files.move(Files.createFile(directory.resolve("file")), mount, StandardCopyOption.ATOMIC_MOVE);
            eventually().untilAsserted(() -> {
                assertThat(browser.text("health")).isEqualTo("unavailable");
                assertThat(browser.text("problems")).contains("waiting for the meeting place");
                assertThat(browser.text("shards")).contains("not serving");
            });
            saveScreenshots("status-page-meeting-place");

            Path link = Files.createSymbolicLink(directory.resolve("link"), directory.resolve("share"));
            Files.move(link, mount, StandardCopyOption.ATOMIC_MOVE);
            eventually().until(() -> browser.text("health").equals("healthy"));
            trafficRuns.set(false);
            traffic.get();
            assertThat(browser.errors()).isEmpty();
        }
    }

    private void createMapsAndLocks(LocalCluster cluster) {
        DistributedMap<String, String> map = cluster.node(0).map(MAP, Codecs.utf8(), Codecs.utf8());
        map.put("first", "a secret value");
        map.put("second", "a secret value");
        cluster.node(0).map("carts", Codecs.utf8(), Codecs.utf8()).put("ann", "one book");
        // Use a long lease, so that the lock's holder and waiter do not expire if the machine stalls.
        cluster.node(1).coordination().withLease(LEASE).lock(LOCK).lock();
        FencedLock contended = cluster.node(2).coordination().withLease(LEASE).lock(LOCK);
        // This lock() call throws when the test stops its node. Use submit(), which keeps the exception in the future.
        // With execute(), the exception would be uncaught, and Awaitility would fail the test.
        Future<?> unused = threads.submit(contended::lock);
    }

    /**
     * Makes one key hot by reading the key far more often than the threshold of 100 times per second. The reads are
     * local and wait for neither a leader nor the network, so even a slow machine reaches that rate. Short pauses leave
     * CPU time for the browser.
     */
    private void readHotKey(ElastickvNode node) {
        while (trafficRuns.get()) {
            sendAndPause(200, i -> node.asyncStore().get(HOT_KEY, ReadConsistency.local()));
        }
    }

    /** Sends light traffic, most of which goes to the first quarter of the slots. */
    private void sendOtherTraffic(ElastickvNode node) {
        Random random = new Random(39);
        List<Bytes> keys = IntStream.range(0, 4_000)
                .mapToObj(i -> Bytes.utf8("product-" + i))
                .filter(key -> KeySlot.of(key) < KeySlot.COUNT / 4 || random.nextInt(12) == 0)
                .toList();
        while (trafficRuns.get()) {
            sendAndPause(32, i -> {
                Bytes key = keys.get(random.nextInt(keys.size()));
                return i % 8 == 0
                        ? node.asyncStore().put(key, key)
                        : node.asyncStore().get(key);
            });
        }
    }

    private static void sendAndPause(int count, IntFunction<CompletableFuture<?>> call) {
        CompletableFuture<?>[] calls = IntStream.range(0, count).mapToObj(call).toArray(CompletableFuture<?>[]::new);
        // A call that fails on a stalled machine does not matter to the page.
        CompletableFuture.allOf(calls).exceptionally(failure -> null).join();
        LockSupport.parkNanos(Duration.ofMillis(20).toNanos());
    }

    private void checkHotSpot() {
        eventually().until(() -> browser.text("shards").contains(HOT_KEY.toUtf8()));
        eventually().untilAsserted(() -> {
            List<Integer> column = newestColumn();
            assertThat(column.get(HOT_BAND)).isBetween(0, COLD - 1).isEqualTo(Collections.min(column));
        });
    }

    /** Whether the planner reacts to the hot spot depends on the machine's speed, so the test requests a split. */
    private void checkDecision(ElastickvNode node) {
        if (SCREENSHOTS == null) {
            node.admin().splitShard(node.cluster().shardOfSlot(0).id(), 1_000, TIMEOUT);
        }
        OperationInfo decision = eventually()
                .until(() -> node.cluster().operations().stream().findFirst(), Optional::isPresent)
                .orElseThrow();
        assertThat(decision.reason()).isNotBlank();
        eventually()
                .untilAsserted(
                        () -> assertThat(browser.text("operations")).contains(decision.what(), decision.reason()));
    }

    /**
     * Returns the brightness of each band (row) at the right edge of the heat map. An unpainted band yields
     * {@link #NOT_PAINTED}. Each band is two pixels high. This method uses the brighter pixel, because the line of a
     * shard boundary may cover the other pixel.
     */
    private List<Integer> newestColumn() {
        JsonNode column = browser.evaluate("""
                [...Array(128).keys()].map(band => {
                  const canvas = document.getElementById('heat');
                  const [, upperGreen, , alpha, , lowerGreen] = canvas.getContext('2d')
                    .getImageData(canvas.width - RIGHT - 1, 14 + 2 * band, 1, 2).data;
                  return alpha === 255 ? Math.max(upperGreen, lowerGreen) : -1;
                })""");
        return column.valueStream().map(JsonNode::asInt).toList();
    }

    private void checkMapsAndLocks() {
        eventually().untilAsserted(() -> {
            assertThat(browser.text("maps")).contains(MAP + "\t2\t", "carts\t1\t");
            assertThat(browser.text("locks")).contains(LOCK).containsPattern("n1\\s+\\d+\\s+1");
            assertThat(browser.text("nodes")).contains("n0", "n1", "n2", "on heap");
        });
        assertThat(browser.evaluate("document.body.innerText").asText()).doesNotContain("secret");
    }

    /** The exact time at which the heat map becomes cold is tested in {@code TrafficHistoryTest}. */
    private void checkPause() {
        eventually().until(() -> newestColumn().get(HOT_BAND) == COLD);
    }

    private void checkFilter() {
        browser.evaluate("document.getElementById('filter').value = '<SCR'");
        eventually()
                .untilAsserted(
                        () -> assertThat(browser.text("maps")).contains(MAP).doesNotContain("carts"));
    }

    private void checkOutage() {
        eventually().untilAsserted(() -> {
            assertThat(browser.text("problems")).contains("cannot reach: n1, n2", "not serving");
            assertThat(browser.text("traffic-notice")).contains("Could not read the traffic");
            assertThat(browser.text("nodes")).containsPattern("n1\\s+down");
            assertThat(browser.text("maps")).contains(MAP);
            assertThat(newestColumn()).containsOnly(NOT_PAINTED);
            assertThat(browser.text("tiles")).as("no outdated rates").doesNotContain("%");
            assertThat(browser.text("health")).isEqualTo("unavailable");
        });
    }

    private void checkPolicyIsEnforced() {
        assertThat(browser.evaluate("try { document.body.innerHTML = '<b>'; 'allowed' } catch (e) { e.name }")
                        .asText())
                .isEqualTo("TypeError");
    }

    private void saveScreenshots(String name) throws IOException {
        if (SCREENSHOTS != null) {
            eventually().until(() -> browser.evaluate("samples.length").asInt() >= 28);
            Files.createDirectories(Path.of(SCREENSHOTS));
            browser.useColorScheme("dark");
            browser.screenshot(Path.of(SCREENSHOTS, name + "-dark.png"));
            browser.useColorScheme("light");
            browser.screenshot(Path.of(SCREENSHOTS, name + ".png"));
        }
    }
}
