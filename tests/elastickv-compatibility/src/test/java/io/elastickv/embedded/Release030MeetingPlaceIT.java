package io.elastickv.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.BackupInfo;
import java.io.IOException;
import java.nio.file.Files;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the final backups that release 0.3.0 left in meeting places. */
@Tag("extended")
final class Release030MeetingPlaceIT extends ReleasedMeetingPlaceContract {
    Release030MeetingPlaceIT() {
        super(ReleasedContents.OF_030, "79717b2a-meeting-places.zip", "127.42.10.1");
    }

    @Test
    void theFinalBackupIsListedAndExported() throws IOException {
        SavedStates saved = SavedStates.in(MeetingPlace.directory(root.resolve(DIRECTORY)));
        BackupInfo exported = saved.exportTo(root.resolve("exported"));

        assertThat(exported.entries()).isPositive();
        assertThat(saved.list())
                .endsWith(new SavedStates.State(exported.takenAt(), Files.size(root.resolve("exported")), true, false));
    }
}
