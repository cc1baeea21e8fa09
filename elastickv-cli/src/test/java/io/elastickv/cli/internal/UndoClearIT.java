package io.elastickv.cli.internal;

import static io.elastickv.embedded.DisposableCluster.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Expiry;
import io.elastickv.api.ImportMode;
import io.elastickv.embedded.DisposableCluster;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.MeetingPlaceWait;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Follows the recipe in {@code docs/operations/backups.md}. */
@Tag("ci")
@Timeout(240)
final class UndoClearIT {
    @Test
    void aClearedMapIsCopiedBackAndNewerWritesRemain(@TempDir Path directory, @TempDir Path emptyDirectory) {
        Path file = directory.resolve("before.backup");
        try (DisposableCluster cluster = new DisposableCluster(
                directory,
                builder -> builder.shards(2).requestTimeout(PATIENCE).waitForMeetingPlace(MeetingPlaceWait.ALWAYS))) {
            DistributedMap<String, String> orders =
                    cluster.startReady(1).get(0).map("orders", Codecs.utf8(), Codecs.utf8());
            Instant end = Instant.now().plusSeconds(3_600).truncatedTo(ChronoUnit.MILLIS);
            orders.withExpiry(Expiry.at(end)).put("a", "old");
            orders.put("b", "old");
            // The log's times are whole milliseconds.
            Instant before = Instant.now().plusMillis(1);
            await().until(() -> Instant.now().isAfter(before.plusMillis(1)));
            orders.clear();
            orders.put("b", "new");

            String[] export = {
                "export-saved", directory.resolve("meeting").toString(), file.toString(), "--at", before.toString()
            };
            assertThat(Client.run("elastickv", export, System.out, System.err)).isEqualTo(ExitCode.OK);
            try (ElastickvNode past = Elastickv.builder()
                    .name("past")
                    .port(0)
                    .dataDirectory(emptyDirectory)
                    .start()) {
                past.backups().importFrom(file, ImportMode.INTO_EMPTY, Duration.ofMinutes(10));
                var saved = past.map("orders", Codecs.utf8(), Codecs.utf8());
                for (String key : saved.asMap().keySet()) {
                    saved.getVersioned(key).ifPresent(entry -> {
                        Expiry expiry = entry.expiresAt().map(Expiry::at).orElse(Expiry.never());
                        orders.withExpiry(expiry).putIfAbsent(key, entry.value());
                    });
                }
            }

            assertThat(orders.entries()).containsExactlyInAnyOrder(Map.entry("a", "old"), Map.entry("b", "new"));
            assertThat(orders.getVersioned("a").orElseThrow().expiresAt()).contains(end);
            cluster.stop(cluster.running());
        }
    }
}
