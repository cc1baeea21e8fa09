package io.elastickv.embedded.it.meeting;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.elastickv.embedded.MeetingPlace;
import io.elastickv.embedded.MeetingPlace.Entry;
import io.elastickv.embedded.Signals;
import io.elastickv.embedded.meeting.ChildJvm;
import io.elastickv.embedded.meeting.MeetingPlaceContract;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class DirectoryMeetingPlaceIT extends MeetingPlaceContract {

    @TempDir
    Path root;

    private Path directory;

    @BeforeEach
    void chooseDirectory() {
        directory = root.resolve("not yet/created");
    }

    @Override
    protected MeetingPlace open() {
        return MeetingPlace.directory(directory);
    }

    @Override
    protected ProcessBuilder largeStreamProcess(String heapOption) {
        return new ProcessBuilder(ChildJvm.command(heapOption, getClass().getName(), directory.toString(), "stream"));
    }

    public static void main(String[] arguments) throws IOException {
        MeetingPlace place = MeetingPlace.directory(Path.of(arguments[0]));
        if (arguments[1].equals("stream")) {
            copyLargeStream(place);
            return;
        }
        long end = System.nanoTime() + Duration.ofMinutes(2).toNanos();
        while (System.nanoTime() - end < 0) {
            increment(place);
        }
    }

    /** Returns the value that was written. */
    private static int increment(MeetingPlace place) throws IOException {
        while (true) {
            Entry entry = place.read("counter").orElse(null);
            int next = entry == null ? 1 : Integer.parseInt(entry.text()) + 1;
            if (place.compareAndSet("counter", entry, Integer.toString(next))) {
                return next;
            }
        }
    }

    @Override
    protected void beginOutage() throws IOException {
        Files.move(directory, root.resolve("away"));
        Files.createFile(directory);
    }

    @Override
    protected void endOutage() throws IOException {
        Files.delete(directory);
        Files.move(root.resolve("away"), directory);
    }

    @Test
    void aPausedOrKilledWriterNeitherBlocksOthersNorUndoesTheirWrites() throws Exception {
        MeetingPlace place = open();
        int written = increment(place);
        Process writer = new ProcessBuilder(ChildJvm.command(getClass().getName(), directory.toString(), "count"))
                .inheritIO()
                .redirectInput(ProcessBuilder.Redirect.PIPE)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
        try {
            for (int round = 0; round < 20; round++) {
                int floor = written;
                int seen = await().atMost(Duration.ofSeconds(30))
                        .pollInterval(Duration.ofMillis(1))
                        .until(
                                () -> Integer.parseInt(
                                        place.read("counter").orElseThrow().text()),
                                n -> n != floor);
                assertThat(seen).isGreaterThan(floor);
                Signals.pause(writer);
                for (int i = 0; i < 20; i++) {
                    written = increment(place);
                }
                Signals.resume(writer);
            }
        } finally {
            writer.destroyForcibly().waitFor();
        }

        assertThat(increment(place)).isGreaterThan(written);
        assertThat(files()).hasSize(2);
    }

    @Test
    void contentionLeavesOnlyTheTextAndItsMarker() throws Exception {
        assertOneWinnerPerRound(this::open);

        assertThat(files()).hasSize(2);
        assertThat(directory.resolve("records").toFile().list()).containsExactly("cluster");
    }

    @ParameterizedTest
    @CsvSource({
        "current,delete,true",
        "current,flip,true",
        "text,delete,false",
        "text,truncate,false",
        "text,flip,false",
        "current|text,delete,false"
    })
    void exactlyOneWriterReplacesADamagedRecord(String suffix, String damage, boolean keepsText) throws Exception {
        MeetingPlace place = open();
        increment(place);
        for (int round = 0; round < 10; round++) {
            Entry intact = place.read("counter").orElseThrow();
            for (Path file : files()) {
                if (file.toString().matches(".*\\.(" + suffix + ")")) {
                    switch (damage) {
                        case "delete" -> Files.delete(file);
                        case "truncate" -> Files.write(file, new byte[0]);
                        default -> Files.write(file, new byte[] {(byte) 0xb1, 0});
                    }
                }
            }
            Entry damaged = place.read("counter").orElseThrow();
            assertThat(damaged.text().equals(intact.text())).isEqualTo(keepsText);

            String prefix = round + " by ";
            List<Boolean> results = atOnce(i -> open().compareAndSet("counter", damaged, prefix + i));

            assertThat(results).containsOnlyOnce(true);
            assertThat(place.compareAndSet("counter", damaged, "late")).isFalse();
            assertThat(place.compareAndSet("counter", intact, "later")).isFalse();
            assertThat(place.read("counter").map(Entry::text)).contains(prefix + results.indexOf(true));
            assertThat(files()).hasSize(2);
        }
    }

    @Test
    void otherUsersHaveNoAccess() throws Exception {
        assumeTrue(root.getFileSystem().supportedFileAttributeViews().contains("posix"), "needs POSIX permissions");
        increment(open());
        write(open(), "backup", bytes(1));

        try (Stream<Path> paths = Files.walk(directory).skip(1)) {
            assertThat(paths)
                    .hasSize(6)
                    .allSatisfy(path -> assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(path)))
                            .endsWith("---"));
        }
    }

    @Test
    void thePathIsInterpretedLikeOtherConfiguredPaths() {
        assertThat(MeetingPlace.directory(Path.of("~/meeting")))
                .hasToString("directory " + Path.of(System.getProperty("user.home"), "meeting"));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> MeetingPlace.directory(root.resolve("${SHARED}")))
                .withMessageContaining("placeholder");
        assertThatIllegalArgumentException().isThrownBy(() -> MeetingPlace.directory(Path.of("")));
    }

    private List<Path> files() throws IOException {
        try (Stream<Path> paths = Files.walk(directory)) {
            return paths.filter(Files::isRegularFile).toList();
        }
    }

    @Test
    void aReplacementReturnsTheEntryThatTheNextOneExpects() throws Exception {
        checkReplacements(open());
    }
}
