package io.elastickv.redis;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.Elastickv;
import java.nio.file.Path;

/** An application that {@link UndeployIT} deploys into a running JVM. */
public final class Deployment {

    private Deployment() {}

    /** Starts a node and a Redis adapter, uses both, and closes both again. */
    public static void run(int port, Path directory) throws Exception {
        try (ElastickvNode node = Elastickv.builder()
                        .name("n1")
                        .address("127.0.0.1", port)
                        .dataDirectory(directory)
                        .start();
                RedisAdapter redis =
                        RedisAdapter.builder(node).bind("127.0.0.1", 0).start();
                RawClient client = new RawClient(redis.address().getPort())) {
            client.command("SET", "key", "value");
            if (node.store().get(Bytes.utf8("key")).isEmpty()) {
                throw new IllegalStateException("what the client has stored is not there");
            }
        }
    }
}
