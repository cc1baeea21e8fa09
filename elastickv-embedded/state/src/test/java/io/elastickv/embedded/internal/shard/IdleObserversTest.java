package io.elastickv.embedded.internal.shard;

import static io.elastickv.embedded.internal.servicestate.KeyRanges.bounds;
import static io.elastickv.embedded.internal.shard.ShardFixture.b;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.HiddenCommand;
import io.elastickv.embedded.internal.command.RangeCommand;
import io.elastickv.embedded.internal.command.WatchCommand;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.KeySelector;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.query.KeyWaitAnswer;
import io.elastickv.embedded.internal.command.query.KeyWaitQuery;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Checks that a command does no work for the waits and the watches on other keys. */
final class IdleObserversTest {
    private static final int SLOT = KeySlot.of(b("{p}"));
    private static final int WATCHES = 4_000;
    private static final byte DATABASE = HiddenKeys.database(3);

    private final ShardFixture shard = new ShardFixture(StorageKind.HEAP);

    @AfterEach
    void close() {
        shard.close();
    }

    /** Registers a wait for each absent key. A key's ticket is its position. */
    private void await(long setId, byte[]... keys) {
        List<KeyWaitQuery.Item> items = IntStream.range(0, keys.length)
                .mapToObj(i -> new KeyWaitQuery.Item(i, keys[i], 0))
                .toList();
        shard.query(new KeyWaitQuery(0, setId, 1, items, List.of()));
    }

    private KeyWaitAnswer poll(long setId) {
        return (KeyWaitAnswer) shard.query(new KeyWaitQuery(0, setId, 1, List.of(), List.of()));
    }

    private void deleteRange(String prefix) {
        shard.apply(new RangeCommand.Delete(SLOT, bounds(KeyInterval.withPrefix(b(prefix)))));
    }

    private static byte[] keyOfDatabase(String name) {
        return HiddenKeys.of(DATABASE, SLOT, b(name)).toByteArray();
    }

    @Test
    void aRangeDeleteEndsOnlyTheWaitsInItsRangeAndSlot() {
        await(1, b("a{p}"), b("b{p}1"), b("b{p}2"), b("b{q}"), b("c{p}"));
        deleteRange("b");
        assertThat(poll(1).changed()).containsExactlyInAnyOrder(1L, 2L);
    }

    @Test
    void clearingADatabaseKeepsTheWaitsForOtherKeys() {
        await(1, b("{p}queue"), keyOfDatabase("list"));
        shard.apply(new Command.Put(keyOfDatabase("other"), b("v"), Precondition.ALWAYS, ExpiryChange.NEVER, false));
        shard.apply(new HiddenCommand.ClearSpace(0, DATABASE));
        assertThat(poll(1).known()).as("the node need not send its keys again").isTrue();
        assertThat(poll(1).changed()).containsExactly(1L);
    }

    @Test
    void droppingAnAbandonedWaitSetKeepsTheOtherWaitsForItsKeys() {
        await(1, b("shared"), b("own"));
        await(2, b("shared"));
        for (int i = 0; i < 3; i++) {
            shard.nowMillis += 6_000;
            poll(2);
        }
        shard.put("shared", "v");
        assertThat(poll(1).known()).isFalse();
        assertThat(poll(2).changed()).containsExactly(0L);
    }

    /** Registers watches on keys and on prefixes, one per millisecond. */
    private void watchOtherKeys() {
        for (int i = 0; i < WATCHES; i++) {
            shard.nowMillis++;
            shard.apply(new WatchCommand(SLOT, new KeySelector(b("{p}idle" + i), i % 2 == 0)));
        }
    }

    /** Examining a watch allocates objects, so the allocated bytes count the examined watches. */
    private static void assertExaminesFewWatches(Runnable command) {
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        command.run(); // The first run loads classes.
        long before = threads.getCurrentThreadAllocatedBytes();
        command.run();
        assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(8L * WATCHES);
    }

    @Test
    void aRangeDeleteIgnoresTheWatchesOnOtherKeys() {
        watchOtherKeys();
        assertExaminesFewWatches(() -> {
            shard.put("{p}busy", "v");
            deleteRange("{p}busy");
        });
    }

    @Test
    void clearingADatabaseIgnoresTheWatchesOnOtherKeys() {
        watchOtherKeys();
        assertExaminesFewWatches(() -> shard.apply(new HiddenCommand.ClearSpace(0, DATABASE)));
    }

    @Test
    void theWriteAtWhichAWatchExpiresIgnoresTheOtherWatches() {
        long start = shard.nowMillis;
        watchOtherKeys();
        shard.nowMillis = start + 15 * 60_000;
        assertExaminesFewWatches(() -> {
            shard.nowMillis++;
            shard.put("key", "v");
        });
        assertThat(shard.machine.size()).as("the key and the registrations").isEqualTo(1 + WATCHES - 2);
    }
}
