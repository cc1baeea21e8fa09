package io.elastickv.embedded.internal.shard.session;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.field.StoredValue;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Measures the heap that a shard uses for the sessions of clients that send a burst of writes without waiting for
 * replies and then disappear.
 */
@Tag("slow")
class SessionMemoryTest {

    /** The default limit of 65,536 in-flight operations, divided among 8 shards. */
    private static final int BURST = 8_192;

    private static final int CLIENTS = 400;

    private static long used() {
        for (int i = 0; i < 3; i++) {
            System.gc();
        }
        Runtime runtime = Runtime.getRuntime();
        return runtime.totalMemory() - runtime.freeMemory();
    }

    private static SessionTable afterBursts(int clients, int burst, LongFunction<CommandResult> result) {
        SessionTable table = new SessionTable(SessionLimits.DEFAULTS);
        long index = 0;
        long now = 1_700_000_000_000L;
        for (int client = 0; client < clients; client++) {
            long id = ++index << 19;
            table.open(id, now++);
            for (long sequence = 1; sequence <= burst; sequence++) {
                assertThat(table.begin(id, 0, sequence, 1, now)).isNull(); // All were sent before the first reply.
                table.finish(id, sequence, result.apply(++index));
            }
        }
        return table;
    }

    private static void assertThatHeapIsBounded(int clients, int burst, LongFunction<CommandResult> result) {
        long before = used();
        SessionTable table = afterBursts(clients, burst, result);
        long bytes = used() - before;
        assertThat(table.size()).isEqualTo(clients);
        assertThat(table.heapBytes() + table.payloadBytes())
                .as("what it counts, of %d bytes", bytes)
                .isGreaterThan(bytes * 3 / 4)
                .isLessThanOrEqualTo(16L << 20);
    }

    @Test
    void smallResultsAreBounded() {
        assertThatHeapIsBounded(CLIENTS, BURST, index -> new CommandResult.Written(true, index, null));
    }

    @Test
    void smallPreviousValuesAreBounded() {
        assertThatHeapIsBounded(
                CLIENTS / 4,
                BURST,
                index -> new CommandResult.Written(true, index, new StoredValue(new byte[10], index - 1, 0)));
    }

    @Test
    void largePreviousValuesAreBounded() {
        assertThatHeapIsBounded(
                4, 100, index -> new CommandResult.Written(true, index, new StoredValue(new byte[500_000], index, 0)));
    }

    @Test
    void sessionsThemselvesAreBounded() {
        assertThatHeapIsBounded(10_000, 40, index -> new CommandResult.Written(true, index, null));
    }
}
