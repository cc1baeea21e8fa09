package io.elastickv.embedded;

import static io.elastickv.embedded.DisposableCluster.PATIENCE;

import io.elastickv.api.ElastickvNode;
import io.elastickv.api.ImportMode;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Properties;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the shipped logs that release 0.4.0 left in meeting places. */
@Tag("ci")
final class Release040MeetingPlaceIT extends ReleasedMeetingPlaceContract {
    private static final ReleasedContents CONTENTS = ReleasedContents.OF_040;

    Release040MeetingPlaceIT() {
        super(CONTENTS, "2607cb1f-meeting-places.zip", "127.42.14.1");
    }

    /**
     * Generates the data, and ends like a killed process. Run this method with the libraries of the release.
     *
     * @param args an empty directory for the data, and an empty directory for the nodes' own files
     */
    public static void main(String[] args) throws IOException, SQLException {
        Path data = Path.of(args[0]);
        Path nodes = Path.of(args[1]);
        Release040MeetingPlaceIT test = new Release040MeetingPlaceIT();
        test.generate(data, nodes);

        ElastickvNode node = test.cluster(nodes, placeOfKilled(data))
                .start(builder -> builder.waitForMeetingPlace(MeetingPlaceWait.WHEN_ALONE));
        node.awaitReady(PATIENCE);
        Properties notes = new Properties();
        CONTENTS.write(node, InstantSource.system(), notes);
        ReleasedDataContract.save(notes, data.resolve("killed"));
        Runtime.getRuntime().halt(137);
    }

    @Test
    void theClusterContinuesWithoutALossFromTheLogOfAKilledInstance() throws Exception {
        continueTwice(placeOfKilled(root), root.resolve("killed"));
    }

    @Test
    void theLogOfAKilledInstanceIsExportedWithAllWrites() throws IOException {
        Path backup = root.resolve("exported");
        SavedStates.in(placeOfKilled(root)).exportTo(backup);

        Properties notes = ReleasedDataContract.load(root.resolve("killed"));
        Duration offset = ReleasedDataContract.clockOffset(notes);
        try (DisposableCluster cluster = cluster(root, MeetingPlace.directory(root.resolve("empty")))) {
            ElastickvNode node = start(cluster, "importer", offset);
            node.backups().importFrom(backup, ImportMode.INTO_EMPTY, PATIENCE);
            CONTENTS.check(node, InstantSource.offset(InstantSource.system(), offset), notes);
        }
    }

    private static MeetingPlace placeOfKilled(Path data) {
        return MeetingPlace.directory(data.resolve("killed/meeting"));
    }
}
