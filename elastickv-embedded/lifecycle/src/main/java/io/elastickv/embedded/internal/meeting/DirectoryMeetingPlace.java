package io.elastickv.embedded.internal.meeting;

import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.shared.ConfiguredPaths;
import io.elastickv.embedded.internal.shared.MeetingPlaceInput;
import io.elastickv.embedded.internal.shared.MeetingStore;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** A meeting place in a shared directory. A stream is a file, which gets its final name when it is complete. */
public final class DirectoryMeetingPlace implements MeetingStore {

    /** No stream's name contains an underscore. */
    private static final String PARTIAL = "_partial";

    private final Path directory;
    private final Path recordDirectory;
    private final Path streamDirectory;
    private final Map<String, DirectoryRecord> records = new ConcurrentHashMap<>();

    public DirectoryMeetingPlace(Path directory) {
        if (Objects.requireNonNull(directory, "directory").toString().isBlank()) {
            throw new IllegalArgumentException(
                    "meetingPlace: the path is empty. Name a directory that all instances share.");
        }
        this.directory = ConfiguredPaths.resolve("meetingPlace", directory).toAbsolutePath();
        this.recordDirectory = this.directory.resolve("records");
        this.streamDirectory = this.directory.resolve("streams");
    }

    @Override
    public Optional<Entry> read(String name) throws IOException {
        DirectoryRecord record = record(name);
        prepare(recordDirectory);
        return record.read();
    }

    @Override
    public boolean compareAndSet(String name, @Nullable Entry expected, String text) throws IOException {
        return replace(name, expected, text).isPresent();
    }

    @Override
    public Optional<Entry> replace(String name, @Nullable Entry expected, String text) throws IOException {
        DirectoryRecord record = record(name);
        MeetingPlaceInput.checkText(text);
        prepare(recordDirectory);
        return record.compareAndSet(expected, text);
    }

    private DirectoryRecord record(String name) {
        return records.computeIfAbsent(
                MeetingPlaceInput.checkName(name), key -> new DirectoryRecord(recordDirectory, key));
    }

    /** Reads call this method too, because an NFS client may have cached that the directory does not exist. */
    private void prepare(Path subdirectory) throws IOException {
        try {
            PrivateFiles.createDirectory(subdirectory);
        } catch (IOException e) {
            throw new IOException(
                    "Cannot create " + subdirectory + " (" + e + "). The meeting place must be a writable directory.",
                    e);
        }
    }

    @Override
    public void writeStream(String name, InputStream data, long length) throws IOException {
        Path file = stream(name);
        MeetingPlaceInput.checkLength(length);
        prepare(streamDirectory);
        Path partial = streamDirectory.resolve(name + PARTIAL);
        PrivateFiles.createFile(partial, data, length);
        NodeFiles.system().move(partial, file);
        NodeFiles.system().forceDirectory(streamDirectory);
    }

    @Override
    public InputStream readStream(String name) throws IOException {
        Path file = stream(name);
        // The listing is slow, but corrects an NFS client that has cached that the file does not exist.
        if (!Files.exists(file) && !PrivateFiles.list(streamDirectory).contains(name)) {
            throw new NoSuchFileException(file.toString(), null, "the stream is missing or incomplete");
        }
        return Files.newInputStream(file);
    }

    @Override
    public List<String> streams() throws IOException {
        prepare(streamDirectory);
        return PrivateFiles.list(streamDirectory).stream()
                .map(file -> file.endsWith(PARTIAL) ? file.substring(0, file.length() - PARTIAL.length()) : file)
                .filter(MeetingPlaceInput::isName)
                .distinct()
                .toList();
    }

    @Override
    public List<String> wholeStreams() throws IOException {
        prepare(streamDirectory);
        return PrivateFiles.list(streamDirectory).stream()
                .filter(MeetingPlaceInput::isName)
                .toList();
    }

    @Override
    public void deleteStream(String name) throws IOException {
        Path file = stream(name);
        // In this order, a stream that is being renamed cannot escape.
        Files.deleteIfExists(streamDirectory.resolve(name + PARTIAL));
        Files.deleteIfExists(file);
    }

    private Path stream(String name) {
        return streamDirectory.resolve(MeetingPlaceInput.checkName(name));
    }

    @Override
    public String toString() {
        return "directory " + directory;
    }
}
