package io.elastickv.embedded;

import static io.elastickv.embedded.ReleasedContents.LIFETIME;
import static io.elastickv.embedded.ReleasedDataContract.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Expiry;
import io.elastickv.api.MapPolicy;
import java.time.Duration;
import java.time.LocalDate;
import java.util.Map;
import java.util.Properties;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The data in the formats that release 0.4.0 added. {@link #write} uses the API of that release. */
final class Release040Additions {
    private static final LocalDate DAY = LocalDate.of(2026, 1, 2);
    private static final Map<String, MapPolicy> EXPIRING = Map.of(
            "live", MapPolicy.none().withTimeToLive(LIFETIME),
            "idle", MapPolicy.none().withTimeToIdle(LIFETIME),
            "both", MapPolicy.none().withTimeToIdle(LIFETIME).withTimeToLive(Duration.ofDays(1)));
    private static final MapPolicy BOUNDED = MapPolicy.none().withMaxSize(20);

    private final ElastickvNode node;

    Release040Additions(ElastickvNode node) {
        this.node = node;
    }

    void write(Properties notes) {
        EXPIRING.forEach((name, policy) -> {
            map(name).setPolicy(policy);
            map(name).put("by policy", DAY);
            map(name).withExpiry(Expiry.after(Duration.ofDays(7))).put("explicit", DAY);
        });
        map("bounded").setPolicy(BOUNDED);
        map("bounded").putAll(days(10));
        map("lifted").setPolicy(BOUNDED);
        map("lifted").setPolicy(MapPolicy.none());

        notes.setProperty("orderId", "" + node.idGenerator("orders").nextId());
        node.counter("visits").addAndGet(42);
    }

    void check() {
        EXPIRING.forEach((name, policy) -> {
            assertThat(map(name).policy()).as(name).isEqualTo(policy);
            assertThat(map(name).get("by policy")).as(name).contains(DAY);
            assertThat(map(name).get("explicit")).as(name).contains(DAY);
            assertThat(timeLeft(name, "explicit")).as(name).isGreaterThan(Duration.ofDays(6));
        });
        assertThat(map("bounded").policy()).isEqualTo(BOUNDED);
        assertThat(map("bounded").snapshot()).isEqualTo(days(10));
        assertThat(map("lifted").policy()).isEqualTo(MapPolicy.none());
        assertThat(node.counter("visits").get()).isEqualTo(42);
    }

    void keepUsing(Properties notes) {
        for (String name : EXPIRING.keySet()) {
            map(name).put("new", DAY);
            assertThat(timeLeft(name, "new")).as(name).isBetween(LIFETIME.dividedBy(2), LIFETIME.multipliedBy(2));
        }
        map("bounded").putAll(days(60));
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(map("bounded").size()).isBetween(10L, 22L));

        assertThat(node.idGenerator("orders").nextId()).isGreaterThan(Long.parseLong(notes.getProperty("orderId")));
        assertThat(node.counter("visits").incrementAndGet()).isEqualTo(43);
    }

    void checkAfterLifetime() {
        for (String name : EXPIRING.keySet()) {
            assertThat(map(name).get("by policy")).as(name).isEmpty();
            assertThat(map(name).get("explicit")).as(name).contains(DAY);
        }
    }

    private DistributedMap<String, LocalDate> map(String name) {
        return node.map("policy." + name, Codecs.utf8(), Codecs.serializable(LocalDate.class));
    }

    private Duration timeLeft(String name, String key) {
        return node.store()
                .metadata(map(name).storeKey(key))
                .orElseThrow()
                .timeToLive()
                .orElseThrow();
    }

    private static Map<String, LocalDate> days(int count) {
        return IntStream.range(0, count).boxed().collect(Collectors.toMap(i -> "day " + i, i -> DAY.plusDays(i)));
    }
}
