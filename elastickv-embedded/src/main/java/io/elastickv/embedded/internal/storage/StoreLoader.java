package io.elastickv.embedded.internal.storage;

import io.elastickv.embedded.internal.storage.checkpoint.CheckpointFile;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointInput;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointManifest;
import io.elastickv.embedded.internal.storage.engine.Bucket;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Fills a new store from the files of a checkpoint. Different files may be read by different threads at the same time.
 */
public final class StoreLoader implements AutoCloseable {

    private final BucketList buckets;
    private boolean finished;

    /** Fills the buckets of a store to be made; they are empty, and pass to the loader. */
    StoreLoader(BucketList buckets) {
        this.buckets = buckets;
    }

    /** What takes the entries of one file; for one thread. */
    public FileLoader file(CheckpointManifest manifest, CheckpointFile file) {
        return new FileLoader(manifest, file);
    }

    /** The store, once the files of all buckets have been read to their ends; it is the caller's. */
    public ShardStore finish(CheckpointManifest manifest) {
        buckets.keys.loaded();
        ShardStore store = new ShardStore(buckets, 0, manifest.logTimeMillis());
        finished = true;
        return store;
    }

    /** Frees the buckets, unless it is finished. Idempotent; nobody may be loading. */
    @Override
    public void close() {
        if (!finished) {
            finished = true;
            buckets.close();
        }
    }

    /** The entries of one file. */
    public final class FileLoader {

        private final CheckpointFile file;
        /** The bucket that has exactly the file's slots, if there is one. */
        private final @Nullable BucketHolder match;
        /** What a bucket's last change is taken for. */
        private final long lastChange;

        private long keys;
        private long misplaced;

        private FileLoader(CheckpointManifest manifest, CheckpointFile file) {
            this.file = file;
            boolean fits = file.slots().first() >= buckets.firstSlot()
                    && file.slots().last() <= buckets.lastSlot()
                    && buckets.slotsOfBucketOf(file.slots().first()).equals(file.slots());
            this.match = fits && file.keys() > 0
                    ? buckets.bucketForLoading(file.slots().first(), file)
                    : null;
            // A bucket put together from others has never been written as it is.
            this.lastChange = match != null ? file.lastChange() : manifest.index();
        }

        /** Adds an entry. */
        public void add(byte[] key, byte[] value, long version, long expiresAtMillis) {
            int slot = buckets.slotOf(key);
            if (slot < file.slots().first()
                    || slot > file.slots().last()
                    || slot < buckets.firstSlot()
                    || slot > buckets.lastSlot()) {
                misplaced++;
                return;
            }
            BucketHolder holder = match != null ? match : buckets.bucketForLoading(slot, null);
            // Files of other bounds can have a bucket in common.
            synchronized (holder) {
                if (load(holder, slot, key, value, version, expiresAtMillis)) {
                    keys++;
                }
            }
        }

        /** False if the entry was there. Each bucket is for one thread at a time. */
        private boolean load(
                BucketHolder holder, int slot, byte[] key, byte[] value, long version, long expiresAtMillis) {
            long old = holder.bucket().put(key, value, version, expiresAtMillis);
            holder.changed(lastChange, old == Bucket.ABSENT ? 1 : 0);
            if (old > 0 || expiresAtMillis > 0) {
                holder.replaced(old, expiresAtMillis);
            }
            if (old == Bucket.ABSENT) {
                buckets.keys.load(slot);
                buckets.sorted.changed(slot, key, 1);
            }
            return old == Bucket.ABSENT;
        }

        /** Checks at the end that all keys were there, and no others. */
        public void end(CheckpointInput in) throws IOException {
            if (misplaced > 0) {
                throw in.damaged("the file contains " + misplaced + " keys outside the slots " + file.slots());
            }
            if (keys != file.keys()) {
                throw in.damaged("the file contains " + keys + " keys, but the manifest lists " + file.keys());
            }
        }
    }
}
