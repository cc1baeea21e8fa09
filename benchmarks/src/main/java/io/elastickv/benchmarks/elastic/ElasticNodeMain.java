package io.elastickv.benchmarks.elastic;

import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.LoadSpreading;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/** Runs one node in a separate process. The node shuts down when standard input is closed. */
public final class ElasticNodeMain {

    private ElasticNodeMain() {}

    /** Runs the node. Each argument has the form {@code name=value}. */
    public static void main(String[] args) throws IOException {
        Map<String, String> settings = new HashMap<>();
        for (String arg : args) {
            int equals = arg.indexOf('=');
            settings.put(arg.substring(0, equals), arg.substring(equals + 1));
        }
        Elastickv builder = Elastickv.builder()
                .name(settings.getOrDefault("name", ""))
                .address("127.0.0.1", Integer.parseInt(settings.getOrDefault("port", "")))
                .dataDirectory(Path.of(settings.getOrDefault("directory", "")))
                .shards(Integer.parseInt(settings.getOrDefault("shards", "8")))
                .eventLoops(1)
                .spreadLoad(
                        LoadSpreading.valueOf(settings.getOrDefault("spreadLoad", LoadSpreading.WHEN_SATURATED.name())))
                .replaceDeadNodesAfter(
                        Duration.ofMillis(Long.parseLong(settings.getOrDefault("replaceAfterMillis", "300000"))));
        String join = settings.get("join");
        if (join != null) {
            builder.join(join.split(","));
        } else {
            builder.seeds(settings.getOrDefault("seeds", "").split(","));
        }
        try (ElastickvNode node = builder.start()) {
            node.awaitReady(Duration.ofMinutes(2));
            System.out.println("ready");
            while (System.in.read() >= 0) {
                // The input is ignored. Its end is the signal to shut down.
            }
        }
        System.out.println("closed");
    }
}
