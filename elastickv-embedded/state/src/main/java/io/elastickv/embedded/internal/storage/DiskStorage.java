package io.elastickv.embedded.internal.storage;

import io.elastickv.embedded.internal.storage.checkpoint.CheckpointInput;
import io.elastickv.embedded.internal.storage.engine.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ServiceLoader;
import java.util.function.BooleanSupplier;

/** Creates the stores of a node that keeps its entries on disk. The stores share one memory budget. Thread-safe. */
public interface DiskStorage extends AutoCloseable {
    /** The service that the module {@code elastickv-rocksdb} provides. */
    interface Provider {
        /**
         * Checks that the storage works in this JVM.
         *
         * @throws StorageException if the storage does not work; the message says what to do
         */
        void checkStart();

        /**
         * Opens the storage of a node.
         *
         * @param directory holds working files, and must be on the file system of the checkpoints
         * @param memoryBytes the limit for caches and write buffers
         */
        DiskStorage open(String node, Path directory, long memoryBytes);

        /** Passes the entries of a database in a checkpoint to the loader of another kind of store. */
        void readEntries(CheckpointInput in, Path attachment, StoreLoader.FileLoader target) throws IOException;

        /** Compares all checksums of a database in a checkpoint, without changing the database. */
        void verify(CheckpointInput in, Path attachment) throws IOException;
    }

    /**
     * Returns the provider, after checking that it works.
     *
     * @throws StorageException if the module is missing or does not work
     */
    static Provider provider() {
        Provider provider = ServiceLoader.load(Provider.class, DiskStorage.class.getClassLoader())
                .findFirst()
                .orElseThrow(() -> new StorageException("The disk storage needs a module that is not on the class path."
                        + " Add the dependency io.elastickv:elastickv-rocksdb."));
        provider.checkStart();
        return provider;
    }

    /** Returns an empty store for the slots from {@code first} to {@code last}, both inclusive. Does not block. */
    ShardStore newStore(int first, int last);

    /** Keeps the format of cluster version 4 until a condition holds. Must be called before a store is created. */
    void useSecondFormatWhen(BooleanSupplier condition);

    /** Closes all stores and deletes the working files. Idempotent. */
    @Override
    void close();
}
