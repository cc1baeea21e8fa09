package io.elastickv.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.LocalCluster;
import java.io.IOException;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests how a range delete of the Java API appears to Redis clients. */
@Timeout(60)
class RedisRangeDeleteIT {

    @Test
    void aRangeDeleteAbortsOnlyTheTransactionsThatWatchADeletedKey() throws IOException {
        try (var cluster = LocalCluster.builder().nodes(1).startAndAwaitReady();
                var adapter = RedisAdapter.builder(cluster.node(0))
                        .bind("127.0.0.1", 0)
                        .start();
                var inside = new RawClient(adapter.address());
                var outside = new RawClient(adapter.address())) {
            Map<Bytes, Bytes> entries = IntStream.range(1_000, 4_000)
                    .mapToObj(i -> Bytes.utf8("{tag}" + i))
                    .collect(Collectors.toMap(key -> key, key -> Bytes.utf8("v")));
            cluster.store(0).putAll(entries);
            inside.command("WATCH", "{tag}2000");
            outside.command("WATCH", "{tag}1000");

            cluster.store(0)
                    .partition(Bytes.utf8("{tag}"))
                    .after(Bytes.utf8("{tag}1000"))
                    .delete();

            assertThat(setInTransaction(inside)).isEqualTo("*-1\r\n");
            assertThat(setInTransaction(outside)).isEqualTo("*1\r\n+OK\r\n");
            assertThat(inside.command("DBSIZE")).isEqualTo(":2\r\n");
        }
    }

    private static String setInTransaction(RawClient client) throws IOException {
        client.command("MULTI");
        client.command("SET", "{tag}result", "v");
        return client.command("EXEC");
    }
}
