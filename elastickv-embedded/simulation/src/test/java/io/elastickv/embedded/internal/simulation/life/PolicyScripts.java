package io.elastickv.embedded.internal.simulation.life;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;
import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;
import static io.elastickv.embedded.internal.simulation.life.Scripts.PATIENCE;
import static io.elastickv.embedded.internal.simulation.life.Scripts.onVolumes;
import static io.elastickv.embedded.internal.simulation.life.Scripts.script;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterView;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Expiry;
import io.elastickv.api.KeySlot;
import io.elastickv.api.MapPolicy;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.PutOptions;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.shared.NodeInternals;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Scripts about the policies of maps. */
interface PolicyScripts {
    MapPolicy HOUR = MapPolicy.none().withTimeToLive(Duration.ofHours(1));

    @Test
    default void everyNodeAppliesAPolicyFromItsFirstWrite() {
        script(life -> {
            life.isIdle = true;
            List<Instance> first = life.startSettled(3);
            first.forEach(instance -> assertThat(putExpires(instance)).isFalse());
            for (MapPolicy policy : List.of(HOUR, MapPolicy.none(), HOUR)) {
                life.pick(first).tell(node -> map(node).setPolicy(policy));
                first.forEach(instance -> assertThat(putExpires(instance)).isEqualTo(policy.equals(HOUR)));
            }

            life.stopAndWait(first);
            life.startSome(1).get(0).tell(node -> {
                node.store().withTimeout(PATIENCE).transact(transaction -> {
                    transaction.put(map(node), "restored", 1L);
                    return true;
                });
                assertThat(map(node).getVersioned("restored").orElseThrow().expiresAt())
                        .isPresent();
            });
        });
    }

    @Test
    @Tag("extended")
    default void aCutOffNodeLearnsAPolicyAndTheNodeThatStartsLastWins() {
        onVolumes(Founding.SEEDS, life -> {
            life.isIdle = true;
            List<Instance> all = life.startSettled(3);
            Instance cutOff = all.get(2);
            all.get(0).tell(node -> all.get(0).join(NodeInternals.of(node).whenActive(ClusterFeature.MAP_POLICIES)));
            assertThat(putExpires(cutOff)).isFalse();
            life.isolate(List.of(cutOff));
            life.pass(10 * SECOND);
            all.get(0).tell(node -> map(node).setPolicy(HOUR));
            life.heal();
            life.eventually(() -> assertThat(putExpires(cutOff)).isTrue());

            all.forEach(Instance::end);
            all.forEach(instance -> life.restart(instance, true));
            life.all().forEach(instance -> assertThat(putExpires(instance)).isTrue());

            Instance changed = life.instances.get(0);
            changed.settings = builder -> builder.mapPolicy("m", MapPolicy.none());
            assertThat(putExpires(life.restart(changed, true))).isFalse();
            life.eventually(() -> assertThat(life.all()).noneMatch(PolicyScripts::putExpires));
        });
    }

    @Test
    default void theFirstWritesKeepTheirOrderAndNeedNoParticularShard() {
        onVolumes(Founding.SEEDS, life -> {
            life.isIdle = true;
            life.shards = 32;
            life.network.fixDelay(MILLI);
            life.settings = builder -> builder.replicationFactor(1);
            life.awaitReady(life.startSome(3));
            ClusterView view = life.instances.get(0).ask(ElastickvNode::cluster);
            // The first copy of the policies is in slot 1024, and is the nearest for the slots below 2048.
            List<String> lost = view.shardOfSlot(1024).replicas();
            life.all().stream()
                    .filter(instance -> lost.contains(instance.hostName()))
                    .forEach(Instance::end);
            Instance writer = life.instances.get(0);
            writer.tell(node -> {
                String key = IntStream.range(0, 1_000)
                        .mapToObj(i -> "k" + i)
                        .filter(name -> {
                            int slot = KeySlot.of(map(node).storeKey(name));
                            return slot < 2048
                                    && !view.shardOfSlot(slot).replicas().equals(lost);
                        })
                        .findFirst()
                        .orElseThrow();
                var map = map(node).async();
                var results = List.of(map.getAndPut(key, 1L), map.getAndPut(key, 2L), map.getAndRemove(key));
                assertThat(writer.join(Futures.all(results.stream())))
                        .containsExactly(Optional.empty(), Optional.of(1L), Optional.of(2L));
            });
        });
    }

    @Test
    default void readsKeepAnEntryUntilItsTimeToLiveButNeverExtendAnExplicitExpiry() {
        onVolumes(Founding.SEEDS, life -> {
            life.isIdle = true;
            life.network.fixDelay(MILLI);
            MapPolicy policy =
                    MapPolicy.none().withTimeToIdle(Duration.ofSeconds(4)).withTimeToLive(Duration.ofSeconds(12));
            life.settings = builder -> builder.mapPolicy("m", policy);
            Instance writer = life.startSettled(3).get(0);
            life.pass(3 * SECOND);
            Expiry explicit = Expiry.after(Duration.ofSeconds(3));
            long version = writer.ask(node -> {
                var map = map(node);
                map.putAll(Map.of("unread", 1L, "expire", 1L, "rewritten", 1L));
                map.expire("expire", explicit);
                map.withExpiry(explicit).put("view", 1L);
                assertThat(map.withExpiry(explicit).putIfAbsent("view", 2L)).isFalse();
                map.withExpiry(Expiry.never()).put("never", 1L);
                node.store().transact(transaction -> {
                    transaction.put(map.withExpiry(explicit), "transaction", 1L);
                    transaction.put(map.withExpiry(explicit), "other slot", 1L);
                    return true;
                });
                return map.put("read", 1L);
            });
            long beganNanos = life.now();
            Set<Instant> expiries = new HashSet<>();
            IntFunction<Set<String>> readUntil = second -> {
                while (life.now() - beganNanos < second * SECOND) {
                    life.pick(life.instances).tell(node -> {
                        map(node).getAll(List.of("expire", "view", "never", "transaction", "other slot", "rewritten"));
                        map(node).getVersioned("read").ifPresent(entry -> {
                            assertThat(entry.version()).isEqualTo(version);
                            expiries.add(entry.expiresAt().orElseThrow());
                        });
                    });
                    life.threads.sleep(100 * MILLI);
                }
                return writer.ask(node -> Set.copyOf(map(node).asMap().keySet()));
            };
            assertThat(readUntil.apply(4)).containsOnly("unread", "read", "rewritten", "never");
            writer.tell(node -> map(node).merge("rewritten", 1L, Long::sum));
            assertThat(readUntil.apply(11)).containsOnly("read", "rewritten", "never");
            assertThat(readUntil.apply(13)).containsOnly("rewritten", "never");
            assertThat(readUntil.apply(17)).containsOnly("never");
            assertThat(expiries).hasSizeBetween(3, 18);
            life.eventually(() -> writer.tell(
                    node -> assertThat(writer.join(NodeInternals.of(node).size(HiddenKeys.DEADLINE)))
                            .isZero()));
        });
    }

    @Test
    default void theFirstWritesInAMinorityStayWithinTheLimitsOfTheNode() {
        onVolumes(Founding.SEEDS, life -> {
            life.isIdle = true;
            life.settings = builder -> builder.maxPendingOperations(100).maxPendingBytes(4 << 20);
            Instance cutOff = life.startSettled(3).get(0);
            life.isolate(List.of(cutOff));
            life.pass(5 * SECOND);
            List.of(100, 4)
                    .forEach(count -> cutOff.tell(node -> {
                        var map = node.map("m", Codecs.utf8(), Codecs.bytes()).async();
                        Bytes value = Bytes.copyOf(new byte[count == 4 ? 1 << 20 : 1]);
                        List<Throwable> failures = cutOff.join(Futures.all(IntStream.rangeClosed(0, count)
                                .mapToObj(i ->
                                        map.put("k", value).handle((version, failure) -> Futures.cause(failure)))));
                        assertThat(failures.subList(0, count)).hasOnlyElementsOfType(UnavailableException.class);
                        assertThat(failures.get(0)).hasMessageContaining("no answer within");
                        assertThat(failures.get(count)).isInstanceOf(OverloadedException.class);
                    }));
        });
    }

    @Test
    default void theFirstPolicyAppliesAlthoughItsAuthorDiesRightAfterTheCommit() {
        script(life -> {
            life.isIdle = true;
            life.shards = 1;
            life.network.fixDelay(50 * MILLI);
            Instance member = life.startSettled(1).get(0);
            assertThat(putExpires(member)).isFalse();
            Instance author = life.startOutsider(life.database, true, builder -> builder.mapPolicy("m", HOUR));
            life.awaitClosely(() ->
                    member.ask(node -> member.join(NodeInternals.of(node).size(HiddenKeys.SETTING))) > 0);
            author.end();
            life.eventually(() -> assertThat(putExpires(member)).isTrue());
        });
    }

    @Test
    default void anEntryThatIsFoundInItsLastMomentsSurvives() {
        onVolumes(Founding.SEEDS, life -> {
            life.isIdle = true;
            life.network.fixDelay(10 * MILLI);
            life.settings = builder -> builder.mapPolicy("m", MapPolicy.none().withTimeToIdle(Duration.ofSeconds(8)));
            Instance reader = life.startSettled(3).get(0);
            life.pass(3 * SECOND);
            List<BiPredicate<ElastickvNode, String>> reads = List.of(
                    (node, key) -> map(node).get(key).isPresent(),
                    (node, key) -> map(node).containsKey(key),
                    (node, key) -> !map(node).getAll(List.of(key)).isEmpty(),
                    (node, key) -> reader.join(map(node).async().get(key)).isPresent(),
                    (node, key) -> node.store()
                            .transact(transaction ->
                                    transaction.get(map(node), key).isPresent()));
            for (var read : reads) {
                List<String> found = new ArrayList<>();
                for (int millis = 20; millis < 300; millis += 30) {
                    String key = reads.indexOf(read) + "-" + millis;
                    PutOptions soon = PutOptions.defaults().expireAfter(Duration.ofMillis(millis));
                    reader.tell(node -> {
                        reader.join(node.store().async().put(map(node).storeKey(key), Bytes.utf8("1"), soon));
                        if (read.test(node, key)) {
                            found.add(key);
                        }
                    });
                }
                life.pass(SECOND);
                assertThat(found).isNotEmpty().isSubsetOf(keys(reader));
            }
        });
    }

    @Test
    default void aReadCountsAlthoughItsNodeClosesOrIsCutOff() {
        onVolumes(Founding.SEEDS, life -> {
            life.isIdle = true;
            life.network.fixDelay(10 * MILLI);
            life.settings = builder -> builder.mapPolicy("m", MapPolicy.none().withTimeToIdle(Duration.ofSeconds(32)));
            List<Instance> all = life.startSettled(3);
            Map<String, Long> many = IntStream.range(0, 600).boxed().collect(Collectors.toMap(i -> "k" + i, i -> 1L));
            all.get(0).tell(node -> {
                map(node).putAll(many);
                map(node).putAll(Map.of("cut", 1L, "unread", 1L));
            });
            life.pass(10 * SECOND);
            all.get(1).tell(node -> {
                map(node).get("cut");
                life.isolate(List.of(all.get(1)));
            });
            life.pass(12 * SECOND);
            life.heal();
            life.pass(5 * SECOND);
            all.get(2).tell(node -> map(node).getAll(many.keySet()));
            life.stopAndWait(List.of(all.get(2)));
            life.pass(15 * SECOND);
            assertThat(keys(all.get(0)))
                    .contains("cut")
                    .doesNotContain("unread")
                    .hasSize(601);
        });
    }

    @Test
    default void aPolicyFromSettingsOutlastsOldDeletedAndCorruptTablesButNotADeliberateChange() {
        onVolumes(Founding.SEEDS, life -> {
            life.isIdle = true;
            life.network.fixDelay(MILLI);
            List<Instance> all = life.startSettled(3);
            Instance other = all.get(0);
            List<Bytes> copies = IntStream.range(0, 8)
                    .mapToObj(copy -> HiddenKeys.of(
                            HiddenKeys.SETTING,
                            1024 + 2048 * copy,
                            Bytes.utf8("map-policies").toByteArray()))
                    .toList();
            Supplier<Bytes> stored =
                    () -> other.ask(node -> other.join(node.store().async().get(copies.get(0)))
                            .orElseThrow()
                            .value());
            other.tell(node -> map(node).setPolicy(MapPolicy.none().withMaxSize(1_000)));
            Bytes old = stored.get();
            all.get(1).settings = builder -> builder.mapPolicy("m", HOUR);
            life.restart(all.get(1), true);
            life.eventually(() -> assertThat(life.all()).allMatch(PolicyScripts::putExpires));
            Bytes configured = stored.get();

            for (Bytes table : List.of(old, Bytes.utf8("corrupt"))) {
                other.tell(node -> {
                    other.join(node.store().async().clear());
                    copies.forEach(copy -> other.join(node.store().async().put(copy, table)));
                });
                life.pass(4 * SECOND);
                assertThat(life.all()).allMatch(PolicyScripts::putExpires);
                assertThat(stored.get()).isEqualTo(configured);
            }

            other.tell(node -> map(node).setPolicy(MapPolicy.none()));
            life.pass(4 * SECOND);
            assertThat(life.all()).noneMatch(PolicyScripts::putExpires);
        });
    }

    private static Set<String> keys(Instance instance) {
        return instance.ask(node -> Set.copyOf(map(node).asMap().keySet()));
    }

    private static DistributedMap<String, Long> map(ElastickvNode node) {
        return node.map("m", Codecs.utf8(), Codecs.int64()).withTimeout(PATIENCE);
    }

    private static boolean putExpires(Instance instance) {
        return instance.ask(node -> {
            map(node).put("k", 1L);
            return map(node).getVersioned("k").orElseThrow().expiresAt().isPresent();
        });
    }
}
