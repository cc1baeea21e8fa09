package io.elastickv.embedded.internal.lifecycle.shipping.stored;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.Environment;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class RecentBatchesTest {
    private final MemoryPlace place = new MemoryPlace();
    private ShippedLogWriter writer;

    @Test
    void theLastCommandsOfAGroupBeginAfterACutOrAnotherEntry() throws IOException {
        writer = ShippedLogWriter.open(place, Environment.SYSTEM, () -> {}, false);
        writer.restart("c", Map.of(), false, 1);
        writer.publish(writer.beginBase(0), new TreeMap<>(), 0, 1, new Retention(0, 1, 0, false));
        add(0, 1, 10, 10);
        writer.commit(2, Map.of(), List.of());
        add(0, 3, 1 << 20); // The batch continues in the next segment.
        add(0, 4, 10);
        add(1, 7, 10, 0, 10);
        writer.commit(3, Map.of(), List.of());
        add(2, 5, 10);
        writer.commit(4, Map.of(), List.of());

        assertThat(indexBeforeLastCommands(0)).hasValue(2);
        assertThat(indexBeforeLastCommands(1)).hasValue(8);
        assertThat(indexBeforeLastCommands(2)).hasValue(4);
        assertThat(indexBeforeLastCommands(3)).isEmpty();
    }

    private void add(int group, long firstIndex, Integer... sizes) throws IOException {
        List<byte[]> commands = List.of(sizes).stream().map(byte[]::new).toList();
        writer.add(ByteWriter.encode(LogItems.run(group, firstIndex, commands)));
    }

    private OptionalLong indexBeforeLastCommands(int group) throws IOException {
        return new RecentBatches(ShippedLog.read(place), Environment.SYSTEM).indexBeforeLastCommands(group);
    }
}
