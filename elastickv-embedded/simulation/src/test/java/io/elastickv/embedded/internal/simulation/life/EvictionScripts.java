package io.elastickv.embedded.internal.simulation.life;

import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.shared.CacheEntryKind;
import io.elastickv.embedded.internal.shared.CacheRoom;
import io.elastickv.embedded.internal.transport.RpcFailure;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Scripts in which three instances have room for about 250 values each. */
interface EvictionScripts {
    long CAPACITY = 1 << 20;
    Bytes VALUE = marked(CacheEntryKind.JCACHE_COPY);
    String CACHE = "spring.cache.rows";

    @Test
    default void aBurstOfCacheWritesFromAllNodesLeavesRoomForOtherData() {
        for (boolean older : List.of(false, true)) {
            withSmallNodes(life -> {
                life.cacheRequestFailure = older ? RpcFailure.NOT_SENT : null;
                List<Instance> writers = new ArrayList<>(life.instances);
                writers.add(life.startOutsider(
                        life.database,
                        true,
                        builder -> builder.seeds(List.of(writers.get(0).endpoint()))));
                writers.get(3).awaitReady();
                Bytes large = Bytes.copyOf(new byte[20_000]);
                List<CompletableFuture<Optional<Long>>> writes = new ArrayList<>();
                for (Instance writer : writers) {
                    writer.tell(node -> keys(writer.toString(), 130)
                            .forEach(key -> writes.add(CacheRoom.of(node)
                                    .writeIfRoomAsync(
                                            large.length(),
                                            () -> map(node, CACHE).async().put(key, large)))));
                }
                for (String key : keys("order", 20)) {
                    life.pick(writers).tell(node -> map(node, "orders").put(key, VALUE));
                }
                life.eventually(() ->
                        assertThat(writes).allSatisfy(write -> assertThat(write).isCompleted()));
                assertThat(life.peakBytes).isBetween(CAPACITY * 7 / 10, CAPACITY - 1);
                life.eventually(
                        () -> assertThat(writers.get(0).storedBytes()).isBetween(CAPACITY * 4 / 10, CAPACITY * 7 / 10));
                assertThat(size(life, "orders")).isEqualTo(20);
            });
        }
    }

    @Test
    default void aBurstOfStateFromAllNodesLeavesRoomForOtherData() {
        for (boolean older : List.of(false, true)) {
            withSmallNodes(life -> {
                life.cacheRequestFailure = older ? RpcFailure.NOT_SENT : null;
                String claims = CacheRoom.JCACHE_PREFIX + "default|claims";
                Bytes state = Bytes.copyOf(ByteBuffer.allocate(40_000)
                        .putInt(2, CacheEntryKind.JCACHE_STATE)
                        .array());
                List<CompletableFuture<Long>> writes = new ArrayList<>();
                for (Instance writer : life.instances) {
                    writer.tell(node -> keys(writer.toString(), 20)
                            .forEach(key -> writes.add(CacheRoom.of(node)
                                    .writeStateAsync(
                                            claims,
                                            state.length(),
                                            0,
                                            () -> map(node, claims).async().put(key, state)))));
                }
                life.eventually(() -> assertThat(writes).allMatch(CompletableFuture::isDone));
                assertThat(life.peakBytes).isBetween(CAPACITY * 85 / 100, CAPACITY - 1);
                assertThat(size(life, claims))
                        .isEqualTo(writes.stream()
                                .filter(write -> !write.isCompletedExceptionally())
                                .count());
                write(life, "orders", keys("order", 1));
            });
        }
    }

    @Test
    default void onlyTheLargestAbandonedCacheGivesWayAlsoAfterAKill() {
        withSmallNodes(life -> {
            String timestamps = "jcache|uri|default-update-timestamps-region";
            write(life, "jcache|uri|large", keys("k", 70));
            write(life, "jcache|uri|small", keys("k", 10));
            write(life, timestamps, keys("k", 80));
            life.pick(life.instances).end();
            life.pass(10 * SECOND);
            write(life, "orders", keys("k", 50));
            life.eventually(() -> assertThat(size(life, "jcache|uri|large")).isBetween(20L, 40L));
            assertThat(Stream.of("jcache|uri|small", timestamps, "orders").map(name -> size(life, name)))
                    .containsExactly(10L, 80L, 50L);
        });
    }

    @Test
    default void stateAndUnmarkedEntriesStayUntilTheirCacheAsksForEviction() {
        withSmallNodes(life -> {
            String mixed = "jcache|uri|mixed";
            String old = "jcache|uri|old";
            Instance writer = life.instances.get(0);
            write(life, mixed, keys("copy", 40));
            writer.tell(node -> keys("k", 90).forEach(key -> {
                map(node, mixed).put(key, marked(CacheEntryKind.JCACHE_STATE));
                map(node, old).put(key, marked(12345));
            }));
            life.pass(5 * SECOND);
            assertThat(size(life, mixed)).isLessThan(105);
            writer.tell(
                    node -> assertThat(map(node, mixed).getAll(keys("k", 90))).hasSize(90));
            assertThat(size(life, old)).isEqualTo(90);

            writer.tell(node -> CacheRoom.of(node).open(old, Optional.of(true)));
            life.eventually(() -> assertThat(size(life, old)).isLessThan(85));
        });
    }

    @Test
    default void aFloodSparesASmallCacheAndACacheWithoutEviction() {
        withSmallNodes(life -> {
            life.instances.get(1).tell(node -> CacheRoom.of(node).open("spring.cache.kept", Optional.of(false)));
            write(life, "spring.cache.small", keys("k", 9));
            write(life, "spring.cache.kept", keys("k", 180));
            for (String key : keys("k", 60)) {
                life.pick(life.instances).tell(node -> cache(node, key));
                life.pass(SECOND / 20);
            }
            assertThat(size(life, CACHE)).isBetween(5L, 20L);
            assertThat(size(life, "spring.cache.small")).isEqualTo(9);
            assertThat(size(life, "spring.cache.kept")).isEqualTo(180);
        });
    }

    private static Bytes marked(int mark) {
        return Bytes.copyOf(ByteBuffer.allocate(4_000).putInt(2, mark).array());
    }

    @Test
    default void aSlowWriteDoesNotMakeOtherWritesDisappear() {
        withSmallNodes(life -> {
            Instance writer = life.pick(life.instances);
            writer.tell(node -> CacheRoom.of(node).writeIfRoomAsync(CAPACITY / 5, CompletableFuture::new));
            assertThat(writer.<Optional<Long>>ask(node -> cache(node, "k"))).isPresent();
        });
    }

    @Test
    default void aNodeThatDoesNotAnswerKeepsItsRoom() {
        withSmallNodes(life -> {
            Instance writer = life.pick(life.instances);
            writer.tell(node -> cache(node, "k"));
            life.pass(SECOND);
            life.cacheRequestFailure = RpcFailure.NO_ANSWER;
            writer.tell(node -> assertThat(
                            Stream.generate(() -> cache(node, "k")).limit(100))
                    .allMatch(Optional::isPresent));
        });
    }

    @Test
    default void aClosedNodeFailsAWriteInsteadOfSkippingIt() {
        withSmallNodes(life -> life.instances.get(0).tell(node -> {
            CacheRoom room = CacheRoom.of(node);
            var map = map(node, CACHE);
            node.close();
            assertThatThrownBy(() -> room.writeIfRoom(CAPACITY / 5, () -> map.put("k", VALUE)))
                    .isInstanceOf(UnavailableException.class);
        }));
    }

    @Test
    default void aCacheWhoseKeysShareAHashTagGivesWay() {
        withSmallNodes(life -> {
            Bytes small = Bytes.copyOf(new byte[300]);
            life.instances
                    .get(0)
                    .tell(node -> map(node, CACHE)
                            .putAll(keys("{tag}", 2_000).stream().collect(Collectors.toMap(key -> key, key -> small))));
            life.pass(5 * SECOND);
            assertThat(size(life, CACHE)).isBetween(1_400L, 1_620L);
        });
    }

    @Test
    default void keysThatAnotherNodeReadsSurviveAScan() {
        scan(false);
    }

    @Test
    @Tag("extended")
    default void keysThatAreNoLongerReadAreEvictedEventually() {
        scan(true);
    }

    private static void scan(boolean continuesWithoutReads) {
        for (long maxSize : List.of(100L, Long.MAX_VALUE)) {
            withSmallNodes(life -> {
                List<String> hot = keys("hot", 20);
                write(life, CACHE, hot);
                Instance writer = life.instances.get(0);
                for (int round = 0; round < (continuesWithoutReads ? 100 : 12); round++) {
                    if (round < 12) {
                        life.instances
                                .get(1)
                                .tell(node -> hot.forEach(key ->
                                        CacheRoom.of(node).used(map(node, CACHE).storeKey(key))));
                    }
                    Map<String, Bytes> cold =
                            keys(round + "-", 25).stream().collect(Collectors.toMap(key -> key, key -> VALUE));
                    writer.tell(node -> map(node, CACHE).withMaxSize(maxSize).putAll(cold));
                    life.pass(SECOND / 5);
                }
                int kept = writer.ask(node -> map(node, CACHE).getAll(hot).size());
                assertThat(kept).isBetween(continuesWithoutReads ? 0 : 20, continuesWithoutReads ? 11 : 20);
                assertThat(size(life, CACHE)).isLessThan(Math.min(maxSize, 180) + 26);
            });
        }
    }

    private static void withSmallNodes(Consumer<Life> script) {
        Scripts.onVolumes(Founding.SEEDS, life -> {
            life.capacityBytes = CAPACITY;
            life.startSettled(3);
            script.accept(life);
        });
    }

    private static List<String> keys(String prefix, int count) {
        return IntStream.range(0, count).mapToObj(i -> prefix + i).toList();
    }

    private static void write(Life life, String name, List<String> keys) {
        life.instances.get(0).tell(node -> keys.forEach(key -> map(node, name).put(key, VALUE)));
    }

    private static Optional<Long> cache(ElastickvNode node, String key) {
        return CacheRoom.of(node)
                .writeIfRoom(VALUE.length(), () -> map(node, CACHE).put(key, VALUE));
    }

    private static long size(Life life, String name) {
        return life.instances.get(0).ask(node -> map(node, name).size());
    }

    private static DistributedMap<String, Bytes> map(ElastickvNode node, String name) {
        return node.map(name, Codecs.utf8(), Codecs.bytes());
    }

    @Test
    default void existingIdGeneratorsWorkOnFullNodes() {
        withSmallNodes(life -> {
            long id = life.instances.get(0).ask(node -> node.idGenerator("ids").nextId());
            life.instances.get(1).tell(node -> {
                assertThatThrownBy(() -> keys("k", 2_000)
                                .forEach(key -> map(node, "orders").put(key, VALUE)))
                        .isInstanceOf(OverloadedException.class);
                assertThat(node.idGenerator("ids").nextId()).isGreaterThan(id);
                assertThatThrownBy(node.idGenerator("new")::nextId).isInstanceOf(UnavailableException.class);
            });
        });
    }
}
