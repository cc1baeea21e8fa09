package io.elastickv.embedded.internal.collection;

import io.elastickv.api.Bytes;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.codec.ByteWriter;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NoSuchElementException;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A hash table from fields to values that uses linear hashing. An operation on a field normally reads one page and
 * writes one page, whatever the size of the table, because the page is computed from the field's hash.
 *
 * <p>Each bucket holds the fields whose hashes start with certain bits, and the bucket's number in binary is a 1
 * followed by those bits. For example, a table with three buckets has bucket 3 (binary 11) for the hashes that start
 * with 1, bucket 4 (100) for those that start with 00, and bucket 5 (101) for those that start with 01.
 *
 * <p>A table with n buckets always uses the bucket numbers n to 2n - 1. To grow, the table splits its lowest-numbered
 * bucket, bucket n, into the buckets 2n and 2n + 1. For example, a table with the buckets 3, 4 and 5 splits bucket 3,
 * and then has the buckets 4, 5, 6 and 7. To shrink, the table merges its two highest-numbered buckets again.
 *
 * <p>A table with only one bucket stores that bucket in the collection's {@link Head} instead of in a page.
 *
 * <p>A large entry is stored in a page of its own. The bucket then holds a link whose key is the field's hash.
 *
 * <p>A new table is <em>ordered</em>: it stays in the head and keeps its fields in the order of insertion. The table
 * stops being ordered when the caller calls {@link #dropOrder}, or at the latest when its entries exceed 128 KiB.
 */
public final class FieldTable {
    private static final int SPLIT_AVERAGE_BYTES = 640;
    private static final int MERGE_AVERAGE_BYTES = 256;
    private static final int LARGE_ENTRY_BYTES = 512;
    private static final int MAX_RANDOM_ATTEMPTS = 10_000;
    private static final long MAX_BUCKETS = 1L << 40;

    private final Pages pages;
    private boolean ordered = true;
    private long size;
    private long buckets = 1;

    /** The total size of the entries and links in all buckets. */
    private long bytes;

    /** The seed of the hash function, or 0 as long as no hash has been stored or used to choose a bucket. */
    private long seed;

    private byte[] inline = Node.EMPTY;

    FieldTable(Pages pages) {
        this.pages = pages;
    }

    FieldTable(Pages pages, Input in) {
        this.pages = pages;
        ordered = in.number() == 1;
        size = in.number();
        buckets = in.number();
        bytes = in.number();
        seed = in.number();
        inline = in.array();
        boolean valid = buckets == 1
                ? bytes == inline.length - Node.FIRST && size <= bytes && (size == 0) == (bytes == 0) && inline[0] == 0
                : buckets > 1 && buckets <= Math.min(size, MAX_BUCKETS) && !ordered;
        if (!valid) {
            throw Input.damaged("the sizes of a hash table contradict each other");
        }
    }

    /** Returns the number of fields of an encoded table. */
    static long sizeOf(Input in) {
        in.number();
        return in.number();
    }

    void writeTo(ByteWriter out) {
        out.putBoolean(ordered).putVarint(size).putVarint(buckets).putVarint(bytes);
        out.putVarint(seed).putBytes(inline);
    }

    int inlineBytes() {
        return inline.length;
    }

    /** Empties the table after the collection has abandoned its pages. */
    void reset() {
        ordered = true;
        size = 0;
        buckets = 1;
        bytes = 0;
        inline = Node.EMPTY;
    }

    public long size() {
        return size;
    }

    /** Returns whether the table keeps its fields in the order of insertion. */
    public boolean isOrdered() {
        return ordered;
    }

    /** Gives up the order of insertion for good, which allows the table to move into pages. */
    public void dropOrder() {
        if (ordered) {
            ordered = false;
            pages.markChanged();
            resize();
        }
    }

    /** Returns the value of a field, or null if the table does not contain the field. */
    public byte @Nullable [] get(byte[] field) {
        long hash = hash(field);
        Node node = new Node(read(bucketOf(hash)));
        return seek(node, field, hash) ? resolve(node).value() : null;
    }

    /** Sets the value of a field. Returns the previous value, or null if the field is new. */
    public byte @Nullable [] put(byte[] field, byte[] value) {
        return change(field, value, true);
    }

    /** Adds a field unless the table contains it already. Returns the existing value, or null if the field is new. */
    public byte @Nullable [] putIfAbsent(byte[] field, byte[] value) {
        return change(field, value, false);
    }

    /** Removes a field. Returns its value, or null if the table did not contain the field. */
    public byte @Nullable [] remove(byte[] field) {
        return change(field, null, true);
    }

    private byte @Nullable [] change(byte[] field, byte @Nullable [] value, boolean overwrite) {
        long hash = hash(field);
        long bucket = bucketOf(hash);
        Node node = new Node(read(bucket));
        boolean found = seek(node, field, hash);
        byte[] previous = found ? resolve(node).value() : null;
        if (found ? !overwrite : value == null) {
            return previous;
        }
        pages.markChanged();
        if (found && node.page != 0) {
            pages.delete(node.page);
        }
        byte[] entry = value == null ? Node.NO_BYTES : Node.encode(field, value);
        byte[] changed = node.replace(buckets > 1 ? linkIfLarge(entry, field) : entry);
        write(bucket, changed);
        bytes += changed.length - node.bytes.length;
        size += (value == null ? 0 : 1) - (found ? 1 : 0);
        ordered &= bytes <= Thresholds.MAX_SMALL_BYTES;
        resize();
        return previous;
    }

    /** Reads the buckets of several fields with one request, so that later operations on the fields need none. */
    public void prefetch(List<byte[]> fields) {
        if (buckets > 1 && fields.size() > 1) {
            pages.prefetch(
                    fields.stream().map(field -> pageOf(bucketOf(hash(field)))).toList());
        }
    }

    /** Returns all entries. The table must not be changed during the iteration. */
    public Iterator<Entry> iterator() {
        return new Iterator<>() {
            private final Deque<Entry> ready = new ArrayDeque<>();
            private long cursor;
            private int count = 32;
            private boolean ended;

            @Override
            public boolean hasNext() {
                while (ready.isEmpty() && !ended) {
                    cursor = scan(cursor, count, ready::add);
                    count = Math.min(2 * count, 4096);
                    ended = cursor == 0;
                }
                return !ready.isEmpty();
            }

            @Override
            public Entry next() {
                if (!hasNext()) {
                    throw new NoSuchElementException();
                }
                return ready.remove();
            }
        };
    }

    /**
     * Visits about {@code count} entries, and reads at most that many pages of large entries. A scan starts with the
     * cursor 0. A complete scan visits every field exactly once that is in the table for the whole time, even if the
     * table changes between the calls. An ordered table is always visited completely.
     *
     * @return the cursor for the next call, or 0 if the scan is complete
     */
    public long scan(long cursor, int count, Consumer<Entry> visitor) {
        long next = ordered ? 0 : cursor;
        long visited = 0;
        while (next >>> Hashing.BITS == 0 && (visited == 0 || visited < count)) {
            long bucket = bucketOf(next);
            if (buckets > 1 && !pages.isCached(pageOf(bucket))) {
                prefetchBuckets(next, (count - visited) / (size / buckets));
            }
            byte[] contents = read(bucket);
            long end = prefetchLargeEntries(contents, next, firstHashAfter(bucket), Math.max(1, count - visited));
            // Large entries and merged buckets can leave the cursor in the middle of a bucket.
            boolean partial = next != firstHash(bucket) || end != firstHashAfter(bucket);
            for (Node node = new Node(contents); node.next(); ) {
                if (!partial || isBetween(hashOf(node), next, end)) {
                    visitor.accept(resolve(node).entry());
                    visited++;
                }
            }
            next = end;
        }
        return next >>> Hashing.BITS == 0 ? next : 0;
    }

    /**
     * Reads at most {@code limit} large entries of a range of hashes, and returns the end of the range that those
     * entries cover. A bucket can link to about a hundred large entries, which together may be too large for one call.
     */
    private long prefetchLargeEntries(byte[] contents, long from, long to, long limit) {
        NavigableMap<Long, Long> pagesByHash = new TreeMap<>();
        for (Node node = new Node(contents); node.next(); ) {
            if (node.page != 0 && isBetween(hashOf(node), from, to)) {
                pagesByHash.put(hashOf(node), node.page);
            }
        }
        long end = to;
        while (pagesByHash.size() > limit) {
            end = pagesByHash.pollLastEntry().getKey();
        }
        pages.prefetch(pagesByHash.values());
        return end;
    }

    private static boolean isBetween(long hash, long from, long to) {
        return hash >= from && hash < to;
    }

    /** Returns a random entry of a table that is not empty. All entries are about equally likely. */
    public Entry random(RandomGenerator random) {
        // Drawing a position that small buckets do not have keeps the entries of those buckets from being favored.
        long positions = buckets == 1 ? 1 : 2 * (size / buckets) + 2;
        for (int attempt = 0; attempt < MAX_RANDOM_ATTEMPTS; attempt++) {
            Node node = new Node(read(buckets + random.nextLong(buckets)));
            long position = random.nextLong(Math.max(positions, Node.total(node.bytes)));
            while (node.next()) {
                if (position-- == 0) {
                    return resolve(node).entry();
                }
            }
        }
        throw Input.damaged("a hash table has fewer entries than its head states");
    }

    /** Returns {@code count} distinct random entries, or all entries if the table has no more than that. */
    public List<Entry> sample(long count, RandomGenerator random) {
        if (Sampling.shouldReadAll(count, size)) {
            return Sampling.fromAll(iterator(), count, random);
        }
        Map<Bytes, Entry> sample = new LinkedHashMap<>();
        for (long repeats = 0; sample.size() < count; ) {
            Entry entry = random(random);
            if (sample.put(UnsafeBytes.wrap(entry.key()), entry) != null && ++repeats > sample.size() + 1000L) {
                throw Input.damaged("a hash table has fewer entries than its head states");
            }
        }
        return new ArrayList<>(sample.values());
    }

    /** Copies the buckets and the large entries to another collection. */
    void copyPages(Pages target) {
        for (long hash = 0; hash >>> Hashing.BITS == 0; hash = firstHashAfter(bucketOf(hash))) {
            long bucket = bucketOf(hash);
            if (buckets > 1) {
                if (!pages.isCached(pageOf(bucket))) {
                    prefetchBuckets(hash, Pages.MAX_PREFETCH);
                }
                target.put(pageOf(bucket), read(bucket));
            }
            pages.copyLinked(read(bucket), target);
        }
    }

    private long hash(byte[] field) {
        return seed == 0 ? 0 : Hashing.hash(seed, field);
    }

    private long hashOf(Node node) {
        byte[] key = node.key();
        if (node.page != 0 && key.length != Long.BYTES) {
            throw Input.damaged("a link in a hash table has no hash");
        }
        return node.page != 0 ? ByteBuffer.wrap(key).getLong() : hash(key);
    }

    /** Returns the number of leading bits that the hashes in a bucket share. */
    private static int depth(long bucket) {
        return Long.SIZE - 1 - Long.numberOfLeadingZeros(bucket);
    }

    private long bucketOf(long hash) {
        long bucket = (1L << Hashing.BITS | hash) >>> (Hashing.BITS - depth(buckets) - 1);
        return bucket < 2 * buckets ? bucket : bucket >>> 1;
    }

    private static long firstHash(long bucket) {
        return (bucket << (Hashing.BITS - depth(bucket))) - (1L << Hashing.BITS);
    }

    private static long firstHashAfter(long bucket) {
        return firstHash(bucket) + (1L << (Hashing.BITS - depth(bucket)));
    }

    /** Returns the odd page number of a bucket. The lower half of a split bucket keeps the page. */
    private static long pageOf(long bucket) {
        return bucket >>> Long.numberOfTrailingZeros(bucket);
    }

    private byte[] read(long bucket) {
        return bucket == 1 ? inline : pages.get(pageOf(bucket), 0);
    }

    private void write(long bucket, byte[] node) {
        if (bucket == 1) {
            inline = node;
        } else {
            pages.put(pageOf(bucket), node);
        }
    }

    private void prefetchBuckets(long firstHash, long count) {
        List<Long> numbers = new ArrayList<>();
        long hash = firstHash;
        while (hash >>> Hashing.BITS == 0 && numbers.size() < Math.min(count, Pages.MAX_PREFETCH)) {
            numbers.add(pageOf(bucketOf(hash)));
            hash = firstHashAfter(bucketOf(hash));
        }
        pages.prefetch(numbers);
    }

    /** Moves a cursor to the entry or link of a field. Returns false, at the bucket's end, if there is none. */
    private boolean seek(Node node, byte[] field, long hash) {
        while (node.next()) {
            if ((node.page == 0 || hashOf(node) == hash) && resolve(node).hasKey(field)) {
                return true;
            }
        }
        return false;
    }

    /** Returns a cursor on the entry that the current entry or link of a bucket stands for. */
    private Node resolve(Node node) {
        return node.page == 0 ? node : new Node(pages.get(node.page, 0)).moveTo(Node.FIRST);
    }

    private byte[] linkIfLarge(byte[] entry, byte[] field) {
        if (entry.length <= LARGE_ENTRY_BYTES) {
            return entry;
        }
        byte[] key = ByteBuffer.allocate(Long.BYTES).putLong(hash(field)).array();
        return Node.encodeLink(key, pages.add(Node.of(0, entry)), 1);
    }

    /** Splits or merges buckets until their average size is within the bounds. */
    private void resize() {
        if (buckets == 1) {
            if (ordered || bytes <= CountedTree.INLINE_BYTES) {
                return;
            }
            if (seed == 0) {
                seed = pages.randomLong() >>> 1 | 1;
            }
            moveLargeEntriesOutOfHead();
            if (bytes <= CountedTree.INLINE_BYTES) {
                return;
            }
        }
        while (bytes > buckets * SPLIT_AVERAGE_BYTES && buckets < size) {
            split();
        }
        while (buckets > 1 && (bytes < buckets * MERGE_AVERAGE_BYTES || buckets > size)) {
            merge();
        }
    }

    private void moveLargeEntriesOutOfHead() {
        ByteArrayOutputStream out = new ByteArrayOutputStream(CountedTree.INLINE_BYTES);
        out.writeBytes(Node.EMPTY);
        for (Node node = new Node(inline); node.next(); ) {
            if (node.page == 0) {
                out.writeBytes(linkIfLarge(Node.encode(node.key(), node.value()), node.key()));
            } else {
                out.write(inline, node.start, node.position - node.start);
            }
        }
        inline = out.toByteArray();
        bytes = (long) inline.length - Node.FIRST;
    }

    private void split() {
        long bucket = buckets;
        byte[] contents = read(bucket);
        ByteBuffer lower = ByteBuffer.allocate(contents.length).put(Node.EMPTY);
        ByteBuffer upper = ByteBuffer.allocate(contents.length).put(Node.EMPTY);
        long boundary = firstHash(2 * bucket + 1);
        for (Node node = new Node(contents); node.next(); ) {
            (hashOf(node) < boundary ? lower : upper).put(contents, node.start, node.position - node.start);
        }
        inline = Node.EMPTY;
        write(2 * bucket, Arrays.copyOf(lower.array(), lower.position()));
        write(2 * bucket + 1, Arrays.copyOf(upper.array(), upper.position()));
        buckets++;
    }

    private void merge() {
        long bucket = buckets - 1;
        byte[] lower = read(2 * bucket);
        byte[] upper = read(2 * bucket + 1);
        pages.delete(pageOf(2 * bucket + 1));
        if (bucket == 1) {
            pages.delete(pageOf(2));
        }
        write(bucket, Node.merge(lower, upper));
        buckets--;
    }
}
