package io.elastickv.embedded.internal.node.shipping.stored;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.shared.MeetingStore;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Appends to the shipped log. Each change takes effect with one compare-and-set, either of the next tail record or of
 * the head. A new writer changes both records, so no earlier writer can append afterwards.
 *
 * <p>The methods block. After an {@link IOException}, the writer must be opened again. Not thread-safe.
 */
public final class ShippedLogWriter {
    private static final Logger LOG = LoggerFactory.getLogger(ShippedLogWriter.class);

    /** Decides whether this node may write the log. */
    public interface Authority {
        /** Reads the cluster's record, and throws an exception unless the node may write. */
        void check() throws IOException;
    }

    /** The place in the log at which a new base begins, and the start of the names of its streams. */
    public record BaseStart(String name, long firstSegment, long loggedBytes, long millis, long liveBytes) {}

    private final MeetingStore place;
    private final LogLimits limits;
    private final SegmentUploads uploads;
    private final ShippedLog log;
    private final LogHead head;
    private final String previousWriter;

    private final TailWriter tail;

    /** The items of the batches that have ended, but are not stored yet. */
    private final List<byte[]> ended = new ArrayList<>();

    private long endedBytes;

    /** The positions that a reader would find, or null if these are the log's positions. */
    private @Nullable Map<Integer, Position> storedPositions;

    private final List<byte[]> batch = new ArrayList<>();
    private long batchBytes;

    /** Whether segments were written that the stored head does not name yet. */
    private boolean spilled;

    private MeetingStore.@Nullable Entry headEntry;
    private long storedRevision;
    private long verifiedRevision;
    private int verifiedRecords;
    private int bases;

    /** The largest size of the data since the last call of {@link #beginBase}. */
    private long peakBytes;

    /** Whether a verification has failed. */
    private volatile boolean doubted;

    /** The revision of the last head that this writer has begun to write. */
    private volatile long attemptedRevision;

    private ShippedLogWriter(ShippedLog log, MeetingStore.@Nullable Entry headEntry, Environment environment) {
        this.place = log.place;
        this.limits = environment.adapt(LogLimits.class, LogLimits.DEFAULT);
        this.uploads = new SegmentUploads(place, environment, limits.segmentBytes());
        this.tail = new TailWriter(log, this::checkHead);
        this.log = log;
        this.head = log.head;
        this.headEntry = headEntry;
        this.previousWriter = head.writer;
    }

    /**
     * Fences all earlier writers, and becomes the writer.
     *
     * @param replacesDamage whether to continue from the head's copy, or with an empty log, if the head is damaged
     */
    public static ShippedLogWriter open(
            MeetingStore place, Environment environment, Authority authority, boolean replacesDamage)
            throws IOException {
        MeetingStore.Entry entry = place.read(LogHead.NAME).orElse(null);
        // A successor replaces the head after this node has lost its authority. Checking after the read therefore
        // suffices, however long this thread is paused.
        authority.check();
        ShippedLog log = ShippedLog.withHead(place, entry);
        if (log.lacksHead && !replacesDamage) {
            throw log.damage().orElseThrow();
        }
        ShippedLogWriter writer = new ShippedLogWriter(log, entry, environment);
        log.head.epoch++;
        String id = log.head.epoch + "-" + environment.randomHex(6);
        writer.tail.seal(log.readTail(new TailReader(place, environment)), id);
        if (log.damage != null) {
            LOG.warn(
                    "{}. The log continues from its batch of {}",
                    log.damage.getMessage(),
                    Instant.ofEpochMilli(log.head.millis));
            // The lost batches may have held acknowledged writes.
            log.head.positions.replaceAll((group, one) -> new Position(one.last(), false, one.parent()));
            log.damage = null;
        }
        log.head.writer = id;
        writer.writeHead();
        return writer;
    }

    /** Switches to the second format of the head, which release 0.4.0 cannot read. */
    public void keepHistory() {
        head.hasHistory = true;
    }

    /** Returns the log, which changes as this writer appends. */
    public ShippedLog log() {
        return log;
    }

    /** Lets a large batch write several segments at once. */
    public void uploadOn(Executor executor) {
        uploads.executor = executor;
    }

    /** Returns whether this writer directly follows {@code earlier}, and has found all its segments. */
    public boolean continues(ShippedLogWriter earlier) {
        return previousWriter.equals(earlier.head.writer) && storedRevision > earlier.storedRevision;
    }

    /** Adds an encoded {@linkplain LogItems#run run} to the batch. */
    public void add(byte[] run) throws IOException {
        batch.add(run);
        batchBytes += run.length;
        if (endedBytes + batchBytes >= uploads.segmentBytes) {
            writeSegment();
        }
    }

    /** Drops the unfinished batch. Returns false if the writer must be opened again for that. */
    public boolean abandonBatch() {
        batch.clear();
        batchBytes = 0;
        return !spilled;
    }

    /** Ends the batch with a cut, and stores the batch. */
    public void commit(long millis, Map<Integer, Position> changed, Collection<Integer> gone) throws IOException {
        endBatch(millis, changed, gone);
        store(limits);
    }

    /** Ends the batch with a cut, which is stored together with later batches. */
    public void defer(long millis, Map<Integer, Position> changed, Collection<Integer> gone) {
        if (storedPositions == null) {
            storedPositions = new TreeMap<>(head.positions);
        }
        endBatch(millis, changed, gone);
    }

    private void endBatch(long millis, Map<Integer, Position> changed, Collection<Integer> gone) {
        byte[] cut = ByteWriter.encode(LogItems.cut(millis, changed, gone));
        ended.addAll(batch);
        ended.add(cut);
        endedBytes += batchBytes;
        abandonBatch();
        head.advance(millis, changed, gone);
    }

    public boolean hasDeferred() {
        return storedPositions != null;
    }

    /** Returns the positions without the deferred batches. */
    public Map<Integer, Position> storedPositions() {
        return storedPositions == null ? log.positions() : storedPositions;
    }

    /** Stores the deferred batches, if there are any. No batch may be unfinished. */
    public void storeDeferred() throws IOException {
        if (hasDeferred()) {
            store(limits.forDeferred());
        }
    }

    private void store(LogLimits most) throws IOException {
        if (spilled || endedBytes > most.tailBytes() || log.tail.size() >= most.tailRecords()) {
            writeHead();
            return;
        }
        tail.append(ByteWriter.encode(out -> out.putEach(ended, out::putRaw)));
        ended.clear();
        endedBytes = 0;
        storedPositions = null;
    }

    /** Stores the batch as the first one of a restored cluster, whose groups have exactly these positions. */
    public void commitAs(String cluster, Map<Integer, Position> positions) throws IOException {
        head.cluster = cluster;
        head.positions.clear();
        head.positions.putAll(positions);
        writeHead();
    }

    /** Moves the tail and the later items into a segment, unless there are none. */
    private void writeSegment() throws IOException {
        if (log.tail.isEmpty() && ended.isEmpty() && batch.isEmpty()) {
            return;
        }
        if (!head.segmentWriters.containsValue(head.writer)) {
            head.segmentWriters.put(head.nextSegment, head.writer);
        }
        String name = head.segmentName(head.nextSegment++);
        spilled = true;
        byte[] bytes = LogItems.wrap(
                name,
                LogItems.VERSION,
                out -> out.putEach(log.tail, out::putRaw)
                        .putEach(ended, out::putRaw)
                        .putEach(batch, out::putRaw));
        boolean isFull = endedBytes + batchBytes >= uploads.segmentBytes;
        ended.clear();
        endedBytes = 0;
        log.tail.clear();
        abandonBatch();
        if (isFull) {
            uploads.start(name, bytes);
        } else {
            uploads.write(name, bytes);
        }
        head.loggedBytes += Math.max(bytes.length, limits.streamBytes());
    }

    private void writeHead() throws IOException {
        writeSegment();
        uploads.awaitAll();
        head.revision++;
        attemptedRevision = head.revision;
        headEntry = place.replace(LogHead.NAME, headEntry, head.toText(LogHead.NAME))
                .orElseThrow(LogTakenException::new);
        storedRevision = head.revision;
        spilled = false;
        storedPositions = null;
    }

    private void checkHead() throws IOException {
        checkUnchanged(LogHead.NAME, headEntry);
    }

    private void checkUnchanged(String name, MeetingStore.@Nullable Entry expected) throws IOException {
        if (!place.read(name).equals(Optional.ofNullable(expected))) {
            throw new LogTakenException();
        }
    }

    /**
     * Checks whether the meeting place has lost recent writes, as after a restore. Call periodically.
     *
     * @param background reads the new tail records, so that the next batches need not wait; see {@link #isDoubted}
     */
    public void verify(Executor background) throws IOException {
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

    /** Returns whether {@link #settle} is necessary, because a tail record could not be verified. */
    public boolean isDoubted() {
        return doubted;
    }

    /** Empties the tail. The compare-and-set also proves that the meeting place has not lost any batch. */
    public void settle() throws IOException {
        writeHead();
        if (doubted) {
            doubted = false;
            tail.distrust();
        }
    }

    /**
     * Replaces a damaged record, or notes that the states with a damaged stream cannot be restored.
     *
     * @return false if the damage no longer matters
     */
    public boolean handle(DamagedLogException damage) throws IOException {
        if (StreamName.parse(damage.part()) == null) {
            doubted = true;
        } else if (!head.history.markDamaged(damage.part())) {
            return false;
        }
        settle();
        return true;
    }

    /** Begins to erase the tail records that still hold batches from before the last segment. */
    public void beginErasing() {
        tail.beginErasing();
    }

    /** Handles one record for {@link #beginErasing}, and returns false if none can be handled now. */
    public boolean eraseNext() throws IOException {
        // Until the head names the last segments, readers still need the old tail.
        return !spilled && tail.eraseNext();
    }

    /** Keeps the present state as an older state if the interval has passed, and returns whether it has. */
    public boolean retainIfDue(long nowMillis, Retention retention) throws IOException {
        if (head.base == null || Math.abs(nowMillis - head.retainedMillis) < retention.intervalMillis()) {
            return false;
        }
        retainPresent(nowMillis);
        head.history.prune(nowMillis, retention, limits);
        writeHead();
        return true;
    }

    /** Drops the expired states, and returns whether there were any. */
    public boolean expire(long nowMillis, Retention retention) throws IOException {
        boolean expired = head.history.prune(nowMillis, retention, limits);
        if (expired) {
            writeHead();
        }
        return expired;
    }

    private void retainPresent(long nowMillis) throws IOException {
        writeSegment();
        head.present().filter(point -> !head.retained.contains(point)).ifPresent(head.retained::add);
        head.retainedMillis = nowMillis;
    }

    /**
     * Continues at positions that do not follow the shipped entries. The later batches need a new base.
     *
     * @param keepsStates whether the states so far belong to this cluster or its predecessors
     */
    public void restart(String cluster, Map<Integer, Position> positions, boolean keepsStates, long millis)
            throws IOException {
        retainPresent(millis);
        head.history.close(millis, false);
        if (!keepsStates) {
            head.history.closed.clear();
            head.retained.clear();
        }
        head.base = null;
        head.millis = millis;
        commitAs(cluster, positions);
    }

    /** Notes the present size of the data, and returns whether and why a new base is due. */
    public BaseNeed needOfBase(long nowMillis, long liveBytes, Retention retention) {
        peakBytes = Math.max(peakBytes, liveBytes);
        head.history.peakBytes = Math.max(head.history.peakBytes, liveBytes);
        return BaseNeed.of(head, nowMillis, liveBytes, retention, limits);
    }

    /** Begins a base, whose snapshots must include the present positions. */
    public BaseStart beginBase(long liveBytes) throws IOException {
        if (!log.tail.isEmpty() || hasDeferred()) {
            writeHead(); // Otherwise, the base's first segment would keep earlier values.
        }
        bases++;
        peakBytes = liveBytes;
        return new BaseStart(
                LogHead.STREAM_PREFIX + head.writer + "-base" + bases,
                head.nextSegment,
                head.loggedBytes,
                head.millis,
                liveBytes);
    }

    /** Makes the log continue a new base, none of whose snapshots may be beyond the present positions. */
    public void publish(
            BaseStart start, SortedMap<Integer, Integer> streams, long bytes, long nowMillis, Retention retention)
            throws IOException {
        if (head.base == null) {
            head.retainedMillis = head.millis;
        }
        writeSegment();
        head.history.close(nowMillis, true);
        head.base = new RestorePoint.Base(start.name(), streams, start.firstSegment(), bytes);
        head.loggedBytesAtBase = start.loggedBytes();
        head.history.open(start.millis(), nowMillis, Math.max(peakBytes, start.liveBytes()));
        head.history.prune(nowMillis, retention, limits);
        head.trimWriters();
        writeHead();
    }

    /** Returns the task that deletes unused streams for this writer. */
    public StreamSweep sweep() {
        return new StreamSweep(place, head.writer);
    }
}
