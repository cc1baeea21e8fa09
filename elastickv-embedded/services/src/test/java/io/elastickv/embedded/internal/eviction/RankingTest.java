package io.elastickv.embedded.internal.eviction;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.eviction.AgeSample.Age;
import io.elastickv.embedded.internal.eviction.KeyUses.Reads;
import io.elastickv.embedded.internal.eviction.WriteTimeline.Period;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Replays workloads on a model of a bounded map, which one node reads and other nodes evict. */
@Tag("slow")
class RankingTest {
    private static final int COLD = 1_000_000;

    private final ReadingNodes nodes = new ReadingNodes();
    private final KeyUses writer = nodes.start("writer");
    private final KeyUses reader = nodes.start("reader");
    private final SplittableRandom random = new SplittableRandom(1);
    private final Map<Integer, Ranking> rankings = new HashMap<>();
    private final Map<Integer, Long> versions = new LinkedHashMap<>();
    private int maxSize = 100;
    private int writers = 1;
    private int misses;

    @ParameterizedTest
    @CsvSource({"3, 1", "100, 25", "100, 85", "1000, 600"})
    void noEntryIsEvictedBeforeItsOnlyHit(int size, int lag) {
        maxSize = size;
        IntStream.range(0, lag).forEach(this::load);
        for (int key = 0; key < 2_000; key++) {
            load(key + lag);
            assertThat(load(key)).as("key %d is found", key).isTrue();
        }
    }

    @ParameterizedTest
    @CsvSource({"100, 1", "100, 12", "1000, 3"})
    void aMovingWorkingSetMissesEachKeyOnlyOnce(int size, int evictingNodes) {
        maxSize = size;
        writers = evictingNodes;
        Set<Integer> seen = new HashSet<>();
        int warmUp = 3 * size * (3 + evictingNodes);
        for (int i = 0; i < warmUp + 20_000; i++) {
            int key = i / 3 + random.nextInt(size * 7 / 10);
            boolean isNew = seen.add(key);
            assertThat(load(key) || isNew || i < warmUp).as("read %d", i).isTrue();
        }
    }

    @Test
    void aHotSetSurvivesLongScansAfterTheOldestEntriesWereTheBestVictims() {
        aMovingWorkingSetMissesEachKeyOnlyOnce(100, 1);
        aHotSetSurvivesScans(300);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 300})
    void aHotSetSurvivesScans(int scanLength) {
        assertThat(missesAfterWarmUp(3_000, i -> load(i / scanLength % 2 == 0 ? random.nextInt(80) : COLD + i)))
                .isLessThan(1_500 + 75);
    }

    @Test
    void aHotSetSurvivesBesideAMovingWorkingSet() {
        assertThat(missesAfterWarmUp(
                        20_000, i -> load(i % 2 == 0 ? random.nextInt(30) : COLD + i / 40 + random.nextInt(45))))
                .isLessThan(500 + 15);
    }

    @Test
    void reloadedDeadEntriesDoNotDisplaceTheLiveOnesForEver() {
        assertThat(missesAfterWarmUp(1_000, i -> IntStream.of(i + 80, i, i).forEach(this::load)))
                .isEqualTo(1_000);
    }

    @Test
    void theOrderFollowsAChangeOfTheWorkload() {
        // Keeping the 95 most popular keys would miss 50 %, and evicting the oldest entries about 68 %.
        IntConsumer skewed = i -> load((int) Math.pow(10_000, random.nextDouble()));
        assertThat(missesAfterWarmUp(3_000, skewed)).isLessThan(1_750);
        assertThat(missesAfterWarmUp(400, i -> {
                    write(COLD + i + 50);
                    load(COLD + i);
                }))
                .isZero();
        assertThat(missesAfterWarmUp(3_000, skewed)).isLessThan(1_750);
    }

    @ParameterizedTest
    @EnumSource
    void everyOrderEvictsTheWantedNumberAndSparesTheNewestEntry(EvictionOrder order) {
        for (int size = 2; size < 30; size++) {
            List<Age> ages = IntStream.range(0, size)
                    .mapToObj(i -> new Age(new Period(i / 4, 0), i, new Reads(i, random.nextInt(5), random.nextInt(5))))
                    .toList();
            assertThat(ages)
                    .filteredOn(new RankedSample(ages, size / 2).victims(order))
                    .hasSize(size / 2)
                    .doesNotContain(ages.get(size - 1));
        }
    }

    private int missesAfterWarmUp(int steps, IntConsumer step) {
        IntStream.range(0, steps).forEach(step);
        misses = 0;
        IntStream.range(steps, 2 * steps).forEach(step);
        return misses;
    }

    /** Reads a key, writes the key if it is missing, and returns whether it was found. */
    private boolean load(int key) {
        nodes.millis++;
        reader.used(Bytes.copyOf(bytes(key)));
        if (versions.containsKey(key)) {
            return true;
        }
        misses++;
        write(key);
        return false;
    }

    private void write(int key) {
        versions.put(key, ++nodes.millis);
        if (versions.size() > maxSize) {
            evict(rankings.computeIfAbsent(random.nextInt(writers), node -> new Ranking(writer, Runnable::run)));
        }
    }

    private void evict(Ranking ranking) {
        int excess = 1 + maxSize / 10;
        double share = (double) excess / versions.size();
        List<Reads> reads = ranking.readsOf(
                        versions.keySet().stream().map(RankingTest::bytes).toList(), share, random)
                .join();
        Map<Integer, Age> ages = new HashMap<>();
        versions.forEach((key, version) -> ages.put(key, new Age(new Period(0, 0), version, reads.get(ages.size()))));
        AgeSample sample = new AgeSample(random);
        ages.forEach(sample::add);
        Predicate<Age> isVictim =
                ranking.victims(sample, excess, ages.size(), share).join();
        versions.keySet().removeIf(key -> isVictim.test(ages.get(key)));
        assertThat(versions).hasSize(ages.size() - excess);
    }

    private static byte[] bytes(int key) {
        return Integer.toString(key).getBytes(UTF_8);
    }
}
