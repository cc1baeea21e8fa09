package io.elastickv.embedded;

import static io.elastickv.embedded.DisposableCluster.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.ImportMode;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Properties;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the shipped logs that release 0.5.0 left in meeting places. The log of the killed instance has a closed period
 * and a present one, each with a base of its own.
 */
@Tag("ci")
final class Release050MeetingPlaceIT extends ReleasedLogContract {
    /** The successive values of one entry. The notes have a moment at which each value was stored. */
    private static final List<String> PHASES = List.of("closed period", "present period");

    Release050MeetingPlaceIT() {
        super(ReleasedContents.OF_050, "1845d72a-meeting-places.zip", "127.42.21.1");
    }

    /**
     * Generates the data, and ends like a killed process. Run this method with the libraries of the release.
     *
     * @param args an empty directory for the data, and an empty directory for the nodes' own files
     */
    public static void main(String[] args) throws IOException, SQLException {
        Path data = Path.of(args[0]);
        Path nodes = Path.of(args[1]);
        Release050MeetingPlaceIT test = new Release050MeetingPlaceIT();
        test.generate(data, nodes);

        DisposableCluster cluster = test.cluster(data.resolve("killed"), placeOfKilled(data));
        ElastickvNode node = cluster.start(
                "killed",
                nodes.resolve("killed"),
                builder -> builder.waitForMeetingPlace(MeetingPlaceWait.ALWAYS)
                        .backups(Duration.ofSeconds(20), 4)
                        .retention(Duration.ofDays(1)));
        node.awaitReady(PATIENCE);
        Properties notes = new Properties();
        String firstBase = await().atMost(PATIENCE).until(cluster::base, base -> !base.isEmpty());
        writePhase(node, PHASES.get(0), notes);
        assertThat(cluster.base()).isEqualTo(firstBase);
        await().atMost(PATIENCE).until(() -> !cluster.base().equals(firstBase));
        writePhase(node, PHASES.get(1), notes);
        phases(node).put("phase", "newest state");
        test.write(node, notes);
        ReleasedDataContract.save(notes, data.resolve("killed"));
        Runtime.getRuntime().halt(137);
    }

    /** An export has the writes that were acknowledged a second before its moment. */
    private static void writePhase(ElastickvNode node, String phase, Properties notes) {
        phases(node).put("phase", phase);
        Instant moment = Instant.now().plusSeconds(1);
        notes.setProperty(phase, moment.toString());
        await().until(() -> Instant.now().isAfter(moment));
    }

    @Test
    void aMomentOfEachPeriodIsExportedBeforeAndAfterThisVersionHasContinuedTheLog() throws IOException {
        Properties notes = ReleasedDataContract.load(root.resolve("killed"));
        Duration offset = ReleasedDataContract.clockOffset(notes);
        try (DisposableCluster importers = cluster(root, MeetingPlace.directory(root.resolve("empty")));
                DisposableCluster successors = cluster(root, placeOfKilled(root))) {
            ElastickvNode importer = start(importers, "importer", offset);
            assertEachPhaseIsExported(notes, importer, "before");
            ElastickvNode successor = start(successors, "successor", offset);
            assertThat(phases(successor).get("phase")).contains("newest state");
            phases(successor).put("phase", "after the upgrade");
            successors.stop(List.of(successor));
            assertEachPhaseIsExported(notes, importer, "after");
        }
    }

    private void assertEachPhaseIsExported(Properties notes, ElastickvNode importer, String prefix) throws IOException {
        SavedStates saved = SavedStates.in(placeOfKilled(root));
        assertThat(saved.verify().problems()).isEmpty();
        for (String phase : PHASES) {
            Instant moment = Instant.parse(notes.getProperty(phase));
            assertThat(saved.periods())
                    .anySatisfy(period -> assertThat(moment).isBetween(period.from(), period.until()));
            Path file = root.resolve(prefix + " " + phase);
            saved.exportTo(file, moment);
            importer.backups().importFrom(file, ImportMode.OVER_EXISTING, PATIENCE);
            assertThat(phases(importer).get("phase")).contains(phase);
        }
    }

    private static DistributedMap<String, String> phases(ElastickvNode node) {
        return node.map("phases", Codecs.utf8(), Codecs.utf8());
    }
}
