package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.api.BackupInfo;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.embedded.internal.backup.file.BackupContents;
import io.elastickv.embedded.internal.backup.file.BackupWriter;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.files.FileTrees;
import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.DamagedLogException;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.LogExport;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.LogVerifier;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.RestorePoint;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.ShippedLog;
import io.elastickv.embedded.internal.shared.ConfiguredPaths;
import io.elastickv.embedded.internal.shared.MeetingStore;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads the states of the shipped log and the backups in a meeting place, without a node. The methods block. */
public final class SavedStateReader {
    private static final Logger LOG = LoggerFactory.getLogger(SavedStateReader.class);
    private static final int ATTEMPTS = 5;
    private static final String NO_STATE =
            "the meeting place has no saved state; check its location and the cluster's name";

    /** See {@code SavedStates.Verification}. */
    public record Findings(long streams, long bytes, List<String> problems) {}

    /** See {@code SavedStates.State}. */
    public record Description(Instant takenAt, long bytes, boolean complete, boolean fromLog) {}

    /**
     * A state that can be exported.
     *
     * @param name the name of the backup's stream or of the log's base
     * @param moment null for a backup
     */
    private record Saved(String name, Instant takenAt, boolean complete, LogExport.@Nullable Moment moment) {}

    private final MeetingStore place;
    private final LogExport export;
    private final boolean usesLog;
    private final List<String> recordProblems = new ArrayList<>();

    /** The damage because of which the newest state may be missing. */
    private final @Nullable DamagedLogException shortening;

    /** The states, with the oldest first. */
    private final List<Saved> states = new ArrayList<>();

    private SavedStateReader(MeetingStore place) throws IOException {
        this.place = place;
        // The record is read first, so that the log has everything that the record promises.
        ClusterRecord record = readRecord(place, recordProblems);
        this.export = LogExport.open(place);
        for (ClusterRecord.Backup backup : record.backups) {
            boolean newest = backup.equals(record.backups.get(record.backups.size() - 1));
            add(backup.name(), backup.takenMillis(), newest && record.complete && !record.logged, null);
        }
        ShippedLog log = export.log();
        this.usesLog = record.allowsLog() || record.state == ClusterRecord.State.NEW;
        this.shortening = usesLog ? log.shortening(record.complete && record.logged) : null;
        if (usesLog) {
            boolean complete = shortening == null
                    && !log.needsRepair()
                    && ((record.complete && record.logged) || log.isCompleteFor(record.cluster));
            for (RestorePoint point : log.points()) {
                add(point.base().name(), point.millis(), complete && log.endsAt(point), point);
            }
        }
    }

    private static ClusterRecord readRecord(MeetingStore place, List<String> problems) throws IOException {
        Optional<MeetingStore.Entry> entry = place.read(RecordStore.NAME);
        if (entry.isEmpty()) {
            problems.add("the record '" + RecordStore.NAME + "' is missing");
        }
        try {
            return entry.isEmpty()
                    ? new ClusterRecord()
                    : ClusterRecord.parse(entry.get().text());
        } catch (NewerClusterException e) {
            throw e;
        } catch (IOException e) {
            problems.add(String.valueOf(e.getMessage()));
            LOG.warn("only the log in the meeting place can be read, because {}", e.getMessage());
            return new ClusterRecord();
        }
    }

    private void add(String name, long millis, boolean complete, @Nullable RestorePoint point) {
        Instant takenAt = Instant.ofEpochMilli(millis);
        // A retained state is also the present state until the next batch.
        states.removeIf(state -> state.takenAt.equals(takenAt));
        states.add(new Saved(name, takenAt, complete, point == null ? null : LogExport.Moment.of(point)));
    }

    /** Describes the states, with the oldest first. */
    public static List<Description> list(MeetingStore place) throws IOException {
        SavedStateReader reader = new SavedStateReader(place);
        List<Description> descriptions = new ArrayList<>();
        for (Saved state : reader.states) {
            try {
                descriptions.add(
                        new Description(state.takenAt, reader.sizeOf(state), state.complete, state.moment != null));
            } catch (IOException e) {
                // A running cluster may have deleted the backup.
                if (place.streams().contains(state.name) && isStillKept(place, state)) {
                    throw e;
                }
            }
        }
        return descriptions;
    }

    /** Returns the times in which every moment can be exported. */
    public static List<LogExport.Span> spans(MeetingStore place) throws IOException {
        return new SavedStateReader(place).spans();
    }

    private List<LogExport.Span> spans() {
        return usesLog ? export.spans() : List.of();
    }

    /** Reads everything that a restore could need. */
    public static Findings verify(MeetingStore place) throws IOException {
        SavedStateReader reader;
        try {
            reader = new SavedStateReader(place);
        } catch (DamagedLogException e) {
            return new Findings(0, 0, List.of(String.valueOf(e.getMessage())));
        }
        LogVerifier.Result log = LogVerifier.onRequest(reader.export.log());
        List<String> problems = reader.recordProblems;
        log.damage().forEach(damage -> problems.add(String.valueOf(damage.getMessage())));
        if (reader.states.isEmpty()) {
            problems.add(NO_STATE);
        }
        long streams = log.streams();
        long bytes = log.bytes();
        for (Saved backup :
                reader.states.stream().filter(state -> state.moment == null).toList()) {
            Path scratch = Files.createTempDirectory("elastickv-verify-");
            try {
                reader.write(backup, scratch.resolve("backup"));
                streams++;
                bytes += Files.size(scratch.resolve("backup"));
            } catch (IOException e) {
                if (isStillKept(place, backup)) {
                    problems.add("the backup " + backup.name + " cannot be read: " + e.getMessage());
                }
            } finally {
                FileTrees.deleteQuietly(scratch);
            }
        }
        return new Findings(streams, bytes, problems);
    }

    private long sizeOf(Saved state) throws IOException {
        if (state.moment != null) {
            return export.estimateBytes(state.moment.last());
        }
        try (InputStream data = place.readStream(state.name)) {
            return data.transferTo(OutputStream.nullOutputStream());
        }
    }

    /** Writes the state of a time, or the newest state if the time is null, to a new file. */
    public static BackupInfo export(MeetingStore place, Path file, @Nullable Instant takenAt) throws IOException {
        Path target = ConfiguredPaths.resolve("file", file).toAbsolutePath();
        BackupWriter.checkAbsent(NodeFiles.system(), target);
        for (int attempt = 1; ; attempt++) {
            SavedStateReader reader = new SavedStateReader(place);
            Saved state = null;
            try {
                state = reader.find(takenAt);
                return reader.write(state, target);
            } catch (IOException e) {
                boolean wasReplaced = state != null
                        ? !isStillKept(place, state)
                        : e instanceof DamagedLogException damage
                                && LogExport.open(place).log().hasDropped(damage);
                if (attempt == ATTEMPTS || !wasReplaced) {
                    throw e;
                }
                LOG.info("the cluster has replaced a part of the state, so the export starts again");
            }
        }
    }

    /** Returns whether the cluster still needs all streams of a state. */
    private static boolean isStillKept(MeetingStore place, Saved state) throws IOException {
        SavedStateReader now = new SavedStateReader(place);
        return state.moment != null
                ? now.export.keeps(state.moment)
                : now.states.stream().anyMatch(one -> one.name.equals(state.name));
    }

    private Saved find(@Nullable Instant time) throws IOException {
        if (states.isEmpty()) {
            throw ApiMapping.invalid(NO_STATE);
        }
        Saved newest = states.get(states.size() - 1);
        if (shortening != null && (time == null || time.isAfter(newest.takenAt))) {
            throw new IOException(
                    shortening.getMessage() + ". The newest readable state is that of " + newest.takenAt
                            + "; give that time to export it",
                    shortening);
        }
        if (time == null) {
            return newest;
        }
        Optional<Saved> listed =
                states.stream().filter(state -> state.takenAt.equals(time)).findFirst();
        return (listed.isPresent() ? listed : between(time, newest))
                .orElseThrow(() -> ApiMapping.invalid("the meeting place has no state of " + time
                        + "; choose a listed state or a past time within "
                        + spans().stream()
                                .map(span -> Instant.ofEpochMilli(span.fromMillis()) + " to "
                                        + Instant.ofEpochMilli(span.untilMillis()))
                                .toList()
                        + ", or omit the time to export the newest state"));
    }

    private Optional<Saved> between(Instant time, Saved newest) throws IOException {
        if (!usesLog
                || time.isBefore(Instant.EPOCH)
                || (time.isAfter(newest.takenAt)
                        && time.isAfter(Instant.ofEpochMilli(Environment.SYSTEM.wallMillis() + 1)))) {
            return Optional.empty();
        }
        // The cuts' times are rounded down, so a cut in the same millisecond may have followed a more precise time.
        long millis = time.toEpochMilli() - (time.equals(time.truncatedTo(ChronoUnit.MILLIS)) ? 0 : 1);
        return export.at(millis).map(moment -> new Saved(moment.last().base().name(), time, false, moment));
    }

    private BackupInfo write(Saved state, Path target) throws IOException {
        // The system's temporary directory is often small, or in memory.
        Path parent = Objects.requireNonNull(target.getParent());
        if (!Files.isDirectory(parent) || !Files.isWritable(parent)) {
            throw new IOException(parent + " is not a writable directory");
        }
        Path scratch = Files.createTempDirectory(parent, "elastickv-export-");
        try {
            return state.moment == null
                    ? copyBackup(state.name, target, scratch.resolve("backup"))
                    : export.write(state.moment, target, scratch);
        } finally {
            FileTrees.deleteQuietly(scratch);
        }
    }

    private BackupInfo copyBackup(String stream, Path target, Path unfinished) throws IOException {
        NodeFiles files = NodeFiles.system();
        try (InputStream data = place.readStream(stream);
                FileChannel copy =
                        FileChannel.open(unfinished, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            data.transferTo(Channels.newOutputStream(copy));
            copy.force(true);
        }
        BackupInfo info;
        try {
            info = new BackupContents(files, unfinished).info();
        } catch (InvalidRequestException e) {
            throw new IOException("the stream " + stream + " is not a valid backup: " + e.getMessage(), e);
        }
        Files.move(unfinished, target);
        files.forceDirectory(Objects.requireNonNull(target.getParent()));
        return info;
    }
}
