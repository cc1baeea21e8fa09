package io.elastickv.embedded.internal.lifecycle.disposable;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.meeting.DirectoryMeetingPlace;
import io.elastickv.embedded.internal.shared.MeetingStore;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AccessCheckTest {
    @ParameterizedTest
    @CsvSource({
        "nothing,,0,0",
        "writeStream,write,1,0",
        "readStream,read,1,0",
        "streams,list,1,0",
        "deleteStream,delete,1,1"
    })
    void reportsExactlyTheDeniedOperation(String denied, String verb, int reports, int leftovers, @TempDir Path root)
            throws IOException {
        MeetingStore place = new DirectoryMeetingPlace(root);
        MeetingStore restricted = Stubs.of(MeetingStore.class, (proxy, method, arguments) -> {
            if (method.getName().equals(denied)) {
                throw new IOException("forbidden");
            }
            return method.invoke(place, arguments);
        });
        List<String> warnings = new ArrayList<>();

        new AccessCheck(restricted, Environment.SYSTEM, warnings::add).run();

        assertThat(warnings)
                .hasSize(reports)
                .allSatisfy(warning -> assertThat(warning).contains("cannot " + verb, "grant", "forbidden"));
        assertThat(place.streams()).hasSize(leftovers);
    }

    @Test
    void onlyADenialGetsAdviceOnPermissions(@TempDir Path root) {
        MeetingStore place = new DirectoryMeetingPlace(root);

        assertThat(AccessCheck.explain(place, new AccessDeniedException("records")))
                .contains("grant", root.toString());
        assertThat(AccessCheck.explain(place, new IOException("No space left on device")))
                .contains("No space")
                .doesNotContain("grant");
    }
}
