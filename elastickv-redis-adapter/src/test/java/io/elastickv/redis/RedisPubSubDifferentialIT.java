package io.elastickv.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.elastickv.embedded.FreePorts;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the output of a subscriber and of a second client with the output that a real Redis server sends. */
@Timeout(300)
@ExtendWith(SharedNode.class)
class RedisPubSubDifferentialIT {
    private static final Path SERVER = Path.of("/usr/bin/redis-server");
    private static final String MARKER = "end-of-step";

    /** Each line is a pipeline of the subscriber (S) or of the other client (O). */
    private static final String STEPS = """
            S UNSUBSCRIBE; PUNSUBSCRIBE; SUNSUBSCRIBE; UNSUBSCRIBE nothing; SUBSCRIBE
            O PUBLISH a early
            S SUBSCRIBE a b a; PSUBSCRIBE a* ?; SSUBSCRIBE a; PING; PING hello; GET k; PUBSUB NUMPAT
            O PUBLISH a 1; PUBLISH ab 2; PUBLISH none 3; SPUBLISH a 4; SPUBLISH b 5; PUBLISH a 6; PUBLISH a 7
            O PUBSUB NUMSUB a b c; PUBSUB NUMSUB; PUBSUB NUMPAT; PUBSUB CHANNELS a*; PUBSUB CHANNELS a b
            O PUBSUB SHARDCHANNELS; PUBSUB SHARDNUMSUB a b; PUBSUB NOTHING
            O MULTI; PUBLISH b 1; SET k v; PUBLISH b 2; PUBSUB NUMSUB b; EXEC
            O MULTI; PUBLISH b discarded; DISCARD
            O FLUSHALL; PUBLISH b flushed
            S UNSUBSCRIBE a; SUBSCRIBE a; UNSUBSCRIBE b c; PUNSUBSCRIBE ?; PUNSUBSCRIBE; SUNSUBSCRIBE; UNSUBSCRIBE; GET k
            O PUBLISH a late; CONFIG SET notify-keyspace-events Q
            O CONFIG SET notify-keyspace-events EKA; CONFIG GET notify-keyspace-events
            S PSUBSCRIBE __key*
            O SET k 1; INCR k; APPEND k 0; EXPIRE k 1000; PERSIST k; RENAME k l; GETSET l 2; DEL l; DEL l
            O SET k 1 EX 1000; SETNX k 2; GETDEL k; MSET k 1 l 2; UNLINK k l; SETEX k 1000 v; EXPIRE k -1
            O HSET h f v; HDEL h f; SADD s m; SREM s m; RPUSH l x; LPOP l; ZADD z 1 m; ZREM z m
            O SELECT 3; SET k v; DEL k; SELECT 0
            O CONFIG SET notify-keyspace-events ""; SET k v; DEL k
            O CONFIG SET notify-keyspace-events Eg; SET k v; DEL k; CONFIG GET notify-keyspace-events
            O CONFIG SET notify-keyspace-events ""
            S SUBSCRIBE a; RESET; GET k
            O PUBLISH a reset; PUBSUB NUMPAT
            """;

    @ParameterizedTest
    @ValueSource(strings = {"2", "3"})
    void subscribersAndPublishersSeeWhatRedisSends(String protocol) throws Exception {
        assumeTrue(Files.isExecutable(SERVER), "no redis-server installed");
        int port = FreePorts.choose();
        Process redis = new ProcessBuilder(SERVER.toString(), "--port", "" + port, "--save", "", "--bind", "127.0.0.1")
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectErrorStream(true)
                .start();
        try (RawClient redisOther = await().atMost(SharedNode.TIMEOUT)
                        .ignoreException(ConnectException.class)
                        .until(() -> new RawClient(port), client -> true);
                RawClient redisSubscriber = new RawClient(port);
                RawClient other = SharedNode.connectAndFlush();
                RawClient subscriber = SharedNode.connect()) {
            for (RawClient client : List.of(redisOther, redisSubscriber, other, subscriber)) {
                client.command("HELLO", protocol);
            }
            for (String step : STEPS.lines().toList()) {
                String pipeline = step.substring(2).replace("; ", "\r\n") + "\r\n";
                boolean bySubscriber = step.startsWith("S");
                (bySubscriber ? redisSubscriber : redisOther).send(pipeline);
                (bySubscriber ? subscriber : other).send(pipeline);
                List<String> replies = untilMarker(bySubscriber ? redisSubscriber : redisOther);
                assertThat(untilMarker(bySubscriber ? subscriber : other))
                        .as(step)
                        .isEqualTo(replies);
                List<String> messages = untilMarker(redisSubscriber);
                assertThat(next(subscriber, messages.size())).as(step).containsExactlyInAnyOrderElementsOf(messages);
            }
        } finally {
            redis.destroy();
            redis.waitFor();
            try (RawClient client = SharedNode.connect()) {
                client.command("CONFIG", "SET", "notify-keyspace-events", "");
            }
        }
    }

    private static List<String> untilMarker(RawClient client) throws IOException {
        client.send("PING " + MARKER + "\r\n");
        List<String> frames = new ArrayList<>();
        for (String frame = client.reply(); !frame.contains(MARKER); frame = client.reply()) {
            assertThat(frame).as("the output after %s", frames).isNotEmpty();
            frames.add(frame);
        }
        return frames;
    }

    private static List<String> next(RawClient client, int count) throws IOException {
        List<String> frames = new ArrayList<>();
        while (frames.size() < count) {
            try {
                frames.add(client.reply());
            } catch (IOException e) {
                throw new AssertionError("expected " + count + " messages, but received only " + frames, e);
            }
        }
        return frames;
    }
}
