package io.elastickv.embedded;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.ElastickvNode;
import io.elastickv.redis.RedisAdapter;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import redis.clients.jedis.Jedis;

/** A Redis adapter on one node, with one connection. This class also runs with the libraries of release 0.2.0. */
final class RedisSession implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    final Jedis jedis;

    private final RedisAdapter adapter;

    RedisSession(ElastickvNode node, InstantSource clock) {
        adapter = RedisAdapter.builder(node)
                .bind("127.0.0.1", 0)
                .timeout(TIMEOUT)
                .clock(clock)
                .start();
        jedis = new Jedis("127.0.0.1", adapter.address().getPort(), 2 * (int) TIMEOUT.toMillis());
    }

    /** Sends a command whose words are separated by spaces, and returns the reply as text. */
    String call(String command) {
        String[] words = command.split(" ");
        return text(jedis.sendCommand(() -> words[0].getBytes(UTF_8), Arrays.copyOfRange(words, 1, words.length)));
    }

    private static String text(Object reply) {
        if (reply instanceof List<?> list) {
            return list.stream().map(RedisSession::text).collect(Collectors.joining(" ", "[", "]"));
        }
        return reply instanceof byte[] bytes ? new String(bytes, UTF_8) : String.valueOf(reply);
    }

    @Override
    public void close() {
        jedis.close();
        adapter.close();
    }
}
