package io.elastickv.embedded.internal.backup;

import io.elastickv.api.Batch;
import io.elastickv.api.Bytes;
import io.elastickv.api.Condition;
import io.elastickv.api.KeySlot;
import io.elastickv.api.PutOptions;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.backup.file.BackupContents;
import io.elastickv.embedded.internal.backup.file.EntryCount;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.collection.Head;
import io.elastickv.embedded.internal.collection.Owner;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Imports the collections that have pages (ADR 0057). Each collection gets a new id, so that its pages never mix with
 * the pages of an existing collection. Not thread-safe.
 *
 * <p>A collection is written in three steps, and each step is completed for all collections before the next begins:
 *
 * <ol>
 *   <li>A provisional owner record, whose value is the key of the import's marker.
 *   <li>The pages, on condition that the provisional owner record exists.
 *   <li>The head and the final owner record together, on the same condition. The collection now becomes visible.
 * </ol>
 *
 * <p>The import's <em>marker</em> is a hidden entry that shows that the import is still running. The marker has an
 * expiry time, which the import keeps extending, so the marker disappears even if the importing node dies. Once the
 * marker is gone, the background task that frees unused pages removes the pages and the provisional owner records of
 * the collections that the import did not finish.
 */
final class CollectionImport implements AutoCloseable {
    private static final Duration MARKER_LIFETIME = Duration.ofMinutes(5);
    private static final long RENEWAL_NANOS = MARKER_LIFETIME.toNanos() / 10;
    private static final int BATCH_BYTES = 256 << 10;

    /** Pages are buffered up to this size, so that many pages of one collection can be sent in one batch. */
    private static final int GATHER_BYTES = 4 << 20;

    private final Store store;
    private final RepeatedWrites writes;
    private final long salt;
    private final Bytes marker;

    /** The owner records that list detached pages, by key. Every other owner record can be derived from its head. */
    private final Map<Bytes, Bytes> ownersWithDetachedPages = new HashMap<>();

    /** The buffered pages with their new keys, by the new key of their owner record. */
    private final Map<Bytes, List<Map.Entry<Bytes, Bytes>>> pages = new LinkedHashMap<>();

    private long gatheredBytes;
    private boolean started;
    private volatile boolean closed;
    private volatile Runnable cancelRenewal = () -> {};

    CollectionImport(Store store, RepeatedWrites writes) {
        this.store = store;
        this.writes = writes;
        this.salt = store.scheduler().randomId() | 1;
        this.marker = HiddenKeys.of(
                HiddenKeys.IMPORT,
                0,
                ByteBuffer.allocate(Long.BYTES).putLong(salt).array());
    }

    /** Multiplying by an odd number maps different ids to different ids, and maps only 0 to 0. */
    private long newId(long id) {
        return id * salt;
    }

    private Bytes newOwnerKey(Bytes key, long id) {
        return Owner.key(KeySlot.of(key), newId(id));
    }

    /**
     * Returns whether this class is responsible for restoring an entry of the backup, and if so, prepares to restore
     * the entry. This class restores all entries of the collections that have pages: their heads, their pages and their
     * owner records. The caller must pass every entry of the backup to this method before calling {@link #finish}.
     *
     * @return false if the caller must write the entry itself
     */
    boolean accept(Bytes key, Bytes value) {
        byte space = HiddenKeys.spaceOf(key);
        if (space == HiddenKeys.OWNER) {
            if (!HiddenKeys.isHidden(value) && Owner.hasDetachedPages(value)) {
                ownersWithDetachedPages.put(key, value);
            }
        } else if (isHeadWithPages(key, value)) {
            start();
            Bytes owner = newOwnerKey(key, Head.idOf(key, value));
            PutOptions ifAbsent = PutOptions.defaults().when(Condition.absent());
            writes.addUncounted(owner.length(), target -> target.put(owner, marker, ifAbsent));
            return true;
        }
        return space == HiddenKeys.OWNER || space == HiddenKeys.PAGE;
    }

    private static boolean isHeadWithPages(Bytes key, Bytes value) {
        return Head.hasPages(key, value) && HiddenKeys.spaceOf(key) != HiddenKeys.PAGE;
    }

    private void start() {
        if (!started) {
            started = true;
            PutOptions expiring = PutOptions.defaults().expireAfter(MARKER_LIFETIME);
            writes.addUncounted(0, target -> target.put(marker, Bytes.empty(), expiring));
            writes.awaitAll();
            renewLater();
        }
    }

    private void renewLater() {
        cancelRenewal = store.after(RENEWAL_NANOS, () -> {
            if (!closed && !store.hasEnded()) {
                Futures.ignore(store.async().expire(marker, MARKER_LIFETIME), "renewing the marker of an import");
                renewLater();
            }
        });
    }

    /** Writes the pages and then the heads. Reads the backup twice more if the backup has a collection with pages. */
    void finish(BackupContents contents) {
        if (!started) {
            return;
        }
        writes.awaitAll();
        contents.forEach((key, value, expiresAtMillis) -> gatherPage(UnsafeBytes.wrap(key), UnsafeBytes.wrap(value)));
        writePages();
        writes.awaitAll();
        contents.forEach((key, value, expiresAtMillis) ->
                writeHead(UnsafeBytes.wrap(key), UnsafeBytes.wrap(value), expiresAtMillis));
        writes.awaitAll();
        // The marker is never created twice. If the marker still exists, the sweeper has therefore removed nothing.
        writes.addUncounted(
                0,
                target -> target.metadata(marker)
                        .thenApply(found -> found.orElseThrow(() ->
                                ApiMapping.invalid("Some collections may be missing, because the store was cleared"
                                        + " or was unreachable for " + MARKER_LIFETIME.toMinutes()
                                        + " minutes during the import."))));
    }

    private void gatherPage(Bytes key, Bytes value) {
        if (HiddenKeys.spaceOf(key) != HiddenKeys.PAGE) {
            return;
        }
        long id = Owner.idOf(key);
        byte[] name = HiddenKeys.nameOf(key);
        ByteBuffer.wrap(name).putLong(newId(id));
        pages.computeIfAbsent(newOwnerKey(key, id), owner -> new ArrayList<>())
                .add(Map.entry(HiddenKeys.of(HiddenKeys.PAGE, KeySlot.of(key), name), value));
        gatheredBytes += key.length() + value.length();
        if (gatheredBytes >= GATHER_BYTES) {
            writePages();
        }
    }

    /**
     * The pages of a collection that was deleted before the backup have no owner record, so their batches do nothing.
     */
    private void writePages() {
        pages.forEach((owner, ofCollection) -> {
            Batch.Builder batch = whileProvisional(owner);
            int bytes = 0;
            for (Map.Entry<Bytes, Bytes> page : ofCollection) {
                int size = page.getKey().length() + page.getValue().length();
                if (bytes > 0 && bytes + size > BATCH_BYTES) {
                    writePages(batch.build(), bytes);
                    batch = whileProvisional(owner);
                    bytes = 0;
                }
                batch.put(page.getKey(), page.getValue());
                bytes += size;
            }
            writePages(batch.build(), bytes);
        });
        pages.clear();
        gatheredBytes = 0;
    }

    private void writePages(Batch batch, int bytes) {
        writes.addUncounted(bytes, target -> target.execute(batch));
    }

    private Batch.Builder whileProvisional(Bytes owner) {
        return Batch.builder().require(owner, Condition.valueIs(marker));
    }

    /** The condition also keeps a repeated write from replacing a head that the application has changed since. */
    private void writeHead(Bytes key, Bytes head, long expiresAtMillis) {
        if (!isHeadWithPages(key, head)) {
            return;
        }
        long id = Head.idOf(key, head);
        Bytes owner = newOwnerKey(key, id);
        Batch batch = whileProvisional(owner)
                .put(key, Head.withId(key, head, newId(id)), Importer.optionsFor(expiresAtMillis))
                .put(owner, ownersWithDetachedPages.getOrDefault(Owner.key(KeySlot.of(key), id), Owner.of(key)))
                .build();
        int counted = EntryCount.isOfApplication(UnsafeBytes.array(key)) ? 1 : 0;
        writes.add(
                counted,
                key.length() + head.length(),
                target -> target.execute(batch)
                        .thenApply(result -> result.applied()
                                ? counted * Importer.expired(result.results().get(0))
                                : 0));
    }

    /** Deletes the marker in the background, so that the sweeper can remove incomplete collections at once. */
    @Override
    public void close() {
        closed = true;
        cancelRenewal.run();
        if (started) {
            Futures.ignore(store.async().delete(marker), "deleting the marker of an import");
        }
    }
}
