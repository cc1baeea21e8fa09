package io.elastickv.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.OutcomeUnknownException;
import io.elastickv.api.OverloadedException;
import io.elastickv.redis.fake.FakeCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Checks the replies of pipelined commands that the adapter combines, and of commands behind a failed command. */
@Timeout(120)
@ExtendWith(SharedNode.class)
class RedisPipelineTest {

    private static final List<String> COMMANDS = List.of(
            "SET %s 1",
            "SET %s text",
            "GET %s",
            "INCR %s",
            "DEL %s k0",
            "HSET %s f 1",
            "HINCRBY %s f 2",
            "LPUSH %s x",
            "RPOP %s",
            "SET %s 2 NX",
            "EXPIRE %s -1",
            "RENAME %s k1",
            "MGET %s k2",
            "SET %s 1 EX 0");

    @Test
    void aPipelineGetsTheSameRepliesAsSingleCommands() throws IOException {
        Random random = new Random(41);
        List<String> commands = new ArrayList<>();
        while (commands.size() < 500) {
            // Runs of one command, on one key or on several keys, reach each way of combining commands.
            String format = COMMANDS.get(random.nextInt(random.nextBoolean() ? 3 : COMMANDS.size()));
            int keys = random.nextInt(3) == 0 ? 1 : 8;
            for (int left = random.nextInt(3) == 0 ? 20 : 2; left > 0; left--) {
                commands.add(format.replace("%s", "k" + random.nextInt(keys)));
            }
            if (random.nextInt(3) == 0) {
                commands.add("DBSIZE");
            }
        }
        try (RawClient client = SharedNode.connectAndFlush()) {
            List<String> expected = new ArrayList<>();
            for (String command : commands) {
                expected.add(client.inline(command));
            }
            client.inline("FLUSHALL");
            assertThat(pipeline(client, commands)).isEqualTo(expected);
        }
    }

    @Test
    void commandsWhoseRepliesTogetherExceedALimitRunOneByOne() throws IOException {
        int length = 9 << 20;
        try (RawClient client = SharedNode.connectAndFlush()) {
            client.inline("SETRANGE large " + (length - 1) + " x");
            client.send("GET large\r\nINCR n\r\n".repeat(8));
            for (int i = 1; i <= 8; i++) {
                assertThat(client.reply().length()).isGreaterThan(length);
                assertThat(client.reply()).isEqualTo(":" + i + "\r\n");
            }
            client.inline("DEL large");
        }
    }

    @Test
    void theWritesBehindARefusedWriteAreRefusedButTheReadsRun() throws IOException {
        assertThat(afterFailure(new OverloadedException("full", Duration.ofMillis(1)), true))
                .satisfiesExactly(
                        data -> assertThat(data).startsWith("-TRYAGAIN Overloaded"),
                        flag -> assertThat(flag).startsWith("-TRYAGAIN Skipped: not applied: an earlier command"),
                        read -> assertThat(read).isEqualTo("$-1\r\n"),
                        later -> assertThat(later).isEqualTo(":0\r\n"));
    }

    @Test
    void theCommandsBehindAnUnknownOutcomeAreRefused() throws IOException {
        assertThat(afterFailure(new OutcomeUnknownException("timed out"), true))
                .satisfiesExactly(
                        data -> assertThat(data).startsWith("-ERR outcome unknown"),
                        flag -> assertThat(flag).startsWith("-TRYAGAIN Skipped"),
                        read -> assertThat(read).startsWith("-TRYAGAIN Skipped"),
                        later -> assertThat(later).isEqualTo(":0\r\n"));
    }

    @Test
    void withoutOrderAcrossKeysAFailureConcernsOnlyItsOwnCommand() throws IOException {
        assertThat(afterFailure(new OutcomeUnknownException("timed out"), false))
                .filteredOn(reply -> reply.startsWith("-"))
                .hasSize(1);
    }

    /** Returns the replies to a pipeline in which one store operation fails, and to a later check of the flag. */
    private static List<String> afterFailure(RuntimeException failure, boolean ordered) throws IOException {
        try (FakeCluster cluster = FakeCluster.single();
                RedisAdapter adapter = RedisAdapter.builder(cluster.node(0))
                        .bind("127.0.0.1", 0)
                        .timeout(SharedNode.TIMEOUT)
                        .orderAcrossKeys(ordered)
                        .start();
                RawClient client = new RawClient(adapter.address())) {
            AtomicReference<RuntimeException> once = new AtomicReference<>(failure);
            cluster.failure(() -> once.getAndSet(null));
            List<String> replies = pipeline(client, List.of("SET data 1", "SET flag 1", "GET other"));
            replies.add(client.inline("EXISTS flag"));
            return replies;
        }
    }

    private static List<String> pipeline(RawClient client, List<String> commands) throws IOException {
        client.send(String.join("\r\n", commands) + "\r\n");
        List<String> replies = new ArrayList<>();
        while (replies.size() < commands.size()) {
            replies.add(client.reply());
        }
        return replies;
    }
}
