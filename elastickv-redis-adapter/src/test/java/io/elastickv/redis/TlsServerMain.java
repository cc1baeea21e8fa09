package io.elastickv.redis;

import io.elastickv.redis.fake.FakeCluster;
import java.nio.file.Path;
import javax.net.ssl.SSLContext;

/**
 * Runs a TLS adapter in a separate JVM. The argument is the key store file of {@link Certificates}. The program prints
 * its port and exits when standard input is closed.
 */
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
