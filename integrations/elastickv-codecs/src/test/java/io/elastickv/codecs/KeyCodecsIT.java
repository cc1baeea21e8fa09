package io.elastickv.codecs;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.elastickv.api.Codec;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.KeySlot;
import io.elastickv.embedded.LocalCluster;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class KeyCodecsIT {
    private static final ListAppender<ILoggingEvent> LOG = new ListAppender<>();
    private static LocalCluster cluster;

    record Customer(String id) {}

    record OrderKey(Customer customer, long number) {}

    record SpreadKey(Customer customer, long number) {}

    record FlatKey(String customer, long number) {}

    record BinaryKey(String path, int number) {}

    record Tree(int id, Set<Tree> children) {}

    record Mixed(Object any, Map<Integer, String> numbered, Set<Tree> trees) {}

    @BeforeAll
    static void start() {
        cluster = LocalCluster.builder().nodes(1).shards(1).startAndAwaitReady();
        LOG.start();
        logger().addAppender(LOG);
    }

    @AfterAll
    static void stop() {
        logger().detachAppender(LOG);
        cluster.close();
    }

    @Test
    void jsonKeySpreadsKeysWithNestedObjects() {
        var codec = Codecs.jsonKey(SpreadKey.class);
        assertThat(slots(codec, i -> new SpreadKey(new Customer("acme"), i))).isGreaterThan(900);
        assertThat(warnings(SpreadKey.class)).isEmpty();

        var key = new SpreadKey(new Customer("acme"), 7);
        map(codec).put(key, "v");
        assertThat(map(codec).asMap().keySet()).containsExactly(key);
        assertThat(codec.encode(key).toUtf8()).isEqualTo("{}{\"customer\":{\"id\":\"acme\"},\"number\":7}");
    }

    @Test
    void jsonWarnsOnceAboutKeysWithNestedObjects() {
        assertThat(slots(Codecs.json(OrderKey.class), i -> new OrderKey(new Customer("acme"), i)))
                .isEqualTo(1);
        assertThat(warnings(OrderKey.class))
                .singleElement()
                .asString()
                .contains("Codecs.jsonKey")
                .doesNotContain("acme");

        assertThat(slots(Codecs.json(FlatKey.class), i -> new FlatKey("acme", i)))
                .isGreaterThan(900);
        assertThat(warnings(FlatKey.class)).isEmpty();
    }

    @Test
    void binaryKeysThatShareATagCauseAWarningAndCanBeSpread() {
        var codec = KryoCodecs.of(BinaryKey.class);
        IntFunction<BinaryKey> keys = i -> new BinaryKey("/users/{id}/orders", i);
        assertThat(slots(Codecs.withoutHashTag(codec), keys)).isGreaterThan(900);
        assertThat(warnings(BinaryKey.class)).isEmpty();
        assertThat(slots(codec, keys)).isLessThan(50);
        assertThat(warnings(BinaryKey.class)).singleElement().asString().contains("Codecs.withoutHashTag");
    }

    @Test
    void jsonKeysKeepTheirReleasedBytes() {
        var leaf = new Tree(2, Set.of());
        var key =
                new Mixed(1L, Map.of(10, "b", 9, "a"), Set.of(leaf, new Tree(1, Set.of(leaf, new Tree(10, Set.of())))));
        assertThat(map(Codecs.json(Mixed.class)).storeKey(key).toUtf8().replace('"', '\''))
                .isEqualTo("ekv:map:m:{'any':1,'numbered':{'9':'a','10':'b'},'trees':[{'children':[],'id':2},"
                        + "{'children':[{'children':[],'id':10},{'children':[],'id':2}],'id':1}]}");
    }

    private static <K> DistributedMap<K, String> map(Codec<K> codec) {
        return cluster.node(0).map("m", codec, Codecs.utf8());
    }

    private static <K> long slots(Codec<K> codec, IntFunction<K> keys) {
        var map = map(codec);
        return IntStream.range(0, 1_000)
                .map(i -> KeySlot.of(map.storeKey(keys.apply(i))))
                .distinct()
                .count();
    }

    private static List<String> warnings(Class<?> type) {
        return LOG.list.stream()
                .map(ILoggingEvent::getFormattedMessage)
                .filter(line -> line.contains(type.getName()))
                .toList();
    }

    private static Logger logger() {
        return (Logger) LoggerFactory.getLogger("io.elastickv.codecs");
    }
}
