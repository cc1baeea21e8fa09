package io.elastickv.embedded;

import io.elastickv.api.BackupInfo;
import io.elastickv.embedded.internal.lifecycle.disposable.SavedStateReader;
import io.elastickv.embedded.internal.shared.MeetingStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Lists the states of a cluster that a {@link MeetingPlace} holds, and writes them to backup files. The cluster may be
 * running or stopped. This class changes no record or stream, and is thread-safe. Its methods block.
 *
 * <pre>{@code
 * SavedStates.in(place).exportTo(file);
 * node.backups().importFrom(file, ImportMode.INTO_EMPTY, Duration.ofMinutes(10));
 * }</pre>
 */
public final class SavedStates {
    /**
     * A consistent state of the whole cluster.
     *
     * @param takenAt the time of the state, according to the clock of the node that saved it
     * @param bytes the state's size in the meeting place. For a state of the log, the size is an estimate, and includes
     *     data that other states share.
     * @param complete whether the state is known to have every write that was acknowledged before the listing began
     * @param fromLog true for a state of the shipped log, and false for a backup from before cluster version 5
     */
    public record State(Instant takenAt, long bytes, boolean complete, boolean fromLog) {}

    /**
     * A time in which every second can be {@linkplain #exportTo(Path, Instant) exported}.
     *
     * @param from the time of the period's first state
     * @param until the time of the period's last change
     */
    public record Period(Instant from, Instant until) {}

    /**
     * The result of {@link #verify}.
     *
     * @param streams the number of intact streams
     * @param bytes the size of the intact streams
     * @param problems a description of each missing or damaged part. The verification ends after about 100 problems.
     */
    public record Verification(long streams, long bytes, List<String> problems) {
        /**
         * Returns whether no problem was found.
         *
         * @return true if all states can be read
         */
        public boolean isIntact() {
            return problems.isEmpty();
        }
    }

    private final MeetingStore place;

    private SavedStates(MeetingStore place) {
        this.place = place;
    }

    /**
     * Returns the states in a meeting place. This method does not access the meeting place.
     *
     * @param place the meeting place of the cluster
     * @return the states
     */
    public static SavedStates in(MeetingPlace place) {
        return new SavedStates(MeetingStores.of(Objects.requireNonNull(place, "place")));
    }

    /**
     * Lists the states without verifying them. Each backup from before cluster version 5 is read to find its size.
     *
     * @return the states, with the oldest first
     * @throws IOException if the meeting place is unavailable or damaged, or needs a later release
     */
    public List<State> list() throws IOException {
        return SavedStateReader.list(place).stream()
                .map(state -> new State(state.takenAt(), state.bytes(), state.complete(), state.fromLog()))
                .toList();
    }

    /**
     * Lists the periods that the log covers. There is normally one period, which reaches back by at least the
     * {@linkplain Elastickv#retention retention}. A repair or a long outage of the meeting place leaves a gap.
     *
     * @return the periods, with the oldest first
     * @throws IOException if the meeting place is unavailable or damaged, or needs a later release
     */
    public List<Period> periods() throws IOException {
        return SavedStateReader.spans(place).stream()
                .map(span ->
                        new Period(Instant.ofEpochMilli(span.fromMillis()), Instant.ofEpochMilli(span.untilMillis())))
                .toList();
    }

    /**
     * Reads all listed states and periods at full speed, and compares their checksums. A meeting place without any
     * state counts as a problem.
     *
     * @return the findings
     * @throws IOException if the meeting place is unavailable, or needs a later release
     */
    public Verification verify() throws IOException {
        SavedStateReader.Findings found = SavedStateReader.verify(place);
        return new Verification(found.streams(), found.bytes(), List.copyOf(found.problems()));
    }

    /**
     * Writes the newest state to a file with the same contents as an {@linkplain io.elastickv.api.Backups export}. The
     * file appears only when it is complete, and temporary files are kept in the same directory.
     *
     * <p>The export holds one shard at a time on the heap, where the shard counts toward the memory of any node in this
     * JVM. If a shard does not fit, the export needs the module {@code elastickv-rocksdb}.
     *
     * @param file the file to create
     * @return a description of the file
     * @throws io.elastickv.api.InvalidRequestException if the file exists, or the meeting place has no state
     * @throws IOException if the state cannot be read, a shard does not fit, or the file cannot be written
     */
    public BackupInfo exportTo(Path file) throws IOException {
        return export(file, null);
    }

    /**
     * Writes the state of a past time to a file, like {@link #exportTo(Path)}. The file has no write that began after
     * that time. Unless shipping was behind, the file has every write that was acknowledged a second earlier. The
     * result has the exact time of the state.
     *
     * @param file the file to create
     * @param takenAt the time of a {@linkplain #list listed} state, or any time within or after the {@link #periods}
     * @return a description of the file
     * @throws io.elastickv.api.InvalidRequestException if the file exists, or the time is not retained
     * @throws IOException if the state cannot be read, a shard does not fit, or the file cannot be written
     */
    public BackupInfo exportTo(Path file, Instant takenAt) throws IOException {
        return export(file, Objects.requireNonNull(takenAt, "takenAt"));
    }

    private BackupInfo export(Path file, @Nullable Instant takenAt) throws IOException {
        try {
            return SavedStateReader.export(place, Objects.requireNonNull(file, "file"), takenAt);
        } catch (UncheckedIOException e) {
            throw new IOException(e.getMessage(), e);
        }
    }
}
