package io.elastickv.embedded.internal.lifecycle.shipping.stored;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.shared.MeetingStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Stores batches and heads for a {@link ShippedLogWriter}. Each change takes effect with one compare-and-set, either of
 * the next tail record or of the head. The methods block. Not thread-safe.
 */
final class LogAppender {
    /** A head that another thread is writing, so that cuts can continue during a long upload. */
    private record PendingHead(CompletableFuture<MeetingStore.Entry> entry, Map<Integer, Position> positions) {}

    final SegmentUploads uploads;
    final TailWriter tail;

    private final ShippedLog log;
    private final LogHead head;
    private final MeetingStore place;
    private final LogLimits limits;
    private final Environment environment;

    /** The items that are in no segment or tail record yet, and the size of the runs among them. */
    private final List<byte[]> items = new ArrayList<>();

    private long bytes;

    /** The number of the items up to the last cut, or -1 if a segment has a part of the unfinished batch. */
    private int endedItems;

    /** Whether segments were written that no head names yet. */
    private boolean spilled;

    /** The positions that a reader would find, or null if these are the log's positions. */
    @Nullable
    Map<Integer, Position> storedPositions;

    long storedRevision;

    /** Whether a verification has failed. */
    volatile boolean doubted;

    private MeetingStore.@Nullable Entry headEntry;
    private @Nullable PendingHead pending;
    private long verifiedRevision;
    private int verifiedRecords;

    /** The revision of the last head that this writer has begun to write. */
    private volatile long attemptedRevision;

    LogAppender(ShippedLog log, MeetingStore.@Nullable Entry headEntry, LogLimits limits, Environment environment) {
        this.log = log;
        this.head = log.head;
        this.place = log.place;
        this.limits = limits;
        this.environment = environment;
        this.headEntry = headEntry;
        this.uploads = new SegmentUploads(place, environment, limits.segmentBytes());
        this.tail = new TailWriter(log, this::checkHead);
    }

    void add(byte[] run) throws IOException {
        items.add(run);
        bytes += run.length;
        if (bytes >= uploads.segmentBytes) {
            writeSegment(true);
            endedItems = -1;
        }
    }

    /** Drops the unfinished batch, and returns false if that is no longer possible. */
    boolean abandonBatch() {
        while (items.size() > Math.max(0, endedItems)) {
            bytes -= items.remove(items.size() - 1).length;
        }
        return endedItems >= 0;
    }

    void endBatch(long millis, Map<Integer, Position> changed, Collection<Integer> ended) {
        items.add(ByteWriter.encode(LogItems.cut(millis, changed, ended)));
        endedItems = items.size();
        head.advance(millis, changed, ended);
    }

    /** Stores all batches, of which none may be unfinished. */
    void store() throws IOException {
        awaitPending();
        if (fitsTail(limits)) {
            appendToTail();
        } else {
            writeHead();
        }
    }

    /** See {@link ShippedLogWriter#storeDeferred}. */
    boolean storeDeferred(Runnable onStored) throws IOException {
        if (isStoring()) {
            return false;
        }
        if (storedPositions == null) {
            onStored.run();
        } else if (fitsTail(limits.forDeferred())) {
            appendToTail();
            onStored.run();
        } else {
            writeSegment(true);
            IoTasks.Task<MeetingStore.Entry> replacement = nextHead();
            IoTasks.Task<MeetingStore.Entry> task = () -> {
                MeetingStore.Entry entry = replacement.run();
                onStored.run();
                return entry;
            };
            pending = new PendingHead(uploads.afterAll(task), new TreeMap<>(head.positions));
        }
        return true;
    }

    /** Returns whether another thread is still writing a head, and throws an exception if that thread has failed. */
    boolean isStoring() throws IOException {
        if (pending != null && pending.entry.isDone()) {
            awaitPending();
        }
        return pending != null;
    }

    private void awaitPending() throws IOException {
        if (pending != null) {
            headEntry = IoTasks.join(environment, pending.entry);
            storedRevision = head.revision;
            storedPositions = spilled || !items.isEmpty() ? pending.positions : null;
            pending = null;
        }
    }

    private boolean fitsTail(LogLimits most) {
        return !spilled && bytes <= most.tailBytes() && log.tail.size() < most.tailRecords();
    }

    private void appendToTail() throws IOException {
        tail.append(ByteWriter.encode(out -> out.putEach(items, out::putRaw)));
        clearItems();
        storedPositions = null;
    }

    private void clearItems() {
        items.clear();
        bytes = 0;
        endedItems = 0;
    }

    /** Moves the tail and the later items into a segment, unless there are none. */
    void writeSegment(boolean inBackground) throws IOException {
        if (log.tail.isEmpty() && items.isEmpty()) {
            return;
        }
        if (!head.segmentWriters.containsValue(head.writer)) {
            head.segmentWriters.put(head.nextSegment, head.writer);
        }
        String name = head.segmentName(head.nextSegment++);
        spilled = true;
        byte[] segment = LogItems.wrap(
                name,
                LogItems.VERSION,
                out -> out.putEach(log.tail, out::putRaw).putEach(items, out::putRaw));
        log.tail.clear();
        clearItems();
        if (inBackground) {
            uploads.start(name, segment);
        } else {
            uploads.write(name, segment);
        }
        head.loggedBytes += Math.max(segment.length, limits.streamBytes());
    }

    void writeHead() throws IOException {
        writeSegment(false);
        awaitPending();
        uploads.awaitAll();
        headEntry = nextHead().run();
        storedRevision = head.revision;
        storedPositions = null;
    }

    /** Returns the call that stores the head as it is now. */
    private IoTasks.Task<MeetingStore.Entry> nextHead() {
        head.revision++;
        attemptedRevision = head.revision;
        spilled = false;
        endedItems = 0;
        MeetingStore.Entry expected = headEntry;
        String text = head.toText(LogHead.NAME);
        return () -> place.replace(LogHead.NAME, expected, text).orElseThrow(LogTakenException::new);
    }

    /** See {@link ShippedLogWriter#eraseNext}. */
    boolean eraseNext() throws IOException {
        // Until a stored head names the last segments, readers still need the old tail.
        return !spilled && !isStoring() && tail.eraseNext();
    }

    private void checkHead() throws IOException {
        checkUnchanged(LogHead.NAME, headEntry);
    }

    private void checkUnchanged(String name, MeetingStore.@Nullable Entry expected) throws IOException {
        if (!place.read(name).equals(Optional.ofNullable(expected))) {
            throw new LogTakenException();
        }
    }

    /** See {@link ShippedLogWriter#verify}. */
    void verify(Executor background) throws IOException {
        if (isStoring()) {
            return;
        }
        if (verifiedRevision != storedRevision) {
            // The head has just been written, which verified it.
            verifiedRevision = storedRevision;
            verifiedRecords = 0;
            return;
        }
        checkHead();
        long revision = storedRevision;
        int first = Math.max(0, (place.billsRequests() ? log.tail.size() : verifiedRecords) - 1);
        verifiedRecords = log.tail.size();
        MeetingStore.@Nullable Entry[] expected = tail.written();
        background.execute(() -> {
            try {
                for (int i = first; i < expected.length && attemptedRevision == revision; i++) {
                    checkUnchanged(ShippedLog.tailName(i), expected[i]);
                }
            } catch (IOException | RuntimeException | Error e) {
                // A later head includes these batches, and frees their records.
                if (attemptedRevision == revision) {
                    doubted = true;
                }
            }
        });
    }
}
