package io.elastickv.rocksdb.internal.store;

import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.storage.CaptureBound;
import io.elastickv.embedded.internal.storage.DiskAccess;
import io.elastickv.embedded.internal.storage.ScanResult;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.SlotReader;
import io.elastickv.embedded.internal.storage.StoreCapture;
import io.elastickv.embedded.internal.storage.StoreLoader;
import io.elastickv.embedded.internal.storage.Timed;
import io.elastickv.embedded.internal.storage.engine.ByteKey;
import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import io.elastickv.embedded.internal.storage.engine.StorageException;
import io.elastickv.rocksdb.internal.db.Database;
import io.elastickv.rocksdb.internal.db.Databases;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A store that keeps a replica's entries in its own RocksDB database (ADR 0083).
 *
 * <p>Like the memory of the other stores, the database is only a working copy. A checkpoint links to the database's
 * files, and a restart opens a copy of the checkpoint and replays the log. A split also links the files, and each side
 * then deletes the slots of the other.
 */
public final class RocksStore implements ShardStore {
    private static final Logger LOG = LoggerFactory.getLogger(RocksStore.class);

    final Contents contents;
    final DiskUpkeep upkeep;
    private final EntryWriter writer;
    private final Preparations preparations;
    private final ExpiredKeys expired;
    private final List<RocksCapture> exports = new CopyOnWriteArrayList<>();
    private volatile @Nullable RocksCapture capture;
    private long commandIndex;

    /** Creates an empty store for the slots from {@code first} to {@code last}, both inclusive. Does not block. */
    public RocksStore(Databases node, int first, int last) {
        contents = new Contents(node, first, last);
        writer = new EntryWriter(contents);
        upkeep = new DiskUpkeep(contents, writer, this::hasSnapshot);
        preparations = new Preparations(contents, writer, upkeep);
        expired = new ExpiredKeys(contents);
    }

    @Override
    public DiskAccess disk() {
        return preparations;
    }

    @Override
    public void beginCommand(long index) {
        commandIndex = index;
        preparations.beginCommand();
    }

    @Override
    public void advanceTime(long millis) {
        contents.logTimeMillis = millis;
    }

    @Override
    public void beginWrite(int slot) {
        if (contents.lock.isHeldByCurrentThread()) {
            throw new IllegalStateException("cannot write slot " + slot + " inside another batch");
        }
        contents.lock.lock();
    }

    @Override
    public void endWrite(int slot) {
        contents.lock.unlock();
    }

    @Override
    public void put(int slot, byte[] key, byte[] value, long version, long expiresAtMillis) {
        writer.set(inBatch(slot), key, new StoredValue(value, version, expiresAtMillis));
    }

    @Override
    public void setExpiry(int slot, byte[] key, long expiresAtMillis) {
        writer.setExpiry(inBatch(slot), key, expiresAtMillis);
    }

    @Override
    public long remove(int slot, byte[] key) {
        EntryInfo old = writer.set(inBatch(slot), key, null);
        return old == null ? ABSENT : old.expiresAtMillis();
    }

    @Override
    public void removeRange(int slot, KeyInterval interval) {
        writer.removeRange(inBatch(slot), interval);
    }

    private SlotState inBatch(int slot) {
        if (!contents.lock.isHeldByCurrentThread()) {
            throw new IllegalStateException("no batch of slot " + slot + " is open");
        }
        return contents.slot(slot);
    }

    @Override
    public void clear() {
        contents.update(writer::clear);
    }

    @Override
    public void fail(Throwable cause) {
        contents.end(new StorageException("the replica failed while applying a command", cause));
        if (contents.lock.isHeldByCurrentThread()) {
            contents.lock.unlock();
        }
    }

    @Override
    public ShardStore split(int slot) {
        if (slot <= contents.first || slot > contents.last()) {
            throw new IllegalArgumentException("cannot split " + contents.span() + " before slot " + slot);
        }
        RocksStore right = newEmpty(slot, contents.last());
        preparations.ensureCopy();
        // A background write between taking the copy and moving the slots would be missing from the copy.
        contents.update(() -> {
            right.contents.adopt(preparations.takeCopy());
            right.contents.hasForeignRows = true;
            right.writer.deleteRows(contents.first, slot - 1);
            removeSlots(slot, right.contents);
        });
        return right;
    }

    @Override
    public ShardStore discardFrom(int slot) {
        removeSlots(slot, null);
        return newEmpty(slot, slot);
    }

    private void removeSlots(int from, @Nullable Contents target) {
        contents.update(() -> {
            int last = contents.last();
            contents.order.split(from, target == null ? null : target.order);
            contents.moveFrom(from, target);
            writer.deleteRows(from, last);
            contents.hasForeignRows = true;
        });
    }

    @Override
    public ShardStore widen(int newLast) {
        synchronized (upkeep.slotRange) {
            contents.update(() -> {
                // Deleting the files of former slots may have uncovered old rows.
                writer.deleteRows(contents.last() + 1, newLast);
                contents.extendTo(newLast);
            });
        }
        return this;
    }

    @Override
    public RocksStore newEmpty(int first, int last) {
        RocksStore empty = new RocksStore(contents.node, first, last);
        empty.advanceTime(logTimeMillis());
        empty.commandIndex = commandIndex;
        return empty;
    }

    @Override
    public StoreLoader newLoader(int first, int last) {
        return new RocksLoader(new RocksStore(contents.node, first, last));
    }

    @Override
    public StoreCapture beginCapture(CaptureBound bound) {
        return begin(() -> RocksCapture.ofEntries(contents, commandIndex));
    }

    @Override
    public StoreCapture beginCheckpoint(CaptureBound bound) {
        return begin(() -> {
            upkeep.checkpointBegun();
            return RocksCapture.ofFiles(contents, commandIndex, upkeep::linked);
        });
    }

    @Override
    public StoreCapture beginExport(CaptureBound bound) {
        return contents.locked(() -> {
            checkKept(contents.first);
            RocksCapture opened = RocksCapture.ofEntries(contents, commandIndex);
            exports.removeIf(StoreCapture::isOver);
            exports.add(opened);
            return opened;
        });
    }

    private boolean hasSnapshot() {
        return isCapturing() || exports.stream().anyMatch(export -> !export.isOver());
    }

    private StoreCapture begin(Supplier<RocksCapture> open) {
        if (isCapturing()) {
            throw new IllegalStateException("another capture is still in progress");
        }
        return contents.locked(() -> {
            checkKept(contents.first);
            RocksCapture opened = open.get();
            capture = opened;
            return opened;
        });
    }

    @Override
    public boolean isCapturing() {
        RocksCapture present = capture;
        return present != null && !present.isOver();
    }

    @Override
    public void endCapture(String why) {
        RocksCapture present = capture;
        if (present != null) {
            present.fail(why);
        }
    }

    @Override
    public <T extends @Nullable Object> T read(int slot, Function<SlotReader, T> read) {
        return contents.read(slot, read);
    }

    @Override
    public @Nullable StoredValue get(int slot, byte[] key) {
        return getTimed(slot, key).value();
    }

    @Override
    public Timed<StoredValue> getTimed(int slot, byte[] key) {
        return contents.readRow(slot, view -> new Timed<StoredValue>(view.get(key), view.logTimeMillis()));
    }

    @Override
    public @Nullable EntryInfo describe(int slot, byte[] key) {
        return contents.<@Nullable EntryInfo>readRow(slot, view -> view.describe(key));
    }

    @Override
    public long logTimeMillis() {
        return contents.logTimeMillis;
    }

    @Override
    public int nextSlot(int slot, byte[] prefix) {
        ByteKey group = KeyGroups.of(prefix);
        if (group != null) {
            return contents.locked(() -> contents.groups.nextSlot(group, slot));
        }
        return contents.find(
                slot, SlotState.isResident(prefix) ? state -> state.resident != null : state -> state.counts.keys > 0);
    }

    @Override
    public List<byte[]> mapPrefixes(byte[] after, int limit) {
        return contents.locked(contents.groups::names).stream()
                .map(name -> name.bytes)
                .filter(prefix -> ReservedKeys.isOfMap(prefix) && Arrays.compareUnsigned(prefix, after) > 0)
                .sorted(KeyInterval.order(false))
                .limit(limit)
                .toList();
    }

    @Override
    public @Nullable List<byte[]> orderedKeys(KeyInterval interval, boolean reverse, int limit) {
        return contents.order.keys(interval, reverse, limit);
    }

    @Override
    public void checkKept(int last) {
        contents.check(last);
    }

    @Override
    public ScanResult scan(byte space, long fromOrder, long endOrder, int limit) {
        return new HashScan(this, space, limit).read(fromOrder, endOrder);
    }

    @Override
    public List<byte[]> collectExpired(long nowMillis, int limit) {
        return expired.collect(nowMillis, limit);
    }

    @Override
    public boolean mayHaveExpiries() {
        return contents.locked(() -> contents.totals.expiringKeys > 0);
    }

    @Override
    public long size() {
        return contents.locked(() -> contents.totals.keys);
    }

    @Override
    public long countKeys(int first, int last) {
        return contents.sum(first, last, slot -> slot.counts.keys - slot.counts.systemKeys);
    }

    @Override
    public long countMap(byte[] mapPrefix, int first, int last, long nowMillis) {
        ByteKey group = new ByteKey(mapPrefix);
        KeyInterval keys = KeyInterval.withPrefix(mapPrefix);
        List<Integer> withExpired = new ArrayList<>();
        long count = contents.locked(() -> {
            contents.check(last);
            return contents.groups.sum(group, first, last, slot -> {
                boolean expiring = contents.slot(slot).mayHaveExpired(nowMillis);
                if (expiring) {
                    withExpired.add(slot);
                }
                return !expiring;
            });
        });
        for (int slot : withExpired) {
            count += read(slot, view -> view.countLive(keys, nowMillis));
        }
        return count;
    }

    @Override
    public long dataBytes(int first, int last) {
        return contents.sum(first, last, slot -> slot.counts.bytes);
    }

    @Override
    public long dataBytes() {
        return contents.locked(() -> contents.totals.bytes);
    }

    @Override
    public void compact() {
        Database database = contents.databaseIfOpen();
        try {
            if (database != null) {
                preparations.forgetUnusedRemovals();
                contents.node.digests.dropCollected();
                upkeep.review(database);
                expired.advance();
            }
        } catch (StorageException e) {
            LOG.debug("the store has changed or ended; a failed store reports its failure to the replica", e);
        }
    }

    @Override
    public void close() {
        contents.end(new StorageException("the replica's storage is closed"));
        endCapture("the replica was closed");
        preparations.discardCopy();
        contents.update(contents::reset);
        Database database = contents.databaseIfOpen();
        if (database != null) {
            database.close();
        }
    }
}
