package io.elastickv.embedded.internal.raft.log;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.embedded.internal.files.NodeFiles.NodeFile;
import io.elastickv.embedded.internal.shared.Hashes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Iterator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the encoded {@link EntryLocations} of all groups of a log. With these locations, a reader fetches only the
 * entries of its own group instead of scanning the entries of all groups (ADR 0008).
 *
 * <p>For a large log, the locations (offsets and lengths) of all entries do not fit on a small heap. The locations are
 * therefore collected in blocks called pages. Only the newest pages stay on the heap, and older pages are moved to a
 * temporary file. The temporary file is never synced, because the locations are rebuilt whenever the log is opened.
 *
 * <p>The stored entry locations only speed up reads, and the log works without them. If the temporary file with the
 * locations cannot be written or is corrupt, {@link #get} returns null. The reader then finds the entries by scanning
 * the segment file.
 *
 * <p>Any thread may call {@link #get}. At startup, only the log's recovery may call the other methods. After startup,
 * only the thread with the right to write to the log (the {@link WriterRole}) may call them. No I/O is done while this
 * object's lock is held.
 */
final class LocationStore {

    static final String FILE_NAME = "locations.tmp";

    private static final Logger LOG = LoggerFactory.getLogger(LocationStore.class);
    private static final int PAGES_ON_HEAP = 16;

    // A handle consists of a page number, an offset in that page, and a length.
    private static final int LENGTH_BITS = 12;
    private static final int OFFSET_BITS = 16;

    private static final class Page {
        /** The contents, or null once the page has been moved to the file. */
        byte @Nullable [] bytes;

        int used;

        /** The page's position in the file, counted in pages. Valid only if {@link #bytes} is null. */
        int slot;

        /** The newest segment to which the page refers. */
        long lastSegment;
    }

    private final NodeLogOptions options;
    private final Path path;
    private final int pageBytes;
    private final BitSet usedSlots = new BitSet();
    private volatile @Nullable NodeFile file;

    /** The pages by number. */
    @GuardedBy("this")
    private final NavigableMap<Long, Page> pages = new TreeMap<>();

    private long nextPage;

    /** The number of the oldest page that may be on the heap. */
    private long firstOnHeap;

    private boolean warned;

    LocationStore(NodeLogOptions options) {
        this.options = options;
        path = options.directory().resolve(FILE_NAME);
        pageBytes = Math.min(options.bufferBytes() / 4, 1 << OFFSET_BITS);
    }

    /** Stores the locations of entries in the given segment, and returns a handle for {@link #get}. */
    synchronized long add(byte[] locations, long segment) {
        int length = locations.length + Integer.BYTES;
        Page page = pages.get(nextPage - 1);
        byte[] bytes = page == null ? null : page.bytes;
        if (page == null || bytes == null || page.used + length > pageBytes) {
            page = new Page();
            bytes = new byte[pageBytes];
            page.bytes = bytes;
            pages.put(nextPage, page);
            nextPage++;
        }
        long handle = ((nextPage - 1) << OFFSET_BITS | page.used) << LENGTH_BITS | length;
        ByteBuffer.wrap(bytes, page.used, length).put(locations).putInt(checksum(handle, locations));
        page.used += length;
        page.lastSegment = Math.max(page.lastSegment, segment);
        return handle;
    }

    /** Returns the locations that were stored under {@code handle}, or null if they are not available. */
    byte @Nullable [] get(long handle) {
        int length = (int) (handle & (1 << LENGTH_BITS) - 1);
        int offset = (int) (handle >>> LENGTH_BITS & (1 << OFFSET_BITS) - 1);
        long position;
        synchronized (this) {
            Page page = pages.get(handle >>> (LENGTH_BITS + OFFSET_BITS));
            if (page == null) {
                return null;
            }
            if (page.bytes != null) {
                return Arrays.copyOfRange(page.bytes, offset, offset + length - Integer.BYTES);
            }
            position = (long) page.slot * pageBytes + offset;
        }
        return read(handle, position, length);
    }

    private byte @Nullable [] read(long handle, long position, int length) {
        NodeFile source = file;
        ByteBuffer found = ByteBuffer.allocate(length);
        try {
            while (source != null && found.hasRemaining() && source.read(found, position + found.position()) > 0) {
                // A read may return fewer bytes than requested.
            }
        } catch (IOException e) {
            LOG.debug("{} cannot be read, so the reader scans the segment", path, e);
        }
        // During the read, the page may have been discarded and its place in the file reused. The checksum detects that
        // case too.
        byte[] locations = Arrays.copyOf(found.array(), length - Integer.BYTES);
        return !found.hasRemaining() && found.getInt(locations.length) == checksum(handle, locations)
                ? locations
                : null;
    }

    private static int checksum(long handle, byte[] locations) {
        return Hashes.crc32c(locations) ^ Long.hashCode(handle);
    }

    /** Moves the oldest pages to the file if too many pages are on the heap. */
    void spill() {
        try {
            for (; nextPage - firstOnHeap > PAGES_ON_HEAP; firstOnHeap++) {
                spill(firstOnHeap);
            }
        } catch (OutOfMemoryError e) {
            LOG.trace("out of memory; the next call moves the remaining pages", e);
        }
    }

    private void spill(long number) {
        Page page;
        synchronized (this) {
            page = pages.get(number);
        }
        if (page == null || page.bytes == null) {
            return;
        }
        int slot = usedSlots.nextClearBit(0);
        try {
            NodeFile target = file;
            if (target == null) {
                target = options.files().openForWriting(path);
                file = target;
            }
            SegmentFiles.writeFully(target, ByteBuffer.wrap(page.bytes), (long) slot * pageBytes);
        } catch (IOException e) {
            synchronized (this) {
                pages.remove(number);
            }
            if (!warned) {
                warned = true;
                LOG.warn(
                        "{} cannot be written, so reading old log entries may be slow. Check the disk: {}",
                        path,
                        e.toString());
            }
            return;
        }
        usedSlots.set(slot);
        synchronized (this) {
            page.slot = slot;
            page.bytes = null;
        }
    }

    /**
     * Discards the stored locations for the log segments before {@code start}. Locations are discarded in whole pages,
     * so a page that also covers a later segment is kept. Deletes the temporary file if it holds no more pages.
     */
    void release(long start) {
        synchronized (this) {
            for (Iterator<Map.Entry<Long, Page>> all = pages.entrySet().iterator(); all.hasNext(); ) {
                Page page = all.next().getValue();
                if (page.lastSegment < start) {
                    all.remove();
                    if (page.bytes == null) {
                        usedSlots.clear(page.slot);
                    }
                }
            }
        }
        if (usedSlots.isEmpty()) {
            deleteFile();
        }
    }

    /** Closes and deletes the temporary file, if this instance has opened it. */
    void deleteFile() {
        NodeFile open = file;
        if (open == null) {
            return;
        }
        file = null;
        SegmentFiles.closeQuietly(open);
        try {
            options.files().delete(path);
        } catch (IOException e) {
            LOG.debug("{} could not be deleted; the next start deletes the file", path, e);
        }
    }
}
