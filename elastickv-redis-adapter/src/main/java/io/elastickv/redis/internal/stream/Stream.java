package io.elastickv.redis.internal.stream;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.collection.CountedTree;
import io.elastickv.embedded.internal.collection.Keyspace;
import io.elastickv.embedded.internal.collection.StoredCollection;
import io.elastickv.embedded.internal.collection.ValueType;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A stream, stored as a collection with three trees: the entries by ID, the {@link Blocks}, and the state of all
 * consumer groups (see {@link Group}). An instance keeps a decoded copy of the collection's metadata, so a command must
 * not change one stream through two instances.
 */
final class Stream {

    /** The value of a count of entries that cannot be determined because entries were deleted. */
    static final long UNKNOWN = -1;

    private static final int ENTRIES = 0;
    private static final int BLOCKS = 1;
    private static final int GROUPS = 2;
    private static final int METADATA_BYTES = 2 * StreamId.BYTES + 2 * Long.BYTES + Blocks.METADATA_BYTES;

    private final StoredCollection stored;
    private final CountedTree entries;
    private final Blocks blocks;
    private StreamId lastId;
    private StreamId maxDeletedId;
    private long entriesAdded;
    private long lastNumber;

    private Stream(StoredCollection stored) {
        this.stored = stored;
        entries = stored.tree(ENTRIES);
        byte[] bytes = stored.metadata();
        ByteBuffer metadata = ByteBuffer.wrap(bytes.length == 0 ? new byte[METADATA_BYTES] : bytes);
        lastId = StreamId.read(metadata);
        maxDeletedId = StreamId.read(metadata);
        entriesAdded = metadata.getLong();
        lastNumber = metadata.getLong();
        blocks = new Blocks(stored.tree(BLOCKS), metadata);
    }

    static @Nullable Stream find(Keyspace keyspace, Bytes key) {
        StoredCollection stored = keyspace.find(key, ValueType.STREAM);
        return stored == null ? null : new Stream(stored);
    }

    static Stream findOrCreate(Keyspace keyspace, Bytes key) {
        return new Stream(keyspace.findOrCreate(key, ValueType.STREAM));
    }

    private void saveMetadata() {
        ByteBuffer metadata = ByteBuffer.allocate(METADATA_BYTES);
        lastId.writeTo(metadata);
        maxDeletedId.writeTo(metadata).putLong(entriesAdded).putLong(lastNumber);
        blocks.writeTo(metadata);
        stored.metadata(metadata.array());
    }

    long size() {
        return entries.size();
    }

    /** Returns the ID that a new entry must exceed. The entry with this ID may have been deleted. */
    StreamId lastId() {
        return lastId;
    }

    /** Returns the ID of the first entry, or {@link StreamId#MIN} if the stream is empty. */
    StreamId firstId() {
        return size() == 0 ? StreamId.MIN : idAt(0);
    }

    /** Returns the greatest ID that {@code XDEL} has deleted, or {@link StreamId#MIN} if there is none. */
    StreamId maxDeletedId() {
        return maxDeletedId;
    }

    /** Returns the number of entries that were ever added. */
    long entriesAdded() {
        return entriesAdded;
    }

    long blockCount() {
        return blocks.count();
    }

    void setHistory(StreamId newLastId, long newEntriesAdded, StreamId newMaxDeletedId) {
        lastId = newLastId;
        entriesAdded = newEntriesAdded;
        maxDeletedId = newMaxDeletedId;
        saveMetadata();
    }

    /** Appends an entry, whose ID must be greater than {@link #lastId}. */
    void add(StreamId id, List<byte[]> namesAndValues) {
        entries.put(id.encode(), StreamEntry.encode(namesAndValues));
        blocks.add(id, namesAndValues, stored.thresholds());
        lastId = id;
        entriesAdded++;
        saveMetadata();
    }

    @Nullable
    StreamEntry get(StreamId id) {
        byte[] body = entries.get(id.encode());
        return body == null ? null : new StreamEntry(id, body);
    }

    boolean delete(StreamId id) {
        if (entries.remove(id.encode()) == null) {
            return false;
        }
        blocks.dropIfEmpty(id, this);
        if (maxDeletedId.isBefore(id)) {
            maxDeletedId = id;
        }
        saveMetadata();
        return true;
    }

    Span<StreamEntry> all() {
        return span(0, size());
    }

    /** Returns the entries from {@code first} to {@code last}, both inclusive. */
    Span<StreamEntry> range(StreamId first, StreamId last) {
        return span(countBefore(first), countUpTo(last));
    }

    Span<StreamEntry> after(StreamId id) {
        return span(countUpTo(id), size());
    }

    private Span<StreamEntry> span(long from, long to) {
        return new Span<>(entries, from, to, entry -> new StreamEntry(StreamId.atEndOf(entry.key()), entry.value()));
    }

    long countBefore(StreamId id) {
        return id.equals(StreamId.MIN) ? 0 : entries.rank(id.encode());
    }

    private long countUpTo(StreamId id) {
        return id.isBefore(lastId) ? countBefore(id.next()) : size();
    }

    private StreamId idAt(long index) {
        return StreamId.atEndOf(entries.at(index).key());
    }

    /**
     * Removes the oldest entries and returns how many were removed.
     *
     * @param count the number of entries to remove, at most {@link #size}
     * @param wholeBlocks whether to round {@code count} down to the end of a block
     * @param minId if not null, a block that reaches this ID is kept, even if its last entries were deleted
     */
    long trim(long count, boolean wholeBlocks, @Nullable StreamId minId) {
        if (count == 0) {
            return 0;
        }
        StreamId cutoff = count < size() ? idAt(count) : null;
        if (minId != null && (cutoff == null || minId.isBefore(cutoff))) {
            cutoff = minId;
        }
        StreamId endOfBlocks = blocks.dropBefore(cutoff);
        long removed = wholeBlocks ? countUpTo(endOfBlocks) : count;
        if (removed > 0) {
            entries.removeRange(0, removed);
        }
        if (!endOfBlocks.equals(StreamId.MIN)) {
            saveMetadata();
        }
        return removed;
    }

    /** Returns whether {@code XDEL} has left a gap in the stream at or after {@code id}. */
    boolean hasGapFrom(StreamId id) {
        return !maxDeletedId.isBefore(id) && hasGap();
    }

    private boolean hasGap() {
        return size() > 0 && !maxDeletedId.equals(StreamId.MIN) && !maxDeletedId.isBefore(firstId());
    }

    /**
     * Returns how many entries had been added to the stream up to and including the ID {@code id}, counting entries
     * that were removed later. As in Redis, the result is {@link #UNKNOWN} except in these cases:
     *
     * <ul>
     *   <li>{@code id} is the last ID that was added.
     *   <li>{@code id} is at most the ID of the oldest remaining entry, and {@code XDEL} has left no gap in the stream.
     *   <li>The stream is empty, and either {@code id} precedes the last ID that was added or the stream has never had
     *       an entry.
     * </ul>
     */
    long addedUpTo(StreamId id) {
        if (entriesAdded == 0 || id.equals(lastId) || (size() == 0 && id.isBefore(lastId))) {
            return entriesAdded;
        }
        StreamId first = firstId();
        if (lastId.isBefore(id) || first.isBefore(id) || hasGap()) {
            return UNKNOWN;
        }
        return entriesAdded - size() + (id.equals(first) ? 1 : 0);
    }

    CountedTree groupTree() {
        return stored.tree(GROUPS);
    }

    /** Returns a positive number that no other group or consumer of this stream has had. */
    long newNumber() {
        lastNumber++;
        saveMetadata();
        return lastNumber;
    }
}
