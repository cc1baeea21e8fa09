package io.elastickv.embedded.internal.storage;

import io.elastickv.embedded.internal.storage.checkpoint.CheckpointFile;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointInput;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointManifest;
import java.io.IOException;
import java.nio.file.Path;

/** Builds a store from the files of a checkpoint. Different threads may load different files concurrently. */
public interface StoreLoader extends AutoCloseable {

    /** Returns a receiver for the entries of one file. */
    FileLoader file(CheckpointManifest manifest, CheckpointFile file);

    /** Returns the store, which the caller then owns. All files must have been loaded. */
    ShardStore finish(CheckpointManifest manifest);

    /**
     * Frees the loaded entries. Does nothing if {@link #finish} has been called. This method is idempotent, and must
     * not run while a file is loading.
     */
    @Override
    void close();

    /** Receives the entries of one file. Not thread-safe. */
    interface FileLoader {

        /** Adds an entry. The entries may be in any order, and an entry may occur twice. */
        void add(byte[] key, byte[] value, long version, long expiresAtMillis);

        /** Loads a file of the kind {@link CheckpointFile.Kind#DATABASE}, whose entries are in {@code attachment}. */
        default void addDatabase(CheckpointInput in, Path attachment) throws IOException {
            DiskStorage.provider().readEntries(in, attachment, this);
        }

        /** Checks that the file contained exactly the number of keys and the slots that the manifest lists. */
        void end(CheckpointInput in) throws IOException;
    }
}
