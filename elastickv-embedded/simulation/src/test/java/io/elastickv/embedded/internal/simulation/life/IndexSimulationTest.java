package io.elastickv.embedded.internal.simulation.life;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;
import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.CodecException;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Expiry;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.MapIndex;
import io.elastickv.api.OrderedCodecs;
import io.elastickv.api.OutcomeUnknownException;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.ShardInfo;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.SeedCount;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.shard.MapChanges;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import java.lang.reflect.Field;
import java.time.Duration;
import java.time.Instant;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Compares index queries with a model while shards and instances change. {@code -Dsim.indexes} sets the seeds. */
@Tag("simulation")
class IndexSimulationTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final List<String> TERMS = List.of("a", "b", "c", "d");
    private static final List<String> PARTITION = List.of("{p}0", "{p}1", "{p}2");
    private static final List<String> KEYS = Stream.concat(
                    PARTITION.stream(), IntStream.range(0, 24).mapToObj(i -> "k" + i))
            .toList();

    /** Each bug changes what a replica has noted for its indexes, directly after a command. */
    enum Bug {
        NONE,
        QUERY_DOES_NOT_WAIT_FOR_WORKER,
        INDEX_IGNORES_MOVED_SLOTS,
        INDEX_IGNORES_RANGE_DELETES
    }

    @BeforeAll
    static void prepare() {
        InstanceLogs.install();
    }

    @Test
    @Tag(SeedCount.TAG)
    void queriesAgreeWithTheModel() {
        Long only = Long.getLong("sim.seed");
        long first = only != null ? only : Long.getLong("sim.first", 0);
        for (long seed = first; seed < first + (only != null ? 1 : SeedCount.of("sim.indexes", 24)); seed++) {
            assertThat(run(seed, Bug.NONE)).as("-Dsim.seed=" + seed).isNull();
        }
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void findsAPlantedBug(Bug bug) {
        assertThat(LongStream.range(0, 6)
                        .anyMatch(seed -> String.valueOf(run(seed, bug)).contains(IndexModel.VIOLATION)))
                .isTrue();
    }

    @Test
    void aQuerySendsOneRequestPerNodeAndNoneUnderLeases() {
        Scripts.script(life -> {
            life.shards = 8;
            life.leaseReads = true;
            life.isIdle = true;
            Instance member = life.startSettled(3).get(0);
            life.eventually(() -> assertThat(member.replicas()).allMatch(voters -> voters.size() == 3));
            life.all().forEach(one -> one.tell(node -> index(node, 0).count()));
            member.tell(node -> KEYS.forEach(key -> map(node).put(key, "1:a")));
            Instance outsider = life.startOutsider(life.database, true);
            outsider.awaitReady();
            life.eventually(() -> {
                long before = life.messages.indexQueries;
                outsider.tell(node -> assertThat(index(node, 0).list(100)).hasSameSizeAs(KEYS));
                assertThat(life.messages.indexQueries - before).isOne();
            });
            life.eventually(() -> member.tell(node -> {
                IntStream.range(0, 30).forEach(i -> index(node, 0).count());
                long beganNanos = life.now();
                assertThat(index(node, 0).equalTo("a").list(100)).hasSameSizeAs(KEYS);
                assertThat(life.now())
                        .as("the virtual time, which any message would advance")
                        .isEqualTo(beganNanos);
            }));
        });
    }

    @Test
    void aScanOfEarlierReleasesSeesCommittedTransactions() {
        Scripts.script(life -> {
            life.recoversTogether = true;
            life.isIdle = true;
            life.messages.failingMethods = Set.of(RpcMethods.INDEX_QUERY);
            Instance writer = life.startSettled(1).get(0);
            Instance outsider = life.startOutsider(life.database, true);
            outsider.awaitReady();
            writer.setDiskDelay(50 * MILLI);
            writer.tell(node -> putInTransaction(node, KEYS, "1:a"));
            outsider.tell(
                    node -> assertThat(index(node, 0).equalTo("a").count()).isEqualTo(KEYS.size()));
            assertThat(outsider.warnings).anyMatch(line -> line.contains("Queries scan 2 shards"));
        });
    }

    private static final class Settings {
        String suffix = "";

        MapIndex<String, String, String> declare(ElastickvNode node) {
            return map(node).index("suffixed", Codecs.utf8(), value -> value + suffix);
        }
    }

    @Test
    void nodesShareAnIndexUntilAMutableSettingChanges() {
        Scripts.script(life -> {
            Instance member = life.startSettled(1).get(0);
            Instance outsider = life.startOutsider(life.database, true);
            outsider.awaitReady();
            Settings ofMember = new Settings();
            Settings ofOutsider = new Settings();
            member.tell(node -> {
                map(node).put("first", "a");
                assertThat(ofMember.declare(node).count()).isOne();
            });
            outsider.tell(node -> assertThat(ofOutsider.declare(node).count()).isOne());
            assertThat(outsider.warnings).noneMatch(line -> line.contains("Queries scan"));
            ofMember.suffix = "!";
            String large = "b".repeat(10_000); // This value is too large for the samples that nodes compare.
            member.tell(node -> map(node).put("second", large));
            outsider.tell(node ->
                    assertThat(ofOutsider.declare(node).equalTo(large).keys(9)).containsExactly("second"));
            assertThat(outsider.warnings).anyMatch(line -> line.contains("Queries scan"));
        });
    }

    @Test
    void aScanForAnUnprovenFunctionOutlastsTheTimeoutWhileItMakesProgress() {
        Scripts.script(life -> {
            Instance member = life.startSettled(1).get(0);
            Instance outsider = life.startOutsider(life.database, true);
            outsider.awaitReady();
            String large = "a".repeat(1_000); // The scan leaves this value out, so the query must fetch the value.
            member.tell(node -> KEYS.forEach(key -> map(node).put(key, large)));
            outsider.tell(
                    node -> assertThat(slowIndex(outsider, node, 100 * MILLI).list(1_000))
                            .hasSameSizeAs(KEYS));
        });
    }

    @Test
    void aQueryWithAnUnprovenFunctionDoesNotDependOnTheLocalBuild() {
        Scripts.script(life -> {
            Instance member = life.startSettled(3).get(0);
            life.eventually(() -> assertThat(member.replicas()).allMatch(voters -> voters.size() == 3));
            member.tell(node -> {
                KEYS.forEach(key -> map(node).put(key, "a"));
                assertThat(slowIndex(member, node, 100 * MILLI).count()).isEqualTo(KEYS.size());
            });
        });
    }

    private static MapIndex<String, String, String> slowIndex(Instance caller, ElastickvNode node, long nanos) {
        return map(node).withTimeout(Duration.ofSeconds(1)).index("slow", Codecs.utf8(), value -> {
            caller.park(nanos);
            return System.getProperty("suffix", value);
        });
    }

    @Test
    void aFunctionThatHangsFailsQueriesUntilItsEntryIsReplaced() {
        Scripts.script(life -> {
            Instance member = life.startSettled(1).get(0);
            Instance scanning = life.startOutsider(life.database, true);
            scanning.awaitReady();
            for (Instance caller : List.of(member, scanning)) {
                caller.tell(node -> {
                    var map = map(node).withTimeout(TIMEOUT);
                    var index = map.index(
                            caller.hostName(),
                            Codecs.utf8(),
                            value -> value.equals("hang") ? caller.join(new CompletableFuture<String>()) : value);
                    map.put("bad", "hang");
                    map.put("good", "a");
                    for (int i = 0; i < 6; i++) {
                        assertThatThrownBy(index::count)
                                .isInstanceOf(CodecException.class)
                                .hasMessageContainingAll("'bad'", "has not returned");
                    }
                    map.put("bad", "b");
                    assertThat(index.keys(10)).containsExactly("good", "bad");
                });
            }
        });
    }

    @Test
    void entriesWhoseTermsCannotBeEncodedAreCountedAndLogged() {
        Scripts.script(life -> {
            Instance member = life.startSettled(1).get(0);
            Instance scanning = life.startOutsider(life.database, true);
            scanning.awaitReady();
            for (Instance caller : List.of(member, scanning)) {
                caller.tell(node -> {
                    var map = node.map("odd", OrderedCodecs.int64(), Codecs.utf8());
                    map.putAll(Map.of(1L, "good", 4711L, "classified", 4712L, "classified"));
                    var index =
                            map.index(caller.hostName(), OrderedCodecs.string(), value -> value.replace('f', '\uD83C'));
                    assertThat(index.keys(9)).containsExactly(1L);
                });
                life.eventually(() -> assertThat(caller.warnings)
                        .anyMatch(line -> line.matches(".*such a term is 2 .*key '471[12]'.*"))
                        .noneMatch(line -> line.contains("classi")));
            }
            member.tell(node -> {
                var map = node.map("odd", OrderedCodecs.int64(), Codecs.utf8());
                map.removeAll(List.of(4711L, 4712L));
                map.put(4713L, "classified");
                member.park(61 * SECOND);
            });
            life.eventually(() ->
                    assertThat(member.warnings).anyMatch(line -> line.matches(".*such a term is 1 .*key '4713'.*")));
        });
    }

    @Test
    void aQueryDoesNotMissAnEntryWhoseExpiryIsBeingPostponed() {
        Scripts.script(life -> {
            life.isIdle = true;
            Instance member = life.startSettled(1).get(0);
            member.tell(node -> {
                var index = index(node, 0);
                map(node)
                        .withExpiry(Expiry.at(Instant.ofEpochMilli(member.wallMillis() + 500)))
                        .put("k", "1:a");
                assertThat(index.count()).isOne();
                member.setDiskDelay(600 * MILLI);
                var postponed = map(node).async().expire("k", Expiry.after(Duration.ofHours(1)));
                member.park(510 * MILLI);
                assertThat(postponed).isNotDone();
                assertThat(index.keys(9)).containsExactly("k");
            });
        });
    }

    @Test
    void theWorkerRetriesFailuresAndSkipsReplacedValues() {
        Scripts.script(life -> {
            Instance member = life.startSettled(1).get(0);
            AtomicInteger calls = new AtomicInteger(-1_000_000);
            member.tell(node -> {
                map(node).putAll(IntStream.range(0, 1_000).boxed().collect(Collectors.toMap(i -> "k" + i, i -> "a")));
                var index = map(node)
                        .index("late", Codecs.utf8(), value -> value.repeat(Integer.signum(calls.incrementAndGet())));
                assertThatThrownBy(index::count).isInstanceOf(CodecException.class);
                member.park(SECOND);
                calls.set(0);
                member.park(2 * SECOND);
                assertThat(index.count()).isEqualTo(1_000);
                calls.set(0);
                member.join(Futures.all(
                        IntStream.range(0, 500).mapToObj(i -> map(node).async().put("k0", "b"))));
                assertThat(index.equalTo("b").count()).isOne();
                assertThat(calls).hasValueLessThan(50);
            });
        });
    }

    private static DistributedMap<String, String> map(ElastickvNode node) {
        return node.map("tagged", Codecs.utf8(), Codecs.utf8());
    }

    private static MapIndex<String, String, String> index(ElastickvNode node, int skipped) {
        return map(node).multiIndex("tags", OrderedCodecs.string(), value -> termsOf(value, skipped));
    }

    /** The versions of the function differ in the number of letters that they skip. */
    private static List<String> termsOf(String value, int skipped) {
        return value.substring(value.indexOf(':') + 1)
                .chars()
                .skip(skipped)
                .mapToObj(Character::toString)
                .toList();
    }

    private static void putInTransaction(ElastickvNode node, List<String> keys, String value) {
        node.store().transact(transaction -> {
            keys.forEach(key -> transaction.put(map(node), key, value));
            return true;
        });
    }

    private static @Nullable Throwable run(long seed, Bug bug) {
        return Scripts.run(seed, Life.Bug.NONE, life -> {
            life.leaseReads = seed % 2 == 1;
            life.afterApply = bug == Bug.NONE ? null : machine -> plant(bug, machine);
            new Run(life).play(List.of(3, 4, 5, 1, 3, 12).get((int) (seed / 2 % 6)));
        });
    }

    private static void plant(Bug bug, ShardStateMachine machine) {
        try {
            for (Object notes :
                    (List<?>) field(MapChanges.class, "subscriptions").get(machine.mapChanges())) {
                Class<?> type = MapChanges.Subscription.class;
                if (bug == Bug.QUERY_DOES_NOT_WAIT_FOR_WORKER) {
                    field(type, "sequence").setLong(notes, 1);
                } else if (bug == Bug.INDEX_IGNORES_RANGE_DELETES) {
                    ((List<?>) field(type, "backlog").get(notes)).removeIf(MapChanges.StaleRange.class::isInstance);
                } else if (field(type, "sequence").getLong(notes) > 5) {
                    ((BitSet) field(type, "staleSlots").get(notes)).clear();
                }
            }
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("the bug cannot be planted", e);
        }
    }

    private static Field field(Class<?> type, String name) throws NoSuchFieldException {
        Field field = type.getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }

    private static final class Run {
        private final Life life;
        private final IndexModel model;

        /** Each instance's version of the function, or -1 if the instance lacks the index. */
        private final Map<Instance, Integer> versions = new HashMap<>();

        private int values;
        private int calls;
        private int failures;

        Run(Life life) {
            this.life = life;
            this.model = new IndexModel(life, KEYS);
        }

        void play(int size) {
            versions.put(life.startSettled(size).get(0), 0);
            life.eventually(() -> assertThat(life.instances.get(0).replicas())
                    .allMatch(voters -> voters.size() == Math.min(3, size)));
            Instance outsider = life.startOutsider(life.database, true);
            versions.put(outsider, 0);
            outsider.awaitReady();
            for (int event : life.shuffled(List.of(0, 0, 0, 0, 1, 2, 3, 4))) {
                call(outsider, 20);
                Instance target = life.pick(life.instances);
                if (event == 0) {
                    target.soon(() -> life.traffic.tryReshape(target));
                } else if (event == 1) {
                    life.restart(target, true);
                } else if (event == 2 && size > 1) {
                    life.isolate(List.of(target));
                } else if (event == 3 && size > 3) {
                    target.soon(() -> move(target.node));
                } else if (event == 4 && size > 1) {
                    life.startSettled(1);
                    target.stop();
                }
                call(outsider, 60);
                life.heal();
                life.await("a stop does not end", 40 * SECOND, () -> target.stopping && !target.isDead() ? "" : null);
                life.settle();
            }
            life.all().forEach(instance -> instance.tell(node -> query(instance, 0)));
            assertThat(model.certainMatches).isGreaterThan(calls);
            assertThat(failures).isLessThan(calls / 10);
        }

        private void move(ElastickvNode node) {
            ShardInfo shard = life.pick(node.cluster().shards());
            List<String> others = life.all().stream()
                    .map(Instance::hostName)
                    .filter(name -> !shard.replicas().contains(name))
                    .toList();
            if (!others.isEmpty()) {
                attempt(() ->
                        node.admin().moveReplica(shard.id(), life.pick(shard.replicas()), life.pick(others), TIMEOUT));
            }
        }

        /** Starts writes, each of which is followed by queries on the same and on another instance. */
        private void call(Instance outsider, int count) {
            for (int i = 0; i < count; i++) {
                Instance writer = life.pick(life.instances);
                Instance reader = life.chance(4) ? outsider : life.pick(life.instances);
                writer.soon(() -> {
                    if (writer.node != null && !writer.stopping) {
                        attempt(() -> write(writer));
                        reader.soon(() -> queryIfDeclared(reader));
                        queryIfDeclared(writer);
                    }
                });
                life.threads.sleep(life.between(0, life.chance(2) ? 2 * MILLI : 100 * MILLI));
            }
        }

        private void attempt(Runnable call) {
            calls++;
            try {
                call.run();
            } catch (UnavailableException | OverloadedException | OutcomeUnknownException | InvalidRequestException e) {
                life.trace("a call fails: " + e);
                failures++;
            }
        }

        private void write(Instance writer) {
            DistributedMap<String, String> map = map(writer.node);
            String value = ++values + ":" + String.join("", life.shuffled(TERMS).subList(0, life.random.nextInt(4)));
            List<String> keys = life.shuffled(KEYS).subList(0, 3);
            String key = keys.get(0);
            long millis = life.between(1, 1_000);
            Expiry expiry = Expiry.at(Instant.ofEpochMilli(writer.wallMillis() + millis));
            switch (life.random.nextInt(10)) {
                case 0 -> model.write(List.of(key), null, Long.MAX_VALUE, () -> map.remove(key));
                case 1 ->
                    model.write(PARTITION, null, Long.MAX_VALUE, map.range().startingWith("{p}")::delete);
                case 2, 3, 4 ->
                    model.write(keys, value, Long.MAX_VALUE, () -> putInTransaction(writer.node, keys, value));
                case 5, 6, 7 ->
                    model.write(
                            List.of(key),
                            value,
                            life.now() + millis * MILLI,
                            () -> map.withExpiry(expiry).put(key, value));
                default -> model.write(List.of(key), value, Long.MAX_VALUE, () -> map.put(key, value));
            }
        }

        private void queryIfDeclared(Instance reader) {
            int version = versions.computeIfAbsent(reader, unseen -> life.pick(List.of(-1, 0, 0, 0, 1)));
            if (reader.node != null && version >= 0) {
                attempt(() -> query(reader, version));
            }
        }

        private void query(Instance reader, int version) {
            MapIndex<String, String, String> all = index(reader.node, version);
            int first = life.random.nextInt(TERMS.size());
            List<String> terms = TERMS.subList(first, life.random.nextInt(first, TERMS.size()) + 1);
            var query = life.chance(2) ? all.in(terms) : all.from(terms.get(0)).to(terms.get(terms.size() - 1));
            model.check(
                    life.chance(2) ? query : query.reversed(),
                    value -> !Collections.disjoint(termsOf(value, version), terms),
                    terms.size() == 1);
        }
    }
}
