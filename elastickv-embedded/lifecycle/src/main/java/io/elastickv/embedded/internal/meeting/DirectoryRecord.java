package io.elastickv.embedded.internal.meeting;

import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.shared.MeetingPlaceInput;
import io.elastickv.embedded.internal.shared.MeetingStore.Entry;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A record in a shared directory, with a compare-and-set that needs no lock.
 *
 * <p>The record is a directory that contains the file {@code VERSION.text}, and exactly one empty file
 * {@code VERSION.current} that marks the current version. A writer stores its text under a new version, and then
 * renames the marker from the expected version to the new version. Only one rename of a file can succeed. No version is
 * used twice, so a delayed writer fails however long it was delayed. The first writer renames a complete directory into
 * place, which fails if the record exists.
 *
 * <p>A version is a generation number of fixed width and a random part, so versions sort by age.
 *
 * <p>A record whose text was deleted reads as an empty text. Nothing can bring a deleted marker back, so a writer
 * deletes the remaining files of such a record, and then competes like a first writer.
 */
final class DirectoryRecord {

    private static final Logger LOG = LoggerFactory.getLogger(DirectoryRecord.class);

    private static final String TEXT = ".text";
    private static final String MARKER = ".current";
    private static final int GENERATION_DIGITS = 16;
    private static final Pattern VERSION = Pattern.compile("[0-9]{" + GENERATION_DIGITS + "}-[0-9a-f-]{36}");
    private static final int READ_ATTEMPTS = 100;

    /** Concurrent writers can make a single attempt to delete old files fail. */
    private static final int LASTING_PRUNE_FAILURES = 3;

    private final Path records;
    private final String name;
    private final Path directory;
    private final String draftPrefix;
    private final AtomicInteger pruneFailures = new AtomicInteger();
    private volatile String syncedVersion = "";

    DirectoryRecord(Path records, String name) {
        this.records = records;
        this.name = name;
        this.directory = records.resolve(name);
        this.draftPrefix = name + "_";
    }

    Optional<Entry> read() throws IOException {
        if (!exists()) {
            return Optional.empty();
        }
        IOException failure = null;
        List<String> files = List.of();
        int unchanged = 0;
        for (int attempt = 0; attempt < READ_ATTEMPTS; attempt++) {
            List<String> before = files;
            files = sortedFiles();
            unchanged = files.equals(before) ? unchanged + 1 : 0;
            // A listing can miss a file during a write, but each write changes the names. A lasting gap is damage.
            boolean isSettled = unchanged >= READ_ATTEMPTS / 2;
            Optional<String> version = currentVersion(files);
            if (version.isEmpty()) {
                if (isSettled) {
                    return readUnmarked(files);
                }
                continue;
            }
            String text;
            try {
                text = isSettled && !files.contains(version.get() + TEXT) ? "" : readText(version.get());
            } catch (IOException e) {
                // A later writer may have deleted the text. NFS reports that as a stale file handle.
                failure = e;
                continue;
            }
            // The writer may not have synced its rename yet, and a power failure must not undo what a reader has seen.
            sync(version.get());
            return Optional.of(new Entry(text, version.get()));
        }
        throw new IOException(
                "The record " + directory + " has no readable current version. Check the permissions of its files,"
                        + " and that no other program deletes them.",
                failure);
    }

    /** Reads a record without a marker. Its text is known only if there is a single candidate. */
    private Optional<Entry> readUnmarked(List<String> files) throws IOException {
        List<String> texts = versions(files, TEXT).toList();
        return Optional.of(new Entry(texts.size() == 1 ? readText(texts.get(0)) : "", unmarkedVersion(files)));
    }

    private static String unmarkedVersion(List<String> files) {
        return "unmarked/" + String.join("/", files);
    }

    private List<String> sortedFiles() throws IOException {
        return PrivateFiles.list(directory).stream().sorted().toList();
    }

    private String readText(String version) throws IOException {
        try (InputStream in = Files.newInputStream(directory.resolve(version + TEXT))) {
            return new String(in.readNBytes(MeetingPlaceInput.MAX_TEXT_LENGTH), StandardCharsets.US_ASCII);
        }
    }

    /** Deletes a record without a marker. A delayed call cannot harm a later record, whose files have other names. */
    private boolean deleteUnmarked(String expected) throws IOException {
        List<String> files = sortedFiles();
        if (!expected.equals(unmarkedVersion(files))) {
            return false;
        }
        for (String file : files) {
            Files.deleteIfExists(directory.resolve(file));
        }
        try {
            Files.deleteIfExists(directory);
            return true;
        } catch (DirectoryNotEmptyException e) {
            return false;
        }
    }

    /** Returns the new entry, or an empty optional if the record was not as expected. */
    Optional<Entry> compareAndSet(@Nullable Entry expected, String text) throws IOException {
        if (expected != null && !VERSION.matcher(expected.version()).matches()) {
            return deleteUnmarked(expected.version()) ? compareAndSet(null, text) : Optional.empty();
        }
        String version = newVersion(expected == null ? 1 : generation(expected.version()) + 1);
        boolean written = expected == null ? create(version, text) : replace(expected.version(), version, text);
        try {
            prune();
            pruneFailures.set(0);
        } catch (IOException e) {
            if (pruneFailures.incrementAndGet() == LASTING_PRUNE_FAILURES) {
                LOG.warn("cannot delete the old files of {}; check the permissions: {}", directory, e.toString());
            }
        }
        return written ? Optional.of(new Entry(text, version)) : Optional.empty();
    }

    private boolean create(String version, String text) throws IOException {
        Path draft = records.resolve(draftPrefix + version);
        try {
            PrivateFiles.createDirectory(draft);
            PrivateFiles.createFile(draft.resolve(version + MARKER), InputStream.nullInputStream(), 0);
            writeText(draft, version, text);
            NodeFiles.system().move(draft, directory);
        } catch (IOException e) {
            // Either the rename found the record, or the winner has deleted this draft.
            if (exists()) {
                return false;
            }
            deleteDraft(draft);
            throw e;
        }
        sync(version);
        return true;
    }

    private boolean replace(String expected, String version, String text) throws IOException {
        if (!PrivateFiles.list(directory).contains(expected + MARKER)) {
            return false;
        }
        writeText(directory, version, text);
        try {
            NodeFiles.system().move(directory.resolve(expected + MARKER), directory.resolve(version + MARKER));
        } catch (NoSuchFileException e) {
            // NFS also reports this error when it repeats a rename that has succeeded. Only prune() can therefore
            // decide whether the text is still needed.
            if (!PrivateFiles.list(directory).contains(version + MARKER)) {
                return false;
            }
        }
        sync(version);
        return true;
    }

    private static void writeText(Path target, String version, String text) throws IOException {
        byte[] bytes = text.getBytes(StandardCharsets.US_ASCII);
        PrivateFiles.createFile(target.resolve(version + TEXT), new ByteArrayInputStream(bytes), bytes.length);
        NodeFiles.system().forceDirectory(target);
    }

    private void sync(String version) throws IOException {
        if (!version.equals(syncedVersion)) {
            NodeFiles.system().forceDirectory(directory);
            if (generation(version) == 1) {
                NodeFiles.system().forceDirectory(records);
            }
            syncedVersion = version;
        }
    }

    /** Deletes the texts and drafts that can never become current, including those of killed writers. */
    private void prune() throws IOException {
        List<String> files = PrivateFiles.list(directory);
        Optional<String> current = currentVersion(files);
        if (current.isEmpty()) {
            return;
        }
        // The previous text is needed until the rename is durable.
        sync(current.get());
        for (String version : versions(files, TEXT).toList()) {
            if (generation(version) <= generation(current.get()) && !version.equals(current.get())) {
                Files.deleteIfExists(directory.resolve(version + TEXT));
            }
        }
        for (String file : PrivateFiles.list(records)) {
            if (file.startsWith(draftPrefix)) {
                deleteDraft(records.resolve(file));
            }
        }
    }

    private static void deleteDraft(Path draft) throws IOException {
        for (String file : PrivateFiles.list(draft)) {
            Files.deleteIfExists(draft.resolve(file));
        }
        Files.deleteIfExists(draft);
    }

    private boolean exists() throws IOException {
        return PrivateFiles.list(records).contains(name);
    }

    private static Optional<String> currentVersion(List<String> files) {
        return versions(files, MARKER).max(Comparator.naturalOrder());
    }

    private static Stream<String> versions(List<String> files, String suffix) {
        return files.stream()
                .filter(file -> file.endsWith(suffix))
                .map(file -> file.substring(0, file.length() - suffix.length()))
                .filter(VERSION.asMatchPredicate());
    }

    private static String newVersion(long generation) {
        return String.format(Locale.ROOT, "%016d-%s", generation, UUID.randomUUID());
    }

    private static long generation(String version) {
        return Long.parseLong(version.substring(0, GENERATION_DIGITS));
    }
}
