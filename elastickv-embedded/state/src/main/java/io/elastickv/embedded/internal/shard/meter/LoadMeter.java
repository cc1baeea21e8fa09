package io.elastickv.embedded.internal.shard.meter;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.embedded.internal.common.ServiceLoad;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Measures a replica's load: exact read and write counts per slot, bytes transferred, and the time spent applying
 * commands. Once per second, {@link #roll} folds the counts into exponentially weighted moving averages. Individual
 * keys are counted only in hot slots.
 *
 * <p>Counting takes a few nanoseconds and never blocks; see {@link SlotCounters}. The thread that requests a reading
 * computes it from the counts without disturbing the counting threads.
 *
 * <p>Only one in seven commands is timed, because reading the clock before and after a command costs more than all
 * other measurements of this class. Seven was chosen because typical workloads do not repeat in cycles of seven
 * commands. The timed commands are therefore not always of the same kind.
 */
public final class LoadMeter {

    /** The time constant of the short-term averages. */
    public static final double FAST_SECONDS = 3;

    /** The time constant of the long-term averages. */
    public static final double STEADY_SECONDS = 30;
    /**
     * The minimum length of a measurement interval, which normally lasts about one second. If a reading is requested
     * sooner, the current interval continues.
     */
    private static final long MIN_WINDOW_NANOS = 500_000_000L;
    /** Averages below this value are rounded to zero, which they would otherwise never reach. */
    private static final double NEGLIGIBLE = 1e-3;

    private static final byte[] LOCK_KEY = ServiceLoad.LOCK.toByteArray();

    private static final int TIMED_ONE_IN = 7;
    /**
     * The fixed part of the cap on one command's measured time. Each byte of the command adds
     * {@link #MAX_NANOS_PER_BYTE} to the cap. The cap is several times the typical time, so a longer measurement means
     * that the thread was preempted.
     *
     * <p>On a busy machine, a thread may be preempted for milliseconds while a command is being timed. Without a cap on
     * the measured time, that pause would count as the shard's work. The shard would look much busier than it is, and
     * the cluster would move it needlessly.
     */
    private static final long MAX_NANOS = 10_000;

    private static final long MAX_NANOS_PER_BYTE = 50;

    private LongSupplier nanoClock;
    private volatile SlotCounters counters;
    private volatile @Nullable HotSlots hot;
    /**
     * Whether this replica is the leader. Only the leader counts writes per key. Followers apply the same writes, so
     * their counts would be duplicates.
     */
    private volatile boolean leading;

    // Written by the apply thread only.
    private @Nullable Thread owner;
    private int untilTimed = TIMED_ONE_IN;
    private final AtomicLong applyNanos = new AtomicLong();

    @GuardedBy("this")
    private boolean begun;

    @GuardedBy("this")
    private long rolledNanos;

    @GuardedBy("this")
    private long[] lastReads;

    @GuardedBy("this")
    private long[] lastWrites;

    @GuardedBy("this")
    private long lastApplyNanos;

    @GuardedBy("this")
    private long lastChanges = -1;

    @GuardedBy("this")
    private double[] reads;

    @GuardedBy("this")
    private double[] writes;

    @GuardedBy("this")
    private double steadyReads;

    @GuardedBy("this")
    private double steadyWrites;

    @GuardedBy("this")
    private double readBytes;

    @GuardedBy("this")
    private double writeBytes;

    @GuardedBy("this")
    private double applying;

    @GuardedBy("this")
    private MeterReading reading = MeterReading.NONE;

    /** Creates a meter for the given range of slots. */
    public LoadMeter(int firstSlot, int lastSlot) {
        this(firstSlot, lastSlot, System::nanoTime);
    }

    /** Creates a meter that times commands with the given clock. */
    LoadMeter(int firstSlot, int lastSlot, LongSupplier nanoClock) {
        int size = lastSlot - firstSlot + 1;
        this.nanoClock = nanoClock;
        this.counters = new SlotCounters(firstSlot, size);
        this.lastReads = new long[size + 1];
        this.lastWrites = new long[size + 1];
        this.reads = new double[size];
        this.writes = new double[size];
    }

    /** Replaces the clock that times the commands. Must be called before the meter is shared. */
    public void timeWith(LongSupplier clock) {
        nanoClock = clock;
    }

    // ---- counting

    /** Records a read of a key. May be called from any thread. */
    public void read(int slot, byte[] key, int bytes) {
        count(slot, 1, bytes);
        HotSlots watched = hot;
        if (watched != null) {
            watched.offer(slot, key);
        }
    }

    /** Records one page of a scan as one read of {@code slot}, where the page starts. May be called from any thread. */
    public void scanned(int slot, long bytes) {
        count(slot, 1, bytes);
    }

    private void count(int slot, int count, long bytes) {
        if (Thread.currentThread() == owner) {
            counters.ownRead(slot, count, bytes);
        } else {
            counters.otherRead(slot, count, bytes);
        }
    }

    /** Records a write of a key, even if the write's condition was not met. Called on the apply thread. */
    public void wrote(int slot, byte[] key) {
        counters.ownWrite(slot, 1);
        HotSlots watched = hot;
        if (watched != null && leading) {
            watched.offer(slot, key);
        }
    }

    /** Records a command on a lock, a semaphore or an election. Called on the apply thread. */
    public void usedLock(int slot) {
        wrote(slot, LOCK_KEY);
    }

    /** Records a write that has no single key, such as a range delete. Called on the apply thread. */
    public void wrote(int slot) {
        counters.ownWrite(slot, 1);
    }

    /** Like {@link #wrote(int, byte[])}, but for several keys. An eviction mark is part of its key's write. */
    public void wrote(int slot, List<byte[]> keys) {
        for (byte[] key : keys) {
            if (HiddenKeys.spaceOf(key) != HiddenKeys.MARK) {
                wrote(slot, key);
            }
        }
    }

    /**
     * Marks the start of applying a command. Called on the apply thread.
     *
     * @return the value to pass to {@link #applied}
     */
    public long beginApply() {
        if (--untilTimed > 0) {
            return 0;
        }
        untilTimed = TIMED_ONE_IN;
        owner = Thread.currentThread();
        // The result must never be 0 here, because 0 means that the command is not timed.
        return nanoClock.getAsLong() | 1;
    }

    /** Records that a command of the given size was applied. {@code begin} is the result of {@link #beginApply}. */
    public void applied(long begin, int bytes) {
        counters.ownWriteBytes(bytes);
        if (begin != 0) {
            long nanos = Math.max(0, nanoClock.getAsLong() - begin);
            long cost = Math.min(nanos, MAX_NANOS + bytes * MAX_NANOS_PER_BYTE);
            applyNanos.setOpaque(applyNanos.getPlain() + cost * TIMED_ONE_IN);
        }
    }

    // ---- reading

    /**
     * Ends the current measurement interval if it is long enough, and returns the latest reading. The first call only
     * sets the baseline, because earlier counts come from replaying the log or loading a checkpoint. May be called from
     * any thread, and takes microseconds.
     *
     * @param nowNanos the monotonic time
     * @param leads whether this replica is the leader, in which case writes count toward hot slots and keys
     */
    public synchronized MeterReading roll(long nowNanos, boolean leads) {
        leading = leads;
        if (begun && nowNanos - rolledNanos < MIN_WINDOW_NANOS) {
            return reading;
        }
        SlotCounters present = counters;
        long changes = present.changes();
        if (changes == lastChanges && hot == null && reading.readsPerSecond() + reading.writesPerSecond() == 0) {
            // No slot has any load, so an idle shard need not visit its thousands of counters.
            averageTotals((nowNanos - rolledNanos) / 1e9, 0, 0, 0, 0, 0);
            rolledNanos = nowNanos;
            reading = read(0, 0, new int[0], new double[0], new double[0], List.of());
            return reading;
        }
        lastChanges = changes;
        long[] readSums = new long[present.size + 1];
        long[] writeSums = new long[present.size + 1];
        present.sumReads(readSums);
        present.sumWrites(writeSums);
        long applySum = applyNanos.getOpaque();
        if (begun) {
            average((nowNanos - rolledNanos) / 1e9, present, readSums, writeSums, applySum);
        }
        begun = true;
        rolledNanos = nowNanos;
        lastReads = readSums;
        lastWrites = writeSums;
        lastApplyNanos = applySum;
        return reading;
    }

    @GuardedBy("this")
    private void average(double seconds, SlotCounters present, long[] readSums, long[] writeSums, long applySum) {
        double fast = 1 - Math.exp(-seconds / FAST_SECONDS);
        int size = present.size;
        double[] inWindow = new double[size];
        double readTotal = 0;
        double writeTotal = 0;
        for (int i = 0; i < size; i++) {
            double readRate = (readSums[i] - lastReads[i]) / seconds;
            double writeRate = (writeSums[i] - lastWrites[i]) / seconds;
            reads[i] = toward(reads[i], readRate, fast);
            writes[i] = toward(writes[i], writeRate, fast);
            inWindow[i] = leading ? readRate + writeRate : readRate;
            readTotal += readRate;
            writeTotal += writeRate;
        }
        averageTotals(
                seconds,
                readTotal,
                writeTotal,
                readSums[size] - lastReads[size],
                writeSums[size] - lastWrites[size],
                applySum - lastApplyNanos);
        HotSlots watched = hot;
        List<MeterReading.Key> keys = watched == null ? List.of() : watched.keys();
        double total = leading ? readTotal + writeTotal : readTotal;
        HotSlots next = HotSlots.choose(watched, present.first, inWindow, total, 1 - fast);
        hot = next;
        int most = 0;
        for (int i = 1; i < size; i++) {
            most = inWindow[i] > inWindow[most] ? i : most;
        }
        int slot = present.first + most;
        // Withhold the per-slot rates if one slot has just begun to carry more than half of the load. The load balancer
        // gives such a slot its own shard only if the load comes from several keys, and this slot's keys have not been
        // counted yet. Without the rates, the balancer waits for a later reading.
        boolean keysUnknown = inWindow[most] > total / 2
                && next != null
                && next.watches(slot)
                && (watched == null || !watched.watches(slot));
        MeterReading all = read(present.first, keys);
        reading = keysUnknown ? all.withoutSlots() : all;
    }

    @GuardedBy("this")
    private void averageTotals(
            double seconds, double readRate, double writeRate, long bytesRead, long bytesWritten, long nanosApplied) {
        double fast = 1 - Math.exp(-seconds / FAST_SECONDS);
        double steady = 1 - Math.exp(-seconds / STEADY_SECONDS);
        steadyReads = toward(steadyReads, readRate, steady);
        steadyWrites = toward(steadyWrites, writeRate, steady);
        readBytes = toward(readBytes, bytesRead / seconds, fast);
        writeBytes = toward(writeBytes, bytesWritten / seconds, fast);
        applying = toward(applying, nanosApplied / seconds, fast);
    }

    private static double toward(double mean, double value, double weight) {
        double next = mean + (value - mean) * weight;
        return next < NEGLIGIBLE ? 0 : next;
    }

    @GuardedBy("this")
    private MeterReading read(int first, List<MeterReading.Key> keys) {
        int loaded = 0;
        double readTotal = 0;
        double writeTotal = 0;
        for (int i = 0; i < reads.length; i++) {
            loaded += reads[i] > 0 || writes[i] > 0 ? 1 : 0;
            readTotal += reads[i];
            writeTotal += writes[i];
        }
        int[] slots = new int[loaded];
        double[] slotReads = new double[loaded];
        double[] slotWrites = new double[loaded];
        int at = 0;
        for (int i = 0; i < reads.length; i++) {
            if (reads[i] > 0 || writes[i] > 0) {
                slots[at] = first + i;
                slotReads[at] = reads[i];
                slotWrites[at++] = writes[i];
            }
        }
        return read(readTotal, writeTotal, slots, slotReads, slotWrites, keys);
    }

    @GuardedBy("this")
    private MeterReading read(
            double readTotal,
            double writeTotal,
            int[] slots,
            double[] slotReads,
            double[] slotWrites,
            List<MeterReading.Key> keys) {
        return new MeterReading(
                readTotal,
                writeTotal,
                steadyReads,
                steadyWrites,
                readBytes,
                writeBytes,
                applying,
                slots,
                slotReads,
                slotWrites,
                keys);
    }

    // ---- splits and merges

    /**
     * Moves the slots from {@code firstSlot} on, with their measurements, to a new meter for the child shard of a
     * split. Called on the apply thread.
     *
     * @return the child's meter, which continues as if it had always measured these slots
     */
    public synchronized LoadMeter split(int firstSlot) {
        SlotCounters present = counters;
        int end = present.first + present.size;
        if (firstSlot <= present.first || firstSlot >= end) {
            throw new IllegalArgumentException("cannot split before slot " + firstSlot + ": the meter covers slots "
                    + present.first + "-" + (end - 1));
        }
        LoadMeter right = new LoadMeter(firstSlot, end - 1, nanoClock);
        double before = sum(reads, 0) + sum(writes, 0);
        double moved = sum(reads, firstSlot - present.first) + sum(writes, firstSlot - present.first);
        double part = before > 0 ? moved / before : (double) right.counters.size / present.size;
        right.copyFrom(this);
        cover(present.first, firstSlot - 1);
        right.shareOf(this, part);
        scale(1 - part);
        return right;
    }

    /**
     * Changes the range of slots that this meter covers. Slots that stay in the range keep their measurements. Called
     * on the apply thread.
     */
    public synchronized void cover(int firstSlot, int lastSlot) {
        SlotCounters present = counters;
        int size = lastSlot - firstSlot + 1;
        if (present.first == firstSlot && present.size == size) {
            return;
        }
        int from = present.first - firstSlot;
        lastReads = shifted(lastReads, from, size);
        lastWrites = shifted(lastWrites, from, size);
        reads = shifted(reads, from, size);
        writes = shifted(writes, from, size);
        HotSlots watched = hot;
        hot = watched == null ? null : watched.within(firstSlot, lastSlot);
        reading = read(
                firstSlot,
                reading.hotKeys().stream()
                        .filter(key -> key.slot() >= firstSlot && key.slot() <= lastSlot)
                        .toList());
        counters = present.covering(firstSlot, size, true);
    }

    /** Returns a count of the reads, which does not decrease when slots move to another shard. */
    public long totalReads() {
        return counters.totalReads();
    }

    /** Returns a count of the writes, which does not decrease when slots move to another shard. */
    public long totalWrites() {
        return counters.totalWrites();
    }

    /** Returns the reading of the last completed measurement interval. */
    public synchronized MeterReading lastReading() {
        return reading;
    }

    /** Copies the measurements of this meter's slots from {@code other}. */
    @SuppressWarnings("GuardedBy") // The caller holds the lock of the other meter.
    private synchronized void copyFrom(LoadMeter other) {
        SlotCounters theirs = other.counters;
        int first = counters.first;
        int size = counters.size;
        int from = theirs.first - first;
        counters = theirs.covering(first, size, false);
        begun = other.begun;
        leading = other.leading;
        rolledNanos = other.rolledNanos;
        lastReads = withoutBytes(shifted(other.lastReads, from, size));
        lastWrites = withoutBytes(shifted(other.lastWrites, from, size));
        reads = shifted(other.reads, from, size);
        writes = shifted(other.writes, from, size);
        HotSlots watched = other.hot;
        hot = watched == null ? null : watched.within(first, first + size - 1);
    }

    /**
     * Gives this meter a share of the shard-wide averages of {@code other}, such as the bytes per second. Each average
     * is multiplied by {@code part}. {@code part} is the fraction of the other meter's operations that went to this
     * meter's slots.
     */
    @SuppressWarnings("GuardedBy") // The caller holds the lock of the other meter.
    private synchronized void shareOf(LoadMeter other, double part) {
        steadyReads = other.steadyReads;
        steadyWrites = other.steadyWrites;
        readBytes = other.readBytes;
        writeBytes = other.writeBytes;
        applying = other.applying;
        scale(part);
    }

    private synchronized void scale(double part) {
        steadyReads *= part;
        steadyWrites *= part;
        readBytes *= part;
        writeBytes *= part;
        applying *= part;
        HotSlots watched = hot;
        reading = read(counters.first, watched == null ? List.of() : watched.keys());
    }

    private static double sum(double[] values, int from) {
        double sum = 0;
        for (int i = from; i < values.length; i++) {
            sum += values[i];
        }
        return sum;
    }

    /**
     * Copies {@code sums} into a new array for {@code size} slots, moving the count at index {@code i} to index
     * {@code i + by}. In both arrays, an extra last element holds the byte count of all slots together.
     */
    private static long[] shifted(long[] sums, int by, int size) {
        long[] moved = new long[size + 1];
        moved[size] = sums[sums.length - 1];
        int begin = Math.max(0, by);
        int end = Math.min(size, sums.length - 1 + by);
        if (begin < end) {
            System.arraycopy(sums, begin - by, moved, begin, end - begin);
        }
        return moved;
    }

    /**
     * Sets the byte count, which is the last element of {@code sums}, to zero. Bytes are not counted per slot, so a
     * split cannot divide the count between the two shards. The original shard keeps the bytes counted so far, and the
     * new shard starts at zero.
     */
    private static long[] withoutBytes(long[] sums) {
        sums[sums.length - 1] = 0;
        return sums;
    }

    private static double[] shifted(double[] values, int by, int size) {
        double[] moved = new double[size];
        int begin = Math.max(0, by);
        int end = Math.min(size, values.length + by);
        if (begin < end) {
            System.arraycopy(values, begin - by, moved, begin, end - begin);
        }
        return moved;
    }
}
