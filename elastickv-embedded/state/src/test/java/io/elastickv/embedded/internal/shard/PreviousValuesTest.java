package io.elastickv.embedded.internal.shard;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.BlockWatchCommand;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.RangeCommand;
import io.elastickv.embedded.internal.command.field.ChangePosition;
import io.elastickv.embedded.internal.command.field.CursorRange;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.KeyBounds;
import io.elastickv.embedded.internal.command.field.KeyChange;
import io.elastickv.embedded.internal.command.field.KeySelector;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.query.SlotAnswer.Changes;
import io.elastickv.embedded.internal.command.query.SlotQuery;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests which previous values a shard records for a watch. */
final class PreviousValuesTest {
    private static final KeySelector PLAIN = new KeySelector(b("{a}"), false);
    private static final KeySelector WITH_PREVIOUS = new KeySelector(b("{a}"), false, true);
    private static final int SLOT = KeySlot.of(b("{a}"));
    private static final Command DELETE_ALL = new RangeCommand.Delete(SLOT, new KeyBounds(b("{a}"), b("{a}z")));

    private final ShardStateMachine shard = ShardStateMachine.create(
            0, 1, SlotRanges.of(0, KeySlot.COUNT - 1), StorageKind.HEAP, StorageOptions.DEFAULTS);
    private long index;

    private static byte[] b(String text) {
        return text.getBytes(UTF_8);
    }

    @BeforeEach
    void watch() {
        apply(new BlockWatchCommand(SLOT, PLAIN));
        apply(new BlockWatchCommand(SLOT, WITH_PREVIOUS));
    }

    @AfterEach
    void close() {
        shard.close();
    }

    /** Applies a command. The log time advances by 10 ms for each command. */
    private void apply(Command command) {
        shard.apply(++index, CommandCodec.encode(new Envelope(0, 0, 0, 10 * index, command)));
    }

    private void put(String key, byte[] value, ExpiryChange expiry) {
        apply(new Command.Put(b(key), value, Precondition.ALWAYS, expiry, false));
    }

    private Changes ofLastCommand(KeySelector keys) {
        CursorRange cursor = new CursorRange(SLOT, SLOT, ChangePosition.after(index - 1));
        return (Changes) shard.query(new SlotQuery.Changes(keys, List.of(cursor), true), 0);
    }

    private List<String> eventsOfLastCommand(KeySelector keys) {
        return ofLastCommand(keys).parts().get(0).changes().stream()
                .map(change ->
                        change.kind() + " " + (change.previous() == null ? "-" : new String(change.previous(), UTF_8)))
                .toList();
    }

    @Test
    void anOverwrittenExpiredValueBelongsToTheExpiryAndNotToThePut() {
        put("{a}1", b("old"), new ExpiryChange.After(1));
        put("{a}1", b("new"), ExpiryChange.NEVER);

        assertThat(eventsOfLastCommand(WITH_PREVIOUS)).containsExactly("EXPIRE old", "PUT -");
        assertThat(eventsOfLastCommand(PLAIN)).containsExactly("EXPIRE -", "PUT -");
    }

    @Test
    void aRangeDeleteReportsEachValue() {
        put("{a}1", b("one"), ExpiryChange.NEVER);
        put("{a}2", b("two"), new ExpiryChange.After(1));
        apply(DELETE_ALL);

        assertThat(eventsOfLastCommand(WITH_PREVIOUS)).containsExactly("DELETE one", "EXPIRE two");
        assertThat(eventsOfLastCommand(PLAIN)).containsExactly("DELETE -", "EXPIRE -");
    }

    @Test
    void aRangeDeleteOfLargeValuesResetsOnlyTheWatchThatNeedsThem() {
        put("{a}1", new byte[3 << 20], ExpiryChange.NEVER);
        put("{a}2", new byte[3 << 20], ExpiryChange.NEVER);
        apply(DELETE_ALL);

        assertThat(ofLastCommand(WITH_PREVIOUS).status()).isEqualTo(Changes.Status.TOO_OLD);
        assertThat(eventsOfLastCommand(PLAIN)).hasSize(2);
    }

    @Test
    void aCommandThatRemovesTooManyLargeValuesResetsOnlyTheWatchThatNeedsThem() {
        KeySelector small = new KeySelector(b("{a}small"), true, true);
        apply(new BlockWatchCommand(SLOT, small));
        List<byte[]> keys = List.of(b("{a}1"), b("{a}2"), b("{a}3"), b("{a}small"));
        for (String key : List.of("{a}1", "{a}2", "{a}3")) {
            put(key, new byte[6 << 20], new ExpiryChange.After(1));
        }
        put("{a}small", b("few"), new ExpiryChange.After(1));
        apply(new Command.EvictExpired(keys));

        assertThat(ofLastCommand(WITH_PREVIOUS).status()).isEqualTo(Changes.Status.TOO_OLD);
        assertThat(eventsOfLastCommand(PLAIN)).hasSize(4);
        assertThat(eventsOfLastCommand(small)).containsExactly("EXPIRE few");

        put("{a}1", new byte[6 << 20], ExpiryChange.NEVER);
        apply(new Command.DeleteAll(keys));
        assertThat(ofLastCommand(WITH_PREVIOUS).parts().get(0).changes())
                .as("the next command has a new allowance")
                .map(change -> change.previous().length)
                .containsExactly(6 << 20);
    }

    @Test
    void theMessagesKeepTheirBytes() {
        assertThat(List.of(
                        new BlockWatchCommand(5, new KeySelector(b("p"), true, true)),
                        new KeyChange(new ChangePosition(1, 4), KeyChange.Kind.DELETE, b("k"), b(""), b("v"))))
                .map(message -> HexFormat.of().formatHex(ByteWriter.encode(message)))
                .containsExactly("50" + "05" + "0170" + "03", "0204" + "030176" + "01" + "016b" + "00");
    }
}
