package io.elastickv.vertx;

import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.LocalCluster;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.EventBus;
import io.vertx.core.internal.VertxBootstrap;
import io.vertx.core.spi.VertxServiceProvider;
import java.time.Duration;
import java.util.List;

/** Gives the Vert.x instance of a child process a storageless node. Vert.x finds this class as a service. */
public final class ChildProcess implements VertxServiceProvider {
    private static final String SEEDS = "elastickv.test.seeds";

    static List<String> options(LocalCluster cluster) {
        return List.of(
                "-Xmx256m",
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-D" + SEEDS + "=" + String.join(",", cluster.seeds()));
    }

    @Override
    public void init(VertxBootstrap bootstrap) {
        String seeds = System.getProperty(SEEDS);
        if (seeds != null) {
            ProcessHandle.current()
                    .parent()
                    .orElseThrow()
                    .onExit()
                    .thenRun(() -> Runtime.getRuntime().halt(1));
            bootstrap.clusterManager(new ElastickvClusterManager(Elastickv.builder()
                    .name("child" + ProcessHandle.current().pid())
                    .storageless()
                    .seeds(List.of(seeds.split(",")))
                    .requestTimeout(Duration.ofSeconds(20))
                    .start()));
        }
    }

    /** Forwards each request for "relay" to "echo". */
    public static void main(String[] args) {
        EventBus bus = Vertx.builder().buildClustered().await().eventBus();
        bus.consumer(
                "relay",
                message -> bus.request("echo", "")
                        .onComplete(
                                reply -> message.reply(reply.body()), failure -> message.fail(0, failure.toString())));
    }
}
