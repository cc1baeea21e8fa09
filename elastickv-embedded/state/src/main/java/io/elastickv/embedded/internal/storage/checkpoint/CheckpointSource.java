package io.elastickv.embedded.internal.storage.checkpoint;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A copy-on-write view of a replica's state, from which a checkpoint is written. Such a view is called a capture. The
 * view stays the same while the replica continues to apply commands. Only one thread at a time may use a source.
 */
public interface CheckpointSource {

    /** Returns the index of the last log entry whose effects the captured state includes. */
    long index();

    /** Returns the shard's ownership epoch. */
    long epoch();

    /** Returns the slot ranges that the shard owns. */
    List<SlotSpan> slots();

    /** Returns the log time at {@link #index}. */
    long logTimeMillis();

    /** Returns the total number of keys in all parts. */
    long keys();

    /** Returns the value for {@link CheckpointManifest#versionOffset}. */
    default long versionOffset() {
        return 0;
    }

    /** Returns the value for {@link CheckpointManifest#given}. */
    default @Nullable GivenSlots given() {
        return null;
    }

    /** Returns the value for {@link CheckpointManifest#sessionsVersion}. */
    default int sessionsVersion() {
        return 1;
    }

    /** Returns the parts of the captured state. Each part becomes one data file. */
    List<Part> parts();

    /** Returns the reason why the capture failed, or null if it has not failed. May be called from any thread. */
    @Nullable
    String failure();

    /**
     * The part of the captured state that becomes one data file. The writer either writes a part completely or skips
     * the part by calling {@link #release}.
     */
    interface Part {

        /** Returns the kind of file that this part becomes. */
        CheckpointFile.Kind kind();

        /** Returns the value for {@link CheckpointFile#slots}. */
        SlotSpan slots();

        /** Returns the value for {@link CheckpointFile#lastChange}. */
        long lastChange();

        /** Returns the value for {@link CheckpointFile#keys}. */
        long keys();

        /**
         * Writes the next portion of this part to {@code out}. The size of a portion is bounded.
         *
         * @return whether more data remains to be written
         * @throws CaptureFailedException if the capture has failed
         */
        boolean step(CheckpointOutput out) throws IOException;

        /**
         * Works like {@link #step}, but passes the entries to {@code sink} instead of writing them to a file. Each
         * entry is passed once. Only parts that hold the key-value entries of a bucket support this method.
         */
        default boolean stepEntries(EntrySink sink) throws IOException {
            throw new IllegalStateException("a part of kind " + kind() + " has no entries");
        }

        /**
         * Creates the directory with the synced files of a {@link CheckpointFile.Kind#DATABASE}, before the first step.
         */
        default void attach(Path attachment) throws IOException {}

        /** Makes {@link #stepEntries} start again at the first entry. Only the snapshots of a store on disk can. */
        default void rewind() {
            throw new IllegalStateException("the entries of this part can be read only once");
        }

        /** Releases this part, so that the capture can stop preserving the part's data. */
        void release();
    }
}
