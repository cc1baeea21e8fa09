package io.elastickv.rocksdb;

import io.elastickv.embedded.internal.storage.DiskStorage;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.StoreLoader;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointInput;
import io.elastickv.rocksdb.internal.db.Databases;
import io.elastickv.rocksdb.internal.db.NativeLibrary;
import io.elastickv.rocksdb.internal.store.RocksLoader;
import io.elastickv.rocksdb.internal.store.RocksStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.BooleanSupplier;

/** The service through which a node finds this module. Applications do not use this class. */
public final class RocksDbProvider implements DiskStorage.Provider {
    /** Creates the service. */
    public RocksDbProvider() {}

    @Override
    public void checkStart() {
        NativeLibrary.load();
    }

    @Override
    public DiskStorage open(String node, Path directory, long memoryBytes) {
        Databases databases = new Databases(node, directory, memoryBytes);
        return new DiskStorage() {
            @Override
            public ShardStore newStore(int first, int last) {
                return new RocksStore(databases, first, last);
            }

            @Override
            public void useSecondFormatWhen(BooleanSupplier condition) {
                databases.format.useSecondWhen(condition);
            }

            @Override
            public void close() {
                databases.close();
            }
        };
    }

    @Override
    public void verify(CheckpointInput in, Path attachment) throws IOException {
        RocksLoader.verify(in, attachment);
    }

    @Override
    public void readEntries(CheckpointInput in, Path attachment, StoreLoader.FileLoader target) throws IOException {
        RocksLoader.readEntries(in, attachment, target);
    }
}
