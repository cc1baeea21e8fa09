package io.elastickv.embedded.internal.shard;

import static io.elastickv.embedded.internal.shard.ShardFixture.b;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests readers that run concurrently with the apply thread. A reader must always see the state between two commands.
 */
@Tag("slow")
@Tag("ci")
@Tag("races")
class ShardConcurrencyTest {

    private static final long RUN_NANOS = TimeUnit.MILLISECONDS.toNanos(1_500);
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(60);
    private static final int READERS = 3;

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final AtomicBoolean stop = new AtomicBoolean();
    private final LongAdder checks = new LongAdder();

    @AfterEach
    void stopThreads() throws Exception {
        stop.set(true);
        threads.shutdown();
        assertThat(threads.awaitTermination(20, TimeUnit.SECONDS)).isTrue();
    }

    /**
     * Runs the writer and the readers for at least {@link #RUN_NANOS}. The run continues until the readers have
     * completed more than {@code leastChecks} checks.
     */
    private void run(int leastChecks, Runnable writer, Runnable reader) throws Exception {
        List<Future<?>> results = new ArrayList<>();
        for (int i = 0; i < READERS; i++) {
            results.add(threads.submit(reader));
        }
        long begin = System.nanoTime();
        try {
            do {
                writer.run();
            } while (System.nanoTime() - begin < (checks.sum() > leastChecks ? RUN_NANOS : PATIENCE_NANOS)
                    && results.stream().noneMatch(Future::isDone));
        } finally {
            stop.set(true);
        }
        for (Future<?> result : results) {
            result.get(20, TimeUnit.SECONDS);
        }
        assertThat(checks.sum()).isGreaterThan(leastChecks);
    }

    /**
     * Returns a value that is derived entirely from its first eight bytes, so that a mixture of two values is detected.
     */
    private static byte[] checked(long stamp, int length) {
        byte[] value = new byte[length];
        ByteBuffer buffer = ByteBuffer.wrap(value);
        while (buffer.remaining() >= 8) {
            buffer.putLong(stamp * 31);
        }
        return value;
    }

    private static void assertWhole(byte[] value) {
        ByteBuffer buffer = ByteBuffer.wrap(value);
        long first = buffer.getLong(0);
        while (buffer.remaining() >= 8) {
            assertThat(buffer.getLong()).isEqualTo(first);
        }
    }

    @ParameterizedTest
    @EnumSource(StorageKind.class)
    void valuesOfAnySizeAreReadWholeWhileTheyAreReplaced(StorageKind engine) throws Exception {
        try (ShardFixture shard =
                new ShardFixture(engine, new StorageOptions(2048, 64, 2, 1024), SlotRanges.of(0, 16383))) {
            long seed = System.nanoTime();
            Random random = new Random(seed);
            String[] keys = {"a", "b", "{a}2"};
            Runnable writer = () -> {
                byte[] key = b(keys[random.nextInt(keys.length)]);
                int length = 8 * (1 + random.nextInt(random.nextInt(8) == 0 ? 40_000 : 300));
                shard.apply(new Command.Put(
                        key, checked(shard.index + 1, length), Precondition.ALWAYS, ExpiryChange.NEVER, false));
            };
            for (String key : keys) {
                shard.apply(new Command.Put(b(key), checked(0, 8), Precondition.ALWAYS, ExpiryChange.NEVER, false));
            }
            run(100, writer, () -> {
                long count = 0;
                long[] lastVersion = new long[keys.length];
                while (!stop.get()) {
                    int i = (int) (count++ % keys.length);
                    StoredValue value = ((QueryResult.Value) shard.machine.query(new Query.Get(b(keys[i])), 0)).value();
                    assertThat(value)
                            .as("seed %d: a key that is never deleted", seed)
                            .isNotNull();
                    assertWhole(value.value());
                    assertThat(value.version()).isGreaterThanOrEqualTo(lastVersion[i]);
                    lastVersion[i] = value.version();
                    checks.increment();
                }
            });
        }
    }

    /**
     * Large values are stored in chunks. Clearing the store frees the chunks, and new values then reuse the memory. A
     * concurrent reader must never return a value that contains a chunk of another value.
     */
    @ParameterizedTest
    @EnumSource(StorageKind.class)
    void longValuesAreThoseOfTheirKeysWhileEverythingIsClearedAgainAndAgain(StorageKind engine) throws Exception {
        try (ShardFixture shard =
                new ShardFixture(engine, new StorageOptions(2048, 64, 2, 1024), SlotRanges.of(0, 16383))) {
            byte[][] keys = {b("{t}1"), b("{t}2")};
            Runnable writer = () -> {
                byte[] key = keys[(int) (shard.index / 2 % 2)];
                byte[] value = checked(shard.index + 1, 40_000);
                shard.apply(new Command.Put(key, value, Precondition.ALWAYS, ExpiryChange.NEVER, false));
                shard.apply(new Command.Clear());
            };
            run(10, writer, () -> {
                while (!stop.get()) {
                    StoredValue value = ((QueryResult.Value) shard.machine.query(new Query.Get(keys[0]), 0)).value();
                    if (value != null) {
                        assertWhole(value.value());
                        assertThat(ByteBuffer.wrap(value.value()).getLong() / 31)
                                .isEqualTo(value.version());
                        checks.increment();
                    }
                }
            });
        }
    }

    /**
     * The batch moves one unit from one key to the other. A reader that sees a different sum has seen half of a batch.
     */
    @ParameterizedTest
    @EnumSource(StorageKind.class)
    void readersSeeAllOfABatchOrNothing(StorageKind engine) throws Exception {
        try (ShardFixture shard = new ShardFixture(engine)) {
            long[] state = {1_000, 1_000};
            Runnable writer = () -> {
                state[0]--;
                state[1]++;
                List<Command.Step> steps = new ArrayList<>();
                for (int i = 0; i < 2; i++) {
                    byte[] value = checked(state[i], 8 * (1 + (int) (shard.index % 40)));
                    steps.add(new Command.Put(b("{t}" + i), value, Precondition.ALWAYS, ExpiryChange.NEVER, false));
                }
                shard.apply(new Command.AtomicBatch(List.of(), steps));
            };
            writer.run();
            List<byte[]> keys = List.of(b("{t}0"), b("{t}1"));
            run(100, writer, () -> {
                while (!stop.get()) {
                    QueryResult.Values values = (QueryResult.Values) shard.machine.query(new Query.GetMany(keys), 0);
                    assertThat(values.atomic()).isTrue();
                    long sum = 0;
                    for (StoredValue value : values.values()) {
                        sum += ByteBuffer.wrap(value.value()).getLong() / 31;
                    }
                    assertThat(sum).isEqualTo(2_000);
                    // The reads are sequential, so the second read must not be older than the first.
                    long second = first(shard, keys.get(1));
                    long first = first(shard, keys.get(0));
                    assertThat(first + second).isLessThanOrEqualTo(2_000);
                    checks.increment();
                }
            });
        }
    }

    private static long first(ShardFixture shard, byte[] key) {
        StoredValue value = ((QueryResult.Value) shard.machine.query(new Query.Get(key), 0)).value();
        return ByteBuffer.wrap(value.value()).getLong() / 31;
    }

    /**
     * A scan must return every key that exists during the whole scan. This must hold even while the underlying hash
     * tables grow, move entries and are cleared.
     */
    @ParameterizedTest
    @EnumSource(StorageKind.class)
    void aScanReturnsEveryKeyThatStays(StorageKind engine) throws Exception {
        try (ShardFixture shard =
                new ShardFixture(engine, new StorageOptions(4096, 16, 2, 256), SlotRanges.of(0, 16383))) {
            long seed = System.nanoTime();
            Random random = new Random(seed);
            Set<String> staying = new HashSet<>();
            for (int i = 0; i < 3_000; i++) {
                staying.add("stay" + i);
                shard.put("stay" + i, "");
            }
            Runnable writer = () -> {
                if (random.nextBoolean()) {
                    // Writing a value of a different length moves the entry, either within its hash table or to the
                    // table that replaces it.
                    shard.put("stay" + random.nextInt(3_000), "x".repeat(random.nextInt(600)));
                } else if (random.nextBoolean()) {
                    shard.put("go" + random.nextInt(5_000), "y".repeat(random.nextInt(100)));
                } else {
                    shard.apply(new Command.Delete(b("go" + random.nextInt(5_000)), Precondition.ALWAYS, false));
                }
            };
            run(READERS - 1, writer, () -> {
                Random own = new Random(seed + Thread.currentThread().threadId());
                while (!stop.get()) {
                    Set<String> missing = new HashSet<>(staying);
                    ShardModelTest.scanAll(shard.machine, 1 + own.nextInt(500), 1 + own.nextInt(5))
                            .forEach(missing::remove);
                    assertThat(missing).as("seed %d", seed).isEmpty();
                    checks.increment();
                }
            });
        }
    }

    @ParameterizedTest
    @EnumSource(StorageKind.class)
    void clearingUnderReadersHarmsNobody(StorageKind engine) throws Exception {
        try (ShardFixture shard =
                new ShardFixture(engine, new StorageOptions(8192, 64, 2, 64), SlotRanges.of(0, 16383))) {
            run(
                    100,
                    () -> {
                        for (int i = 0; i < 50; i++) {
                            shard.put("k" + i, "v".repeat(i * 3));
                        }
                        shard.apply(new Command.Clear());
                    },
                    () -> {
                        long count = 0;
                        while (!stop.get()) {
                            String value = shard.get("k" + count % 50);
                            assertThat(value == null || value.length() == count % 50 * 3)
                                    .isTrue();
                            if (count % 100 == 0) {
                                ShardModelTest.scanAll(shard.machine, 10, 1);
                            }
                            count++;
                            checks.increment();
                        }
                    });
        }
    }

    @ParameterizedTest
    @EnumSource(StorageKind.class)
    void expiredKeysAreFoundWhileOthersAreWritten(StorageKind engine) throws Exception {
        try (ShardFixture shard = new ShardFixture(engine)) {
            Random random = new Random(5);
            Runnable writer = () -> {
                shard.put("k" + random.nextInt(2_000), "v", new ExpiryChange.After(1 + random.nextInt(50)));
                shard.nowMillis += random.nextInt(10) == 0 ? 1 : 0;
            };
            run(0, writer, () -> {
                while (!stop.get()) {
                    shard.machine.collectExpired(shard.machine.logTimeMillis(), 100);
                    checks.increment();
                }
            });
            // After all concurrent changes, every expired entry must still be found.
            shard.nowMillis += 1_000;
            while (true) {
                List<byte[]> expired = shard.machine.collectExpired(shard.nowMillis, 100);
                if (expired.isEmpty()) {
                    break;
                }
                shard.apply(new Command.EvictExpired(expired));
            }
            assertThat(shard.machine.size()).isZero();
        }
    }

    @ParameterizedTest
    @EnumSource(StorageKind.class)
    void manyKeysOfOneSlotAreScannedWhateverTheLimit(StorageKind engine) {
        try (ShardFixture shard = new ShardFixture(engine)) {
            Set<String> expected = new HashSet<>();
            byte[] pad = new byte[20];
            Arrays.fill(pad, (byte) 'p');
            for (int i = 0; i < 40_000; i++) {
                expected.add("{s}" + i);
                shard.put("{s}" + i, "");
            }
            assertThat(new HashSet<>(ShardModelTest.scanAll(shard.machine, 7_000, 3)))
                    .isEqualTo(expected);
        }
    }
}
