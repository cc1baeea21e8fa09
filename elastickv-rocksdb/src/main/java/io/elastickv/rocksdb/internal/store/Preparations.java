package io.elastickv.rocksdb.internal.store;

import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.storage.CachedReads;
import io.elastickv.embedded.internal.storage.DiskAccess;
import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import io.elastickv.embedded.internal.storage.engine.StorageException;
import io.elastickv.rocksdb.internal.db.Changes;
import io.elastickv.rocksdb.internal.db.Database;
import io.elastickv.rocksdb.internal.db.Flushes;
import io.elastickv.rocksdb.internal.db.SlotDigest;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Does the slow parts of a store's next commands in advance. */
final class Preparations implements DiskAccess {
    private static final int MAX_DIGEST_KEYS = 1_000;

    /** A copy of the database for the new store of a split, and the writes that the copy may lack. */
    private record Copy(Database database, List<Changes> missed) {}

    private final Contents contents;
    private final EntryWriter writer;
    private final DiskUpkeep upkeep;
    private final AtomicReference<@Nullable Copy> copy = new AtomicReference<>();
    private volatile boolean talliedRecently;

    /** Whether a command has begun since the copy was made. */
    private volatile boolean copyOffered;

    Preparations(Contents contents, EntryWriter writer, DiskUpkeep upkeep) {
        this.contents = contents;
        this.writer = writer;
        this.upkeep = upkeep;
    }

    @Override
    public Executor readers() {
        return contents.node.readers();
    }

    @Override
    public Executor scanners() {
        return contents.node.scanners();
    }

    @Override
    public boolean isCongested() {
        Database database = contents.databaseIfOpen();
        return database != null && database.flushes().isCongested();
    }

    @Override
    public CompletableFuture<?> whenWritable() {
        Database database = contents.databaseIfOpen();
        return database != null
                ? database.flushes().whenWritable()
                : CompletableFuture.runAsync(contents::database, readers());
    }

    @Override
    public void prepareRemoval(int slot, KeyInterval interval) {
        contents.read(slot, view -> {
            RangeTally tally = view.tally(interval);
            talliedRecently = true;
            view.prepareRemoval(tally);
            return tally;
        });
    }

    @Override
    public void prepareWrite(int slot, byte[] key) {
        if (!contents.locked(() -> contents.slot(slot).hasDigest()) && !buildDigest(slot)) {
            contents.<@Nullable EntryInfo>readRow(slot, view -> view.describe(key));
        }
    }

    /** Reads the digest of a slot if that is likely to pay off, and returns whether the slot now has a digest. */
    private boolean buildDigest(int number) {
        if (CachedReads.areRequired() || !contents.locked(() -> countMiss(contents.slot(number)))) {
            return false;
        }
        SlotDigest digest = contents.node.digests.create();
        if (digest == null) {
            return false;
        }
        boolean installed = false;
        try {
            installed = contents.read(number, view -> {
                byte[][] lastKey = {Rows.NOTHING};
                view.walk(Rows.INFO, KeyInterval.ALL, false, (row, cursor) -> {
                    byte[] key = Rows.INFO.keyOf(row);
                    digest.append(lastKey[0], key, Rows.decodeInfo(cursor.value()));
                    lastKey[0] = key;
                    return !digest.isDropped();
                });
                return contents.locked(() -> view.isCurrent() && install(contents.slot(number), digest));
            });
        } finally {
            if (!installed) {
                digest.drop();
            }
        }
        return installed;
    }

    /** A scan costs several reads, and is in vain if the slot changes meanwhile, so the attempts become rarer. */
    private static boolean countMiss(SlotState slot) {
        int misses = ++slot.digestMisses;
        return slot.counts.keys <= MAX_DIGEST_KEYS && misses > 1 && Integer.bitCount(misses) == 1;
    }

    private static boolean install(SlotState slot, SlotDigest digest) {
        slot.dropDigest();
        slot.digest = digest;
        if (digest.isDropped()) {
            return false;
        }
        slot.digestMisses = 0;
        return true;
    }

    @Override
    public void prepareExpiry(int slot, byte[] key) {
        contents.readRow(slot, view -> {
            EntryInfo entry = view.describe(key);
            return entry != null && writer.expiryRewritesValue(key, entry) && view.get(key) != null;
        });
    }

    /** Forgets the prepared removals that no command has used. Must be called every few seconds. */
    void forgetUnusedRemovals() {
        contents.update(() -> {
            if (!talliedRecently) {
                contents.slots().forEach(slot -> slot.tallies = List.of());
            }
            talliedRecently = false;
        });
    }

    @Override
    public void prepareSplit() {
        discardCopy();
        Flushes flushes = contents.database().flushes();
        List<Changes> missed = new ArrayList<>();
        contents.update(() -> writer.recordIn(missed));
        try {
            flushes.flush(); // Waits for the image of a checkpoint, which must not include later writes.
            Database opened = contents.node.open(flushes.image().join().directory(), contents.span());
            copyOffered = false;
            copy.set(new Copy(opened, missed));
            contents.check(contents.first);
        } catch (RuntimeException e) {
            discardCopy();
            throw e.getCause() instanceof StorageException cause ? cause : e;
        }
    }

    /** Makes the copy for a split. Blocks unless the split has been prepared. */
    void ensureCopy() {
        if (copy.get() == null) {
            prepareSplit();
        }
    }

    /** Returns the copy, with the same rows as the store's database. The caller must hold the store's lock. */
    Database takeCopy() {
        Copy taken = Objects.requireNonNull(copy.getAndSet(null));
        writer.recordIn(null);
        taken.missed.forEach(taken.database::write);
        return taken.database;
    }

    /** Discards the copy if the command for which it was made has not split the store. */
    void beginCommand() {
        if (copy.get() != null) {
            if (copyOffered) {
                discardCopy();
            }
            copyOffered = true;
        }
    }

    void discardCopy() {
        contents.update(() -> writer.recordIn(null));
        Copy unused = copy.getAndSet(null);
        if (unused != null) {
            unused.database.close();
        }
    }

    @Override
    public boolean hasOutdatedCheckpoints() {
        return upkeep.hasOutdatedCheckpoints();
    }

    @Override
    public void markInstalled() {
        contents.update(() -> contents.setCounted(true));
    }
}
