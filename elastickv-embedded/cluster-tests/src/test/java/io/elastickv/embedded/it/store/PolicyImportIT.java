package io.elastickv.embedded.it.store;

import static io.elastickv.embedded.ServicesFixture.PATIENCE;
import static io.elastickv.embedded.ServicesFixture.numbers;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.ImportMode;
import io.elastickv.api.MapPolicy;
import io.elastickv.embedded.LocalCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("extended")
final class PolicyImportIT {
    private static final MapPolicy HOUR = MapPolicy.none().withTimeToLive(Duration.ofHours(1));

    @Test
    void aLaterBackupOfAnotherClusterKeepsAPolicyFromTheSettings(@TempDir Path directory) {
        Path backup = directory.resolve("backup");
        try (var source = configured().clockOffset(Duration.ofHours(1)).startAndAwaitReady()) {
            numbers(source.node(0), "other").setPolicy(HOUR);
            numbers(source.node(0), "configured").setPolicy(MapPolicy.none());
            source.node(0).backups().exportTo(backup, PATIENCE);
        }
        try (var target = configured().startAndAwaitReady();
                var client = target.startClient("client")) {
            await().atMost(PATIENCE)
                    .until(() -> numbers(client, "configured").policy().equals(HOUR));

            client.backups().importFrom(backup, ImportMode.OVER_EXISTING, PATIENCE);

            try (var fresh = target.startClient("fresh")) {
                for (var through : List.of(target.node(0), client, fresh)) {
                    assertThat(numbers(through, "configured").policy()).isEqualTo(HOUR);
                    assertThat(numbers(through, "other").policy()).isEqualTo(HOUR);
                }
            }
        }
    }

    private static LocalCluster.Builder configured() {
        return LocalCluster.builder().nodes(1).shards(2).customize((index, builder) -> {
            if (index == 0) {
                builder.mapPolicy("configured", HOUR);
            }
        });
    }
}
