package io.elastickv.embedded.internal.lifecycle.disposable;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.meeting.DirectoryMeetingPlace;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CallerSheddingTest {
    @Test
    void aStallBlamesTheDirectoryOrAStarvedNodeButNoDatabase(@TempDir Path root) {
        DirectoryMeetingPlace place = new DirectoryMeetingPlace(root);

        assertThat(CallerShedding.whyStalled(place, 1))
                .contains("directory " + root)
                .doesNotContain("database");
        assertThat(CallerShedding.whyStalled(place, 5))
                .contains("short of processor time")
                .doesNotContain("database");
    }
}
