package io.elastickv.embedded.internal.shard;

import static io.elastickv.embedded.internal.shard.ShardFixture.b;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.DeleteUnchanged;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

class DeleteUnchangedTest {

    @Test
    void onlyUnchangedKeysOfTheShardAreDeleted() {
        assertThat(KeySlot.of(b("a"))).as("the slot of a key in another shard").isGreaterThan(8191);
        try (ShardFixture shard = new ShardFixture(StorageKind.HEAP, ShardFixture.SMALL, SlotRanges.of(0, 8191))) {
            List.of("b", "c", "f", "f").forEach(key -> shard.put(key, "v"));

            CommandResult result = shard.apply(new DeleteUnchanged(
                    0, List.of(b("a"), b("b"), b("c"), b("f"), b("{b}absent")), List.of(1L, 1L, 2L, 3L, 1L)));

            assertThat(result).isEqualTo(new CommandResult.Count(2));
            assertThat(List.of("b", "c", "f")).map(shard::get).containsExactly(null, null, "v");
            assertThat(shard.apply(new DeleteUnchanged(8192, List.of(b("f")), List.of(4L))))
                    .isInstanceOf(CommandResult.WrongShard.class);
        }
    }

    @Test
    void theEncodingIsFixed() {
        byte[] bytes = ByteWriter.encode(new DeleteUnchanged(300, List.of(b("a"), b("b")), List.of(1L, 5L)));
        assertThat(HexFormat.of().formatHex(bytes)).isEqualTo("5cac020201610162020a");
    }
}
