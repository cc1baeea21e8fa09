package io.elastickv.embedded;

import static io.elastickv.embedded.DisposableCluster.PATIENCE;

import io.elastickv.api.ElastickvNode;
import io.elastickv.api.ImportMode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Properties;
import org.junit.jupiter.api.Test;

/** Adds the tests for the releases that ship their log, whose archives also have the log of a killed instance. */
abstract class ReleasedLogContract extends ReleasedMeetingPlaceContract {
    ReleasedLogContract(ReleasedContents contents, String archive, String host) {
        super(contents, archive, host);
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
            contents.check(node, InstantSource.offset(InstantSource.system(), offset), notes);
        }
    }

    static MeetingPlace placeOfKilled(Path data) {
        return MeetingPlace.directory(data.resolve("killed/meeting"));
    }
}
