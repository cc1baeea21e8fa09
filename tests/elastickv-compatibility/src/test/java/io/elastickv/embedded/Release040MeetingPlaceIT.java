package io.elastickv.embedded;

import org.junit.jupiter.api.Tag;

/** Tests the shipped logs that release 0.4.0 left in meeting places. */
@Tag("extended")
final class Release040MeetingPlaceIT extends ReleasedLogContract {
    Release040MeetingPlaceIT() {
        super(ReleasedContents.OF_040, "2607cb1f-meeting-places.zip", "127.42.14.1");
    }
}
