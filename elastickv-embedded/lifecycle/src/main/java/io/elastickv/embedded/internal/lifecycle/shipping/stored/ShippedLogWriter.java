package io.elastickv.embedded.internal.lifecycle.shipping.stored;

import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.shared.MeetingStore;
import java.io.IOException;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Appends to the shipped log, and maintains its bases and states. A new writer changes the head and the next tail
 * record, so no earlier writer can append afterwards.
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

    private final Environment environment;
    private final LogLimits limits;
    private final LogAppender appender;
    private final ShippedLog log;
    private final LogHead head;
    private final String previousWriter;

    private int bases;

    /** The largest size of the data since the last call of {@link #beginBase}. */
    private long peakBytes;

    private ShippedLogWriter(ShippedLog log, MeetingStore.@Nullable Entry headEntry, Environment environment) {
        this.environment = environment;
        this.limits = environment.adapt(LogLimits.class, LogLimits.DEFAULT);
        this.appender = new LogAppender(log, headEntry, limits, environment);
        this.log = log;
        this.head = log.head;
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
        return open(place, environment, authority, replacesDamage, false);
    }

    private static ShippedLogWriter open(
            MeetingStore place, Environment environment, Authority authority, boolean replacesDamage, boolean restores)
            throws IOException {
        MeetingStore.Entry entry = place.read(LogHead.NAME).orElse(null);
        // A successor replaces the head after this node has lost its authority. Checking after the read therefore
        // suffices, however long this thread is paused.
        authority.check();
        ShippedLog log = restores ? ShippedLog.withHead(place, entry) : ShippedLog.trustingHead(place, entry);
        if (log.lacksHead && !replacesDamage) {
            throw log.damage().orElseThrow();
        }
        ShippedLogWriter writer = new ShippedLogWriter(log, entry, environment);
        log.head.epoch++;
        String id = log.head.epoch + "-" + environment.randomHex(6);
        writer.appender.tail.seal(log.readTail(new TailReader(place, environment)), id);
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
        writer.appender.writeHead();
        return writer;
    }

    /** Like {@code open}, but spends one more request to detect an outdated head, which no replica can make up for. */
    public static ShippedLogWriter openToRestore(
            MeetingStore place, Environment environment, Authority authority, boolean replacesDamage)
            throws IOException {
        return open(place, environment, authority, replacesDamage, true);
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
        appender.uploads.executor = executor;
    }

    /** Returns whether this writer directly follows {@code earlier}, and has found all its segments. */
    public boolean continues(ShippedLogWriter earlier) {
        return previousWriter.equals(earlier.head.writer) && appender.storedRevision > earlier.appender.storedRevision;
    }

    /** Adds an encoded {@linkplain LogItems#run run} to the batch. */
    public void add(byte[] run) throws IOException {
        appender.add(run);
    }

    /** Drops the unfinished batch. Returns false if the writer must be opened again for that. */
    public boolean abandonBatch() {
        return appender.abandonBatch();
    }

    /** Ends the batch with a cut, and stores the batch. */
    public void commit(long millis, Map<Integer, Position> changed, Collection<Integer> ended) throws IOException {
        appender.endBatch(millis, changed, ended);
        appender.store();
    }

    /** Ends the batch with a cut, which is stored together with later batches. */
    public void defer(long millis, Map<Integer, Position> changed, Collection<Integer> ended) {
        if (!hasDeferred()) {
            appender.storedPositions = new TreeMap<>(head.positions);
        }
        appender.endBatch(millis, changed, ended);
    }

    /** Records a jump of the wall clock as three empty cuts: two at the former time, and one at the new time. */
    public void commitClockJump(long formerMillis, long millis) throws IOException {
        defer(formerMillis, Map.of(), List.of());
        defer(formerMillis, Map.of(), List.of());
        commit(millis, Map.of(), List.of());
    }

    public boolean hasDeferred() {
        return appender.storedPositions != null;
    }

    /** Returns the positions without the deferred batches. */
    public Map<Integer, Position> storedPositions() {
        return Objects.requireNonNullElse(appender.storedPositions, log.positions());
    }

    /**
     * Stores the deferred batches, on other threads if they are large. No batch may be unfinished.
     *
     * @param onStored runs on any thread once all batches so far are stored
     * @return false if nothing was done, because earlier batches are still being stored
     */
    public boolean storeDeferred(Runnable onStored) throws IOException {
        return appender.storeDeferred(onStored);
    }

    /** Stores the batch as the first one of a restored cluster, whose groups have exactly these positions. */
    public void commitAs(String cluster, Map<Integer, Position> positions) throws IOException {
        head.cluster = cluster;
        head.positions.clear();
        head.positions.putAll(positions);
        appender.writeHead();
    }

    /**
     * Checks whether the meeting place has lost recent writes, as after a restore. Call periodically.
     *
     * @param background reads the new tail records, so that the next batches need not wait; see {@link #isDoubted}
     */
    public void verify(Executor background) throws IOException {
        appender.verify(background);
    }

    /** Returns whether {@link #settle} is necessary, because a tail record could not be verified. */
    public boolean isDoubted() {
        return appender.doubted;
    }

    /** Empties the tail. The compare-and-set also proves that the meeting place has not lost any batch. */
    public void settle() throws IOException {
        appender.writeHead();
        if (appender.doubted) {
            appender.doubted = false;
            appender.tail.distrust();
        }
    }

    /**
     * Replaces a damaged record, or notes that the states with a damaged stream cannot be restored.
     *
     * @return false if the damage no longer matters
     */
    public boolean handle(DamagedLogException damage) throws IOException {
        if (StreamName.parse(damage.part()) == null) {
            appender.doubted = true;
        } else if (!head.history.markDamaged(damage.part())) {
            return false;
        }
        settle();
        return true;
    }

    /** Reads the records beyond the tail again before they end it, where their damage would make a kill a loss. */
    public void distrustUnusedTail() {
        if (head.isComplete()) {
            appender.tail.distrustUnused();
        }
    }

    /** Begins to erase the tail records that still hold batches from before the last segment. */
    public void beginErasing() {
        appender.tail.beginErasing();
    }

    /** Handles one record for {@link #beginErasing}, and returns false if none can be handled now. */
    public boolean eraseNext() throws IOException {
        return appender.eraseNext();
    }

    /** Keeps the present state as an older state if the interval has passed, and returns whether it has. */
    public boolean retainIfDue(long nowMillis, Retention retention) throws IOException {
        if (head.base == null || Math.abs(nowMillis - head.retainedMillis) < retention.intervalMillis()) {
            return false;
        }
        retainPresent(nowMillis);
        head.history.prune(nowMillis, retention, limits);
        appender.writeHead();
        return true;
    }

    /** Drops the expired states, and returns whether there were any. */
    public boolean expire(long nowMillis, Retention retention) throws IOException {
        boolean expired = head.history.prune(nowMillis, retention, limits);
        if (expired) {
            appender.writeHead();
        }
        return expired;
    }

    private void retainPresent(long nowMillis) throws IOException {
        appender.writeSegment(false);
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
            appender.writeHead(); // Otherwise, the base's first segment would keep earlier values.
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
        appender.writeSegment(false);
        head.history.close(nowMillis, true);
        head.base = new RestorePoint.Base(start.name(), streams, start.firstSegment(), bytes);
        head.loggedBytesAtBase = start.loggedBytes();
        head.history.open(start.millis(), nowMillis, Math.max(peakBytes, start.liveBytes()));
        head.history.prune(nowMillis, retention, limits);
        head.trimWriters();
        appender.writeHead();
    }

    /** Returns the task that deletes unused streams for this writer. */
    public StreamSweep sweep() {
        return new StreamSweep(log.place, environment, head.writer);
    }
}
