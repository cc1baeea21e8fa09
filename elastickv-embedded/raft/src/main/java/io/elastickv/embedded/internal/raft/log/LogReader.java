package io.elastickv.embedded.internal.raft.log;

import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.files.NodeFiles.NodeFile;
import io.elastickv.embedded.internal.raft.core.model.EntryKind;
import io.elastickv.embedded.internal.raft.core.model.LogEntry;
import io.elastickv.embedded.internal.shared.Uninterruptibly;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads durable log entries on a dedicated thread, which is never interrupted. Interrupting a thread during a read
 * would close the {@code FileChannel}. All reads therefore run on the dedicated thread, even if the caller blocks until
 * the result is available.
 */
final class LogReader {

    private static final Logger LOG = LoggerFactory.getLogger(LogReader.class);
    private static final int MAX_OPEN_FILES = 8;

    private final NodeLogOptions options;
    private final NodeLog log;

    /**
     * Runs the reads on the reader thread. The field is null if the log runs without threads for a simulation, in which
     * case the reads are queued in {@link #waiting}.
     */
    private final @Nullable ExecutorService executor;

    private final Queue<Runnable> waiting = new ArrayDeque<>();
    private boolean steppedClosed;
    private volatile @Nullable Thread thread;

    // Only the reader thread uses the following fields.
    private final HeapShortage shortage;
    private final FileWindow window;
    private final CRC32C crc = new CRC32C();
    private final Map<Long, NodeFile> openFiles = new LinkedHashMap<>(16, 0.75f, true);

    LogReader(NodeLogOptions options, NodeLog log) {
        this.options = options;
        this.log = log;
        shortage = new HeapShortage(options.nodeName());
        window = new FileWindow(options.bufferBytes());
        executor = options.stepping() ? null : executor();
    }

    private ExecutorService executor() {
        return new ThreadPoolExecutor(1, 1, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), task -> {
            Thread reader = Thread.ofPlatform()
                    .daemon()
                    .name("elastickv-" + options.nodeName() + "-log-reader")
                    .unstarted(task);
            thread = reader;
            return reader;
        });
    }

    /**
     * Executes the reads that were queued before this call, if the log runs without threads for a simulation. Returns
     * false if no reads were queued.
     */
    boolean step() {
        boolean any = false;
        for (int count = waiting.size(); count > 0; count--) {
            Runnable task = waiting.poll();
            if (task == null) {
                break; // A callback performed a blocking read, which drained the queue.
            }
            task.run();
            any = true;
        }
        return any;
    }

    /** Returns whether any reads are queued. Used only if the log runs without threads for a simulation. */
    boolean hasWork() {
        return !waiting.isEmpty();
    }

    void read(GroupLog group, long from, long to, int maxEntries, long maxBytes, LogReadCallback callback) {
        if (!execute(() -> serve(group, from, to, maxEntries, maxBytes, callback))) {
            callback.failed(log.closedException());
        }
    }

    /** Queues a task for the reader. Returns false if the reader is closed. */
    private boolean execute(Runnable task) {
        if (executor == null) {
            return !steppedClosed && waiting.add(task);
        }
        try {
            executor.execute(task);
            return true;
        } catch (RejectedExecutionException e) {
            return false;
        }
    }

    List<LogEntry> readNow(GroupLog group, long from, long to, int maxEntries, long maxBytes) {
        CompletableFuture<List<LogEntry>> result = new CompletableFuture<>();
        read(group, from, to, maxEntries, maxBytes, new LogReadCallback() {
            @Override
            public void entries(List<LogEntry> entries) {
                result.complete(entries);
            }

            @Override
            public void failed(Throwable cause) {
                result.completeExceptionally(cause);
            }
        });
        step();
        try {
            return result.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof RuntimeException cause) {
                throw cause;
            }
            throw e;
        }
    }

    /** Finishes the queued reads and then stops the reader. */
    void close() {
        if (executor == null) {
            step();
            steppedClosed = true;
            closeFiles();
            return;
        }
        executor.shutdown();
        if (Thread.currentThread() != thread && Uninterruptibly.awaitEnd(executor, 10)) {
            closeFiles();
        } else {
            LOG.warn("node {}: the log reader thread has not stopped, so its files remain open", options.nodeName());
        }
    }

    private void closeFiles() {
        openFiles.values().forEach(SegmentFiles::closeQuietly);
        openFiles.clear();
    }

    /** Closes the files of the segments before {@code start}, which have been freed. May be called from any thread. */
    void forget(long start) {
        execute(() -> openFiles.entrySet().removeIf(entry -> {
            boolean freed = entry.getKey() < start;
            if (freed) {
                SegmentFiles.closeQuietly(entry.getValue());
            }
            return freed;
        }));
    }

    /**
     * Closes a file on the reader thread. A log without threads closes the file at once, because the owner of such a
     * log may never run the queued reads.
     */
    void closeLater(NodeFile file) {
        if (executor == null || !execute(() -> SegmentFiles.closeQuietly(file))) {
            SegmentFiles.closeQuietly(file);
        }
    }

    private void serve(GroupLog group, long from, long to, int maxEntries, long maxBytes, LogReadCallback callback) {
        GroupLog.ReadPlan plan = null;
        List<LogEntry> entries;
        try {
            Throwable failure = log.failure();
            if (failure != null) {
                throw failure;
            }
            plan = group.plan(from, to, maxEntries);
            entries = plan == null ? List.of() : read(plan, maxBytes);
            requireNotFreed(plan, group, from);
        } catch (OutOfMemoryError e) {
            answer(callback, List.of(), e); // The log is intact, so the read can be retried.
            return;
        } catch (Throwable e) {
            answer(callback, List.of(), classifyFailure(e, plan, group, from));
            return;
        }
        answer(callback, entries, null);
    }

    /**
     * Throws an {@link EntriesGoneException} if the first segment of a read has been freed. This method must be called
     * after the read.
     *
     * <p>A segment's file may be freed and reused while it is being read, and the bytes read are then invalid. The log
     * always marks a segment as freed before it modifies the file. A check after the read therefore detects every
     * reuse.
     */
    private void requireNotFreed(GroupLog.@Nullable ReadPlan plan, GroupLog group, long from) {
        if (plan != null && plan.firstSegment() < log.startSegment()) {
            throw group.gone(from);
        }
    }

    private Throwable classifyFailure(Throwable problem, GroupLog.@Nullable ReadPlan plan, GroupLog group, long from) {
        try {
            requireNotFreed(plan, group, from);
        } catch (EntriesGoneException e) {
            return e;
        }
        if (problem instanceof LogException || problem instanceof Error) {
            log.poison(problem);
        }
        return problem;
    }

    private void answer(LogReadCallback callback, List<LogEntry> entries, @Nullable Throwable failure) {
        while (true) {
            try {
                if (failure == null) {
                    callback.entries(entries);
                } else {
                    callback.failed(failure);
                }
                return;
            } catch (OutOfMemoryError e) {
                shortage.await(e); // The result was not delivered, so retry.
            } catch (Throwable e) {
                LOG.error("the callback of a log read threw an exception", e);
                return;
            }
        }
    }

    private List<LogEntry> read(GroupLog.ReadPlan plan, long maxBytes) {
        long[] indexes = plan.points().indexes();
        long[] positions = plan.points().positions();
        List<LogEntry> entries = new ArrayList<>();
        long bytes = 0;
        long readEnd = 0;
        Path path = null;
        for (int point = 0; point < indexes.length; point++) {
            long sequence = SparseIndex.sequence(positions[point]);
            long first = SparseIndex.offset(positions[point]);
            int count = (int) ((point + 1 < indexes.length ? indexes[point + 1] : plan.to() + 1) - indexes[point]);
            int skipped = (int) Math.max(0, plan.from() - indexes[point]);
            EntryLocations locations = plan.points().locations(point, log.locations());
            if (path == null || sequence != SparseIndex.sequence(positions[point - 1])) {
                path = options.directory().resolve(LogFormat.fileName(sequence));
            }
            try {
                window.open(file(sequence, path));
                long offset = first;
                for (int i = locations == null ? 0 : skipped; i < count; i++) {
                    if (locations == null) {
                        offset = seek(plan.groupId(), sequence, path, offset);
                    } else {
                        offset = first + locations.start(i);
                        if (offset >= readEnd || i == skipped) {
                            readEnd = first + locations.endOfRead(i, count);
                            window.readAheadTo(readEnd);
                        }
                    }
                    long next = offset + length(path, offset);
                    if (i >= skipped) {
                        LogEntry entry = entry(sequence, path, offset, plan, indexes[point] + i);
                        bytes += entry.payload().length;
                        if (bytes > maxBytes && !entries.isEmpty()) {
                            return entries;
                        }
                        entries.add(entry);
                    }
                    offset = next;
                }
            } catch (IOException e) {
                throw new LogIoException(path, "reading", e);
            }
        }
        return entries;
    }

    /** Scans the segment for the group's next entry at or after {@code offset}, and returns that entry's offset. */
    private long seek(int groupId, long sequence, Path path, long offset) throws IOException {
        long at = offset;
        while (true) {
            int index = window.find(at, LogFormat.FRAME_HEADER_BYTES);
            if (index >= 0 && LogFormat.isFrameHeader(window.buffer(), index, sequence, at, crc)) {
                at += LogFormat.FRAME_HEADER_BYTES;
                continue;
            }
            long length = length(path, at);
            int record = window.find(at, LogFormat.RECORD_HEADER_BYTES);
            ByteBuffer buffer = window.buffer();
            if (buffer.get(record + 8) == LogFormat.RECORD_ENTRY && buffer.getInt(record + 12) == groupId) {
                return at;
            }
            at += length;
        }
    }

    /** Returns the length of the record at {@code offset}. The record is validated only enough to skip it safely. */
    private long length(Path path, long offset) throws IOException {
        int record = window.find(offset, LogFormat.RECORD_HEADER_BYTES);
        if (record < 0) {
            throw corrupt(path, offset, "the file ends where an entry was written");
        }
        int payload = window.buffer().getInt(record + 4);
        byte kind = window.buffer().get(record + 8);
        if (payload < 0
                || payload > LogFormat.MAX_RECORD_BYTES
                || kind < LogFormat.RECORD_ENTRY
                || kind > LogFormat.RECORD_MARK) {
            throw corrupt(path, offset, "a record header is invalid");
        }
        return LogFormat.recordBytes(payload);
    }

    private LogEntry entry(long sequence, Path path, long offset, GroupLog.ReadPlan plan, long index)
            throws IOException {
        int record = window.find(offset, LogFormat.RECORD_HEADER_BYTES);
        ByteBuffer buffer = window.buffer();
        int expectedCrc = buffer.getInt(record);
        int length = buffer.getInt(record + 4);
        byte kindCode = buffer.get(record + 9);
        if (buffer.get(record + 8) != LogFormat.RECORD_ENTRY || buffer.getInt(record + 12) != plan.groupId()) {
            throw corrupt(path, offset, "the record is not entry " + index + " of " + GroupName.of(plan.groupId()));
        }
        long foundIndex = buffer.getLong(record + 16);
        long term = buffer.getLong(record + 24);
        if (foundIndex != index || term != plan.terms().termAt(index)) {
            throw corrupt(
                    path,
                    offset,
                    "expected entry " + index + " of term " + plan.terms().termAt(index) + " of "
                            + GroupName.of(plan.groupId()) + ", found entry " + foundIndex + " of term " + term);
        }
        if (length > options.bufferBytes()
                && offset + length > file(sequence, path).size()) {
            // The length is checked before the large payload array is allocated.
            throw corrupt(path, offset, "the file ends within entry " + index + " of " + GroupName.of(plan.groupId()));
        }
        crc.reset();
        crc.update(
                buffer.duplicate().limit(record + LogFormat.RECORD_HEADER_BYTES).position(record + 4));
        byte[] payload = new byte[length];
        if (!window.copy(offset + LogFormat.RECORD_HEADER_BYTES, payload)) {
            throw corrupt(path, offset, "the file ends within entry " + index + " of " + GroupName.of(plan.groupId()));
        }
        crc.update(payload);
        if (((int) crc.getValue() ^ LogFormat.recordMask(log.salt(sequence))) != expectedCrc) {
            throw corrupt(
                    path,
                    offset,
                    "the checksum of entry " + index + " of " + GroupName.of(plan.groupId()) + " is wrong");
        }
        return new LogEntry(index, term, EntryKind.ofCode(kindCode), payload); // Recovery has validated the kind.
    }

    private static LogCorruptException corrupt(Path path, long offset, String what) {
        return new LogCorruptException(path, offset, what + ", although it was durable");
    }

    private NodeFile file(long sequence, Path path) throws IOException {
        NodeFile file = openFiles.get(sequence);
        if (file == null) {
            if (openFiles.size() >= MAX_OPEN_FILES) {
                Iterator<NodeFile> eldestFirst = openFiles.values().iterator();
                SegmentFiles.closeQuietly(eldestFirst.next());
                eldestFirst.remove();
            }
            file = options.files().openForReading(path);
            openFiles.put(sequence, file);
        }
        return file;
    }
}
