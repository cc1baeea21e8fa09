package io.elastickv.embedded.internal.storage.engine;

import io.elastickv.embedded.internal.command.field.CommandLimits;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointFile;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import net.openhft.chronicle.core.Memory;
import net.openhft.chronicle.core.OS;
import org.jspecify.annotations.Nullable;

/**
 * A bucket outside the heap.
 *
 * <p>A stored entry consists of flags (1 byte), the version (8 bytes), the expiry time (8 bytes, only if the entry has
 * one) and the value. Numbers use the native byte order, because these bytes never leave the process.
 *
 * <p>A large value is divided into pieces, which are stored in a second table. In place of the large value, the entry
 * holds the value's ID (8 bytes) and length (4 bytes).
 */
final class ChronicleBucket implements Bucket {

    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.nativeOrder());
    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.nativeOrder());

    private static final int HAS_EXPIRY = 1;
    private static final int IS_LARGE = 2;
    private static final int VERSION_OFFSET = 1;
    private static final int EXPIRY_OFFSET = VERSION_OFFSET + Long.BYTES;

    /** How much less an entry takes than on the heap. The longest header keeps the estimate from being too high. */
    private static final int SAVED_BYTES = HeapBucket.ENTRY_OVERHEAD_BYTES - headerBytes(true);

    /**
     * The size of a reference to a large value, which is stored in pieces. A reference is the value's ID (a long) and
     * an int. In the value's entry, the int is the total length. In the key of a piece, the int identifies the piece.
     */
    private static final int REFERENCE_BYTES = Long.BYTES + Integer.BYTES;

    /** The sizes that are assumed until the bucket has seen real entries. */
    private static final TableSize UNKNOWN_SIZE = new TableSize(1, 16, 100 + EXPIRY_OFFSET);

    /** An upper bound for the bytes that the header and Chronicle Map add to an entry. */
    private static final int MAX_OVERHEAD_BYTES = 64;

    /**
     * An entry without its value.
     *
     * @param largeId the ID of the value's pieces, or 0 if the value is stored in the entry
     */
    private record Header(EntryInfo info, long largeId) {}

    private final ReentrantReadWriteLock lock = new ReentrantReadWriteLock();
    private final Lock readLock = lock.readLock();
    private final Lock writeLock = lock.writeLock();
    private final StoredBytes.Account account = StoredBytes.OFF_HEAP.open();
    private final StoredBytes.Account saved = StoredBytes.SAVED_OFF_HEAP.open();
    private final int pieceBytes;
    private final ChronicleTable entries;
    private final ChronicleTable pieces;
    private long lastLargeId;

    private volatile boolean resizing;

    ChronicleBucket(StorageOptions options, @Nullable CheckpointFile expected) {
        this.pieceBytes = options.maxInlineValueBytes();
        this.entries = new ChronicleTable(
                options,
                sizeOf(expected),
                CommandLimits.MAX_KEY_BYTES + pieceBytes + MAX_OVERHEAD_BYTES,
                ChronicleTable.MAX_MAP_BYTES);
        this.pieces = new ChronicleTable(
                options,
                new TableSize(1, REFERENCE_BYTES, pieceBytes),
                pieceBytes + MAX_OVERHEAD_BYTES,
                ChronicleTable.MAX_MAP_BYTES);
    }

    private TableSize sizeOf(@Nullable CheckpointFile file) {
        if (file == null || file.keys() == 0) {
            return UNKNOWN_SIZE;
        }
        double keys = file.keys();
        return new TableSize(
                file.keys() + file.keys() / 4,
                file.keyBytes() / keys,
                EXPIRY_OFFSET + Math.min(pieceBytes, file.valueBytes() / keys));
    }

    @Override
    public @Nullable StoredValue get(byte[] key) {
        readLock.lock();
        try {
            Object found = findValueOrHeader(key);
            return found instanceof Header large ? readPieces(large) : (StoredValue) found;
        } finally {
            readLock.unlock();
        }
    }

    @Override
    public @Nullable EntryInfo describe(byte[] key) {
        readLock.lock();
        try {
            Header header = entries.read(key, ChronicleBucket::readHeader);
            return header == null ? null : header.info();
        } finally {
            readLock.unlock();
        }
    }

    @Override
    public @Nullable EntryInfo put(byte[] key, byte[] value, long version, long expiresAtMillis) {
        writeLock.lock();
        try {
            byte[] entry = value.length <= pieceBytes
                    ? encode(version, expiresAtMillis, 0, value)
                    : encode(version, expiresAtMillis, IS_LARGE, reference(writePieces(value), value.length));
            Header old = entries.write(key, entry, ChronicleBucket::readHeader);
            account.add(bytesOf(key, value.length, expiresAtMillis) - bytesOf(key, old));
            saved.add(old == null ? SAVED_BYTES : 0);
            return removePieces(old);
        } finally {
            endWrite();
        }
    }

    @Override
    public @Nullable EntryInfo setExpiry(byte[] key, long expiresAtMillis) {
        writeLock.lock();
        try {
            Object found = findValueOrHeader(key);
            if (found instanceof Header large) {
                EntryInfo info = large.info();
                byte[] reference = reference(large.largeId(), info.valueLength());
                entries.write(
                        key, encode(info.version(), expiresAtMillis, IS_LARGE, reference), ChronicleTable::sizeOf);
                account.add(bytesOf(key, info.valueLength(), expiresAtMillis) - bytesOf(key, large));
                return info;
            }
            return found instanceof StoredValue old ? put(key, old.value(), old.version(), expiresAtMillis) : null;
        } finally {
            endWrite();
        }
    }

    @Override
    public @Nullable EntryInfo remove(byte[] key) {
        writeLock.lock();
        try {
            Header old = entries.remove(key, ChronicleBucket::readHeader);
            account.add(-bytesOf(key, old));
            saved.add(old == null ? 0 : -SAVED_BYTES);
            return removePieces(old);
        } finally {
            endWrite();
        }
    }

    @Override
    public Page newPage() {
        return new ChroniclePage(account);
    }

    @Override
    public void compact() {
        writeLock.lock();
        try {
            entries.compact();
            pieces.compact();
        } finally {
            endWrite();
        }
    }

    @Override
    public boolean isResizing() {
        return resizing;
    }

    @Override
    public void moveEntries() {
        writeLock.lock();
        try {
            (entries.isResizing() ? entries : pieces).moveEntries();
        } finally {
            endWrite();
        }
    }

    @Override
    public boolean hasWaiters() {
        return lock.hasQueuedThreads();
    }

    @Override
    public long offHeapBytes() {
        readLock.lock();
        try {
            return entries.offHeapBytes() + pieces.offHeapBytes();
        } finally {
            readLock.unlock();
        }
    }

    @Override
    public void close() {
        writeLock.lock();
        try {
            entries.close();
            pieces.close();
            account.clear();
            saved.clear();
        } finally {
            endWrite();
        }
    }

    private void endWrite() {
        boolean now = entries.isResizing() || (lastLargeId != 0 && pieces.isResizing());
        if (now != resizing) {
            resizing = now;
        }
        writeLock.unlock();
    }

    /** Stores a large value and returns its ID. */
    private long writePieces(byte[] value) {
        long id = ++lastLargeId;
        for (int at = 0; at < value.length; at += pieceBytes) {
            byte[] piece = Arrays.copyOfRange(value, at, Math.min(value.length, at + pieceBytes));
            pieces.write(reference(id, at), piece, ChronicleTable::sizeOf);
        }
        return id;
    }

    private StoredValue readPieces(Header large) {
        byte[] value = new byte[large.info().valueLength()];
        for (int at = 0; at < value.length; at += pieceBytes) {
            int offset = at;
            Integer read = pieces.read(reference(large.largeId(), at), (address, size) -> {
                ChronicleGeneration.copy(address, value, offset, Math.min(size, value.length - offset));
                return size;
            });
            if (read == null) {
                throw new StorageException("a piece of a large value is missing");
            }
        }
        return new StoredValue(value, large.info().version(), large.info().expiresAtMillis());
    }

    /**
     * Frees the separately stored pieces of a large value after its entry was replaced or removed. Returns the
     * description of the old entry.
     */
    private @Nullable EntryInfo removePieces(@Nullable Header old) {
        if (old == null) {
            return null;
        }
        for (int at = 0; old.largeId() != 0 && at < old.info().valueLength(); at += pieceBytes) {
            pieces.remove(reference(old.largeId(), at), ChronicleTable::sizeOf);
        }
        return old.info();
    }

    private static long bytesOf(byte[] key, @Nullable Header entry) {
        return entry == null
                ? 0
                : bytesOf(key, entry.info().valueLength(), entry.info().expiresAtMillis());
    }

    private static long bytesOf(byte[] key, int valueLength, long expiresAtMillis) {
        return (long) key.length + headerBytes(expiresAtMillis != 0) + valueLength;
    }

    private static int headerBytes(boolean expires) {
        return expires ? EXPIRY_OFFSET + Long.BYTES : EXPIRY_OFFSET;
    }

    private static byte[] encode(long version, long expiresAtMillis, int flags, byte[] body) {
        boolean expires = expiresAtMillis != 0;
        byte[] entry = new byte[headerBytes(expires) + body.length];
        entry[0] = (byte) (expires ? flags | HAS_EXPIRY : flags);
        LONG.set(entry, VERSION_OFFSET, version);
        if (expires) {
            LONG.set(entry, EXPIRY_OFFSET, expiresAtMillis);
        }
        System.arraycopy(body, 0, entry, headerBytes(expires), body.length);
        return entry;
    }

    private static byte[] reference(long id, int number) {
        byte[] bytes = new byte[REFERENCE_BYTES];
        LONG.set(bytes, 0, id);
        INT.set(bytes, Long.BYTES, number);
        return bytes;
    }

    private static Header readHeader(long address, int size) {
        Memory in = OS.memory();
        int flags = in.readByte(address);
        boolean expires = (flags & HAS_EXPIRY) != 0;
        boolean large = (flags & IS_LARGE) != 0;
        long body = address + headerBytes(expires);
        EntryInfo info = new EntryInfo(
                in.readLong(address + VERSION_OFFSET),
                expires ? in.readLong(address + EXPIRY_OFFSET) : 0,
                large ? in.readInt(body + Long.BYTES) : size - headerBytes(expires));
        return new Header(info, large ? in.readLong(body) : 0);
    }

    /**
     * Looks up a key. Returns a {@link StoredValue} if the value is small, a {@link Header} if the value is large, and
     * null if the key is absent.
     */
    private @Nullable Object findValueOrHeader(byte[] key) {
        return entries.read(key, (address, size) -> {
            Header header = readHeader(address, size);
            if ((OS.memory().readByte(address) & IS_LARGE) != 0) {
                return header;
            }
            EntryInfo info = header.info();
            byte[] value = ChronicleGeneration.copyOf(address + size - info.valueLength(), info.valueLength());
            return new StoredValue(value, info.version(), info.expiresAtMillis());
        });
    }
}
