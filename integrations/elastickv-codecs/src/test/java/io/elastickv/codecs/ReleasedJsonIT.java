package io.elastickv.codecs;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.type.TypeReference;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.ReleasedDataContract;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;

/**
 * Tests the codecs against JSON keys and values that release 0.1.0 stored. An old entry can be found only if its key
 * still has the same encoding.
 */
final class ReleasedJsonIT extends ReleasedDataContract {
    enum State {
        OPEN,
        PAID
    }

    record Customer(String country, int number) {}

    record OrderKey(Customer customer, Set<String> tags, Set<Set<Integer>> groups, Map<String, Integer> counts) {}

    record Order(
            State state,
            BigDecimal total,
            Instant placed,
            ZonedDateTime due,
            Duration window,
            Optional<String> note,
            List<Customer> recipients) {}

    /** A bean, as opposed to a record. */
    public static final class Profile {
        private String name = "";

        public String getName() {
            return name;
        }

        public void setName(String name) {
            this.name = name;
        }
    }

    private static final Customer CUSTOMER = new Customer("ü\"{x}", 7);
    private static final Map<String, List<Long>> LISTS = Map.of("b", List.of(1L, Long.MAX_VALUE), "a", List.of());

    ReleasedJsonIT() {
        super(2, 1);
    }

    @Override
    protected void write(ElastickvNode node, Properties notes) {
        orders(node).putAll(expectedOrders());
        Profile profile = new Profile();
        profile.setName("first");
        profiles(node).put(CUSTOMER, profile);
        lists(node).put(Set.of("z", "y", "x"), LISTS);
    }

    @Override
    protected void check(ElastickvNode node, Properties notes, Source source) {
        Map<OrderKey, Order> expected = expectedOrders();
        assertThat(orders(node).snapshot()).isEqualTo(expected);
        assertThat(orders(node).getAll(expected.keySet())).isEqualTo(expected);
        assertThat(profiles(node).get(CUSTOMER).orElseThrow().getName()).isEqualTo("first");
        assertThat(lists(node).get(Set.of("x", "y", "z"))).contains(LISTS);

        // Writing an old key again replaces its entry.
        orders(node).putAll(expected);
        assertThat(orders(node).size()).isEqualTo(expected.size());
    }

    private static Map<OrderKey, Order> expectedOrders() {
        Map<OrderKey, Order> orders = new HashMap<>();
        for (int i = 0; i < 10; i++) {
            orders.put(
                    new OrderKey(
                            new Customer("de", i),
                            Set.of("b", "a", "tag" + i),
                            Set.of(Set.of(10, 9, -1), Set.of(2, 100 + i), Set.of()),
                            Map.of("y", 2, "x", i)),
                    new Order(
                            State.values()[i % 2],
                            new BigDecimal(i + ".50"),
                            Instant.parse("2026-01-02T03:04:05.123456789Z"),
                            ZonedDateTime.parse("2026-07-01T12:00:00+02:00[Europe/Berlin]"),
                            Duration.ofMinutes(90),
                            i % 2 == 0 ? Optional.empty() : Optional.of("note " + i),
                            List.of(CUSTOMER)));
        }
        return orders;
    }

    private static DistributedMap<OrderKey, Order> orders(ElastickvNode node) {
        return node.map("orders", Codecs.json(OrderKey.class), Codecs.json(Order.class));
    }

    private static DistributedMap<Customer, Profile> profiles(ElastickvNode node) {
        return node.map("profiles", JsonCodecs.of(Customer.class), JsonCodecs.of(Profile.class));
    }

    private static DistributedMap<Set<String>, Map<String, List<Long>>> lists(ElastickvNode node) {
        return node.map(
                "lists",
                JsonCodecs.of(new TypeReference<Set<String>>() {}),
                JsonCodecs.of(new TypeReference<Map<String, List<Long>>>() {}));
    }
}
