package io.elastickv.status;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.elastickv.api.Automation;
import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterLoads;
import io.elastickv.api.CollectionInfo;
import io.elastickv.api.DistributedQueue;
import io.elastickv.api.Fence;
import io.elastickv.api.HotKeyInfo;
import io.elastickv.api.LockHolder;
import io.elastickv.api.LockInfo;
import io.elastickv.api.MapInfo;
import io.elastickv.api.PlanInfo;
import io.elastickv.api.ShardLoadInfo;
import io.elastickv.api.UnavailableException;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests when the page queries the cluster, and what the page reports if the answers are late, missing or large. */
final class StatusPageTest {

    private static final String SESSION_ID = "3f2a9c1e-77b0-4d55-9e0a-5c1d2b8f6a34";

    private final FakeNode fake = new FakeNode();
    private final AtomicLong clock = new AtomicLong(1_000_000);
    private final StatusPage page = new StatusPage(fake.node(), clock::get, Runnable::run);

    private JsonNode data(String filter) throws IOException {
        return new ObjectMapper().readTree(page.json(0, filter));
    }

    @Test
    void queriesRunOnlyOnRequestAndAreSharedByAllViewers() {
        assertThat(page.html()).startsWith("<!DOCTYPE html>").matches("\\p{ASCII}*");
        assertThat(fake.calls("cluster") + fake.calls("admin")).isZero();

        for (int second = 0; second < 12; second++) {
            for (int viewer = 0; viewer < 20; viewer++) {
                page.json(0, "viewer " + viewer);
            }
            clock.addAndGet(1_000);
        }
        assertThat(List.of("slotLoads", "loads", "locks", "memory", "maps", "plan"))
                .map(fake::calls)
                .containsExactly(12, 12, 4, 4, 2, 2);
    }

    @Test
    void aQueryThatDoesNotEndNeitherBlocksThePageNorIsStartedAgain() {
        List<Runnable> neverRun = new ArrayList<>();
        StatusPage stalled = new StatusPage(fake.node(), clock::get, neverRun::add);
        stalled.json(0, "");
        clock.addAndGet(60_000);

        assertThat(stalled.json(0, "")).contains("\"id\":\"0123\"", "\"maps\":{}");
        assertThat(neverRun).hasSize(7);
    }

    @Test
    void aFailedSectionKeepsItsDataAndRecovers() throws IOException {
        fake.answer("maps", () -> List.of(new MapInfo("carts", 1, 2, false)));
        data("");
        fake.answer("maps", () -> {
            throw new IllegalStateException("no majority");
        });
        clock.addAndGet(10_000);

        JsonNode failed = data("");
        assertThat(failed.findValuesAsText("error")).containsExactly("no majority");
        assertThat(failed.at("/maps/rows/0/name").asText()).isEqualTo("carts");
        assertThat(failed.at("/maps/asOf").asLong()).isEqualTo(1_000_000);
        assertThat(failed.at("/locks/asOf").asLong()).isEqualTo(1_010_000);

        fake.answer("maps", List::of);
        clock.addAndGet(10_000);
        assertThat(data("").findValues("error")).isEmpty();
    }

    @Test
    void onlyTheHotSpotsOfThePlanAreShown() throws IOException {
        List<PlanInfo.NotDone> skipped = List.of(
                new PlanInfo.NotDone("SPLIT", "shard 1", "the shard is busy", 1),
                new PlanInfo.NotDone("HOT_SPOT", "shard 1", "hot spot in slot 7: one queue.", 1));
        fake.answer("plan", () -> new PlanInfo(List.of(), skipped, "", Automation.ALL));

        assertThat(data("").at("/plan/hotSpots")).hasToString("[\"hot spot in slot 7: one queue.\"]");
    }

    @Test
    void aNodeThatHasNotReachedTheClusterDoesNotAskForAnUpgrade() throws IOException {
        fake.answer("locks", () -> {
            throw new UnavailableException("upgrade every node");
        });
        assertThat(data("").at("/locks/error").asText()).isEqualTo("node n0 has not reached the cluster yet");
    }

    @Test
    void longListsAreTruncatedAndCanBeSearched() throws IOException {
        LockHolder holder = new LockHolder("n1", new Fence("lock", Long.MAX_VALUE), 1, Bytes.empty());
        fake.answer(
                "maps",
                () -> IntStream.range(0, 5_000)
                        .mapToObj(i -> new MapInfo("Map-" + i + ".", 1, i, false))
                        .toList());
        fake.answer(
                "locks",
                () -> IntStream.range(0, 5_000)
                        .mapToObj(i -> new LockInfo("lock-" + i, Collections.nCopies(1_000, holder), i))
                        .toList());

        assertThat(page.json(0, "")).hasSizeLessThan(50_000);
        JsonNode all = data("");
        assertThat(all.at("/maps/total").asInt()).isEqualTo(5_000);
        assertThat(all.at("/maps/rows/0/name").asText()).isEqualTo("Map-4999.");
        assertThat(all.at("/locks/rows/0/waiters").asInt()).isEqualTo(4_999);
        assertThat(all.at("/locks/rows/0/holderCount").asInt()).isEqualTo(1_000);
        assertThat(all.at("/locks/rows/0/holders/0/token").textValue()).isEqualTo("9223372036854775807");
        assertThat(data("mAP-7.").at("/maps/rows").findValuesAsText("name")).containsExactly("Map-7.");
    }

    @Test
    void namesSurviveTheEncodingAndContainNoMarkup() throws IOException {
        String name = "</script>\"\\\n\u2028 gr\u00fc\u00dfe \ud83d\ude00";
        fake.answer("maps", () -> List.of(new MapInfo(name, 1, 2, false)));

        assertThat(page.json(0, "")).matches("[ -~&&[^<>]]*");
        assertThat(data("").at("/maps/rows/0/name").asText()).isEqualTo(name);
    }

    @Test
    void collectionsAreListedBySizeWithMaskedNames() throws IOException {
        var counts = new DistributedQueue.Counts(1, 2, 3, 4);
        fake.answer(
                "collections",
                () -> List.of(
                        new CollectionInfo(CollectionInfo.Kind.QUEUE, "<b>jobs", 6, Optional.of(counts)),
                        new CollectionInfo(CollectionInfo.Kind.SORTED_SET, "of:" + SESSION_ID, 9, Optional.empty()),
                        new CollectionInfo(CollectionInfo.Kind.TOPIC, "news", 2, Optional.empty())));

        assertThat(page.json(0, "")).doesNotContain("<");
        assertThat(data("").at("/collections/rows").findValuesAsText("name"))
                .containsExactly("of:3f2a9c1e***", "<b>jobs", "news");
        assertThat(data("").at("/collections/rows/0/kind").asText()).isEqualTo("sorted set");
        assertThat(data("JOBS").at("/collections/rows/0/dead").asInt()).isEqualTo(4);
        assertThat(data("news").at("/collections/rows/0/kind").asText()).isEqualTo("topic");
        assertThat(data("news").at("/collections/rows/0/size").asInt()).isEqualTo(2);
    }

    @Test
    void hotKeysDoNotRevealSessionIds() throws IOException {
        List<HotKeyInfo> keys = Stream.of("sessions:{" + SESSION_ID + "}", "to:{my_own-ID.42}", "cart:" + SESSION_ID)
                .map(key -> new HotKeyInfo(1, Bytes.utf8(key), 1, false))
                .toList();
        ShardLoadInfo shard = new ShardLoadInfo(0, List.of(), Optional.empty(), 1, 1, 1, 0, 1, 1, 1, keys);
        fake.answer("loads", () -> new ClusterLoads(Instant.EPOCH, List.of(), List.of(shard)));

        assertThat(data("").findValuesAsText("key"))
                .containsExactly("sessions:{3f2a9c1e***}", "to:{my_***}", "cart:3f2a9c1e***");
        assertThat(StatusJson.printable(Bytes.utf8("k".repeat(84) + ":" + SESSION_ID)))
                .endsWith("k:3f2a9c1e***");
        assertThat(StatusJson.printable(Bytes.utf8("{user:42}:product-123456789")))
                .isEqualTo("{user:42}:product-123456789");
    }

    @Test
    void neitherNamesNorTheFilterRevealSessionIds() throws IOException {
        fake.answer("maps", () -> List.of(new MapInfo("cart-0123456789ABCDEF0123456789ABCDEF", 1, 2, false)));
        fake.answer(
                "locks",
                () -> List.of(
                        new LockInfo("checkout:" + SESSION_ID, List.of(), 2),
                        new LockInfo("nightlyReportGenerator", List.of(), 1)));

        assertThat(data("").findValuesAsText("name"))
                .containsExactly("cart-01234567***", "checkout:3f2a9c1e***", "nightlyReportGenerator");
        assertThat(data(SESSION_ID).at("/locks/matching").asInt()).isEqualTo(1);
        assertThat(data(SESSION_ID.substring(0, 10)).at("/locks/matching").asInt())
                .isZero();
    }

    @Test
    void binaryAndLongKeysArePrintable() {
        assertThat(StatusJson.printable(Bytes.copyOf(new byte[] {'a', (byte) 0xff, (byte) 0xc3, (byte) 0xa4})))
                .isEqualTo("a\\xff\u00e4");
        assertThat(StatusJson.printable(Bytes.utf8("k".repeat(1_000)))).isEqualTo("k".repeat(120) + "...");
    }
}
