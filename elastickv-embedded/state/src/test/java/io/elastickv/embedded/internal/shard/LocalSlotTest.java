package io.elastickv.embedded.internal.shard;

import static io.elastickv.embedded.internal.shard.ShardFixture.b;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.RangeCommand;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.ExpiryRule;
import io.elastickv.embedded.internal.command.field.KeyBounds;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.command.query.RangePage;
import io.elastickv.embedded.internal.command.query.RangeQuery;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests that the direct reads of a slot form a consistent snapshot. */
final class LocalSlotTest {
    private static final int SLOT = KeySlot.of(b("{a}"));
    private static final KeyBounds RANGE = new KeyBounds(b("{a}0"), b("{a}9"));

    private final ShardFixture shard = new ShardFixture(StorageKind.HEAP);
    private final List<Command.Requirement> earlier = new ArrayList<>();
    private LocalSlot local = new LocalSlot(shard.machine, SLOT);
    private int checks;

    @AfterEach
    void closeShard() {
        shard.close();
    }

    private List<Command.Requirement> countedEarlier() {
        checks++;
        return earlier;
    }

    /**
     * Reads a key, and returns a precondition that holds as long as the key stays as it was read. Returns null if the
     * read was refused.
     */
    private Precondition read(String key) {
        LocalSlot.Result result = local.read(List.of(b(key)), null, this::countedEarlier, shard.nowMillis);
        if (result == null) {
            return null;
        }
        StoredValue value = result.values().get(0);
        Precondition condition = value == null
                ? Precondition.ABSENT
                : new Precondition.Unchanged(value.version(), value.expiresAtMillis());
        earlier.add(new Command.Requirement(b(key), condition));
        return condition;
    }

    @Test
    void earlierReadsAreCheckedOnlyAfterTheSlotHasChanged() {
        for (int i = 0; i < 10; i++) {
            shard.put("{b}" + i, "v");
            assertThat(read("{a}" + i)).isEqualTo(Precondition.ABSENT);
        }
        assertThat(checks).isOne();
        shard.put("{a}x", "v");
        assertThat(read("{a}x")).isEqualTo(new Precondition.Unchanged(shard.index, 0));
        assertThat(read("{a}y")).isEqualTo(Precondition.ABSENT);
        assertThat(checks).isEqualTo(2);
    }

    @Test
    void everyKindOfChangeOfAnEarlierKeyEndsTheSnapshot() {
        List<Runnable> changes = List.of(
                () -> shard.put("{a}1", "w"),
                () -> shard.apply(new Command.DeleteAll(List.of(b("{a}1")))),
                () -> shard.apply(new Command.Expire(b("{a}1"), new ExpiryChange.After(9), ExpiryRule.ALWAYS)),
                () -> shard.apply(new RangeCommand.Delete(SLOT, RANGE)),
                () -> shard.apply(new Command.Clear()));
        for (Runnable change : changes) {
            shard.put("{a}1", "v");
            local = new LocalSlot(shard.machine, SLOT);
            earlier.clear();
            assertThat(read("{a}1")).isNotNull();
            change.run();
            assertThat(read("{a}2")).isNull();
        }
    }

    @Test
    void keysThatExpireTogetherAreSeenTogether() {
        shard.put("{a}1", "v", new ExpiryChange.After(500));
        shard.put("{a}2", "v", new ExpiryChange.After(500));
        read("{a}1");
        shard.nowMillis += 500;
        shard.put("{b}", "v");
        assertThat(read("{a}2")).isInstanceOf(Precondition.Unchanged.class);
        shard.put("{a}x", "v");
        assertThat(read("{a}3")).isNull();
    }

    @Test
    void aPageWithExpiredKeysSaysWhereToContinue() {
        shard.put("{a}1", "v");
        shard.put("{a}2", "v", new ExpiryChange.After(500));
        shard.put("{a}3", "v");
        shard.nowMillis += 500;
        RangePage page = local.read(List.of(), new RangeQuery.Page(SLOT, RANGE, false, 2), List::of, shard.nowMillis)
                .page();
        assertThat(page.items()).extracting(RangePage.Item::key).containsExactly(b("{a}1"));
        assertThat(page.resumeKey()).isEqualTo(b("{a}2"));
    }
}
