package io.elastickv.redis;

import io.elastickv.redis.fake.FakeCluster;
import java.nio.file.Path;
import javax.net.ssl.SSLContext;

/** Serves TLS in a JVM of its own: takes the file of {@link Certificates}, prints the port, ends with its input. */
public final class TlsServerMain {

    private TlsServerMain() {}

    public static void main(String[] arguments) throws Exception {
        SSLContext context = new Certificates(Path.of(arguments[0])).context("valid");
        try (FakeCluster cluster = FakeCluster.single();
                RedisAdapter adapter = RedisAdapter.builder(cluster.node(0))
                        .bind("127.0.0.1", 0)
                        .tls(() -> context)
                        .start()) {
            System.out.println(adapter.address().getPort());
            System.in.readAllBytes();
        }
    }
}
