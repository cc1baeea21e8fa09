package io.elastickv.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.KeyRange;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.common.ClusterVersion;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Upgrades three processes from release 0.1.0 directly to this version. */
@Tag("extended")
@Timeout(480)
final class UpgradeFromReleaseIT {
    private static final Duration PATIENCE = ReleaseUpgrade.PATIENCE;

    @TempDir
    Path directory;

    @Test
    void noCallFailsAndTheReleaseRefusesTheDirectoryAfterwards() throws Exception {
        String release = ReleasedLibrary.compile("385b628a", directory, "elastickv-api", "elastickv-embedded");
        try (ReleaseUpgrade upgrade = new ReleaseUpgrade(directory, release, ClusterVersion.SECOND, Map.of())) {
            DistributedMap<String, String> orders =
                    upgrade.cluster.client().map("orders", Codecs.utf8(), Codecs.utf8());
            List.of("{ann}2", "{bob}1", "{ann}3", "{ann}1")
                    .forEach(key -> orders.withTimeout(PATIENCE).put(key, "tea"));
            upgrade.run(() -> assertRangesAreRefused(orders.withTimeout(Duration.ofMillis(300))));
            assertRangesFindTheOldEntries(orders.withTimeout(PATIENCE));
            upgrade.assertReleaseRefusesTheDirectory(
                    "this library is 0.1 (cluster version 2)", "start the node with the later one");
        }
    }

    private static void assertRangesAreRefused(DistributedMap<String, String> orders) {
        for (KeyRange<String, String> range :
                List.of(orders.range(), orders.range().startingWith("{ann}"))) {
            for (ThrowingCallable call : List.<ThrowingCallable>of(range::first, range::count, range::delete)) {
                assertThatThrownBy(call)
                        .isInstanceOf(UnavailableException.class)
                        .hasMessageContaining("needs all nodes on")
                        .hasMessageContaining(ClusterVersion.describe(ClusterVersion.THIRD));
            }
        }
    }

    /**
     * Checks that range reads find the entries that nodes of the old release stored. The range deletes that were
     * refused earlier must not have removed any entry.
     */
    private static void assertRangesFindTheOldEntries(DistributedMap<String, String> orders) {
        KeyRange<String, String> ann = orders.range().startingWith("{ann}");
        assertThat(ann.reversed().list(2)).containsExactly(Map.entry("{ann}3", "tea"), Map.entry("{ann}2", "tea"));
        assertThat(orders.range().stream().map(Map.Entry::getKey))
                .containsExactly("{ann}1", "{ann}2", "{ann}3", "{bob}1");
        assertThat(ann.delete()).isEqualTo(3);
        assertThat(orders.range().count()).isOne();
    }
}
