package io.elastickv.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.ElastickvNode;
import java.io.IOException;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/** Replays every recorded command and compares the replies byte for byte. A subclass supplies the node to test. */
abstract class RedisCommandsContract {

    static final Duration TIMEOUT = Duration.ofSeconds(20);

    private RedisAdapter adapter;

    /** Returns the node on which to start the adapter. The subclass is responsible for closing the node. */
    abstract ElastickvNode node();

    @BeforeEach
    void startAdapter() {
        adapter = RedisAdapter.builder(node())
                .bind("127.0.0.1", 0)
                .timeout(TIMEOUT)
                .start();
    }

    @AfterEach
    void stopAdapter() {
        adapter.close();
    }

    @TestFactory
    Stream<DynamicTest> repliesAreThoseOfRedis() throws IOException {
        return RecordedReplies.blocks().stream()
                .map(block -> DynamicTest.dynamicTest(block.name(), () -> check(block)));
    }

    /**
     * Checks that the adapter reports an idle time of exactly 0. The replay of recorded Redis replies cannot check this
     * and accepts any number, because real Redis replies 1 if its clock has just reached the next second.
     */
    @Test
    void theIdleTimeIsZero() throws IOException {
        try (RawClient client = new RawClient(adapter.address())) {
            client.inline("SET idle v");
            assertThat(client.inline("OBJECT IDLETIME idle")).isEqualTo(":0\r\n");
        }
    }

    private void check(RecordedReplies.Block block) throws IOException {
        try (RawClient client = new RawClient(adapter.address())) {
            assertThat(client.inline("FLUSHALL")).isEqualTo("+OK\r\n");
            block.replay(client);
        }
    }
}
