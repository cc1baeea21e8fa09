package io.elastickv.lua.internal.vm;

import io.elastickv.lua.internal.vm.LimitExceededException.Limit;
import java.util.function.LongSupplier;

/**
 * Enforces the time limit and the memory limit of one run. Not thread-safe.
 *
 * <p>Every loop whose length a script controls reports its steps, and the meter reads the clock after a fixed number of
 * steps.
 *
 * <p>The meter adds each allocation to a running total before the allocation happens. The total includes garbage, so a
 * high total does not end the script. Instead, when the total passes a threshold (the <em>allowance</em>), the meter
 * measures the memory that the script can still reach, and compares that amount with the limit. The next threshold is
 * set in proportion to the measured amount.
 *
 * <p>While a library function is building its result, no Lua value refers to that result yet, so a measurement of the
 * reachable memory would miss it. The function runs as part of the interpreter instruction that called it. The meter
 * therefore counts the bytes that instructions still in progress have allocated, and adds this count to each
 * measurement.
 */
public final class Meter implements AutoCloseable {

    /** The memory of a boxed number. */
    public static final int NUMBER_BYTES = 16;

    /** The memory of a string, apart from its characters. */
    public static final int STRING_BYTES = 44;

    private static final int STEPS_PER_CHECK = 128;

    /** The memory that a run may use without a reservation, so that large scripts cannot make small scripts fail. */
    private static final long UNRESERVED_BYTES = 256 << 10;

    private final LongSupplier clock;
    private final long deadlineNanos;
    private final long limitBytes;
    private final MemoryPool pool;
    private LongSupplier reachable = () -> 0;
    private int stepsLeft = STEPS_PER_CHECK;
    private long estimate;
    private long allowance;
    private long reserved;
    private long retained;

    /** The bytes that unfinished instructions have allocated. The interpreter lowers the value after an instruction. */
    long unfinished;

    /** Starts to meter a run. {@code clock} returns nanoseconds. */
    public Meter(LongSupplier clock, long timeLimitNanos, long limitBytes, MemoryPool pool) {
        this.clock = clock;
        this.deadlineNanos = clock.getAsLong() + timeLimitNanos;
        this.limitBytes = limitBytes;
        this.pool = pool;
        this.allowance = Math.min(limitBytes, UNRESERVED_BYTES);
    }

    void measureWith(LongSupplier reachable) {
        this.reachable = reachable;
    }

    /** Reports one small unit of work. */
    public void step() {
        if (--stepsLeft < 0) {
            endOfSteps();
        }
    }

    /** Reports work that is proportional to a number of bytes. */
    public void scan(long bytes) {
        stepsLeft -= (int) Math.min(STEPS_PER_CHECK, bytes >> 6);
        step();
    }

    private void endOfSteps() {
        stepsLeft = STEPS_PER_CHECK;
        checkTime();
        // Arithmetic does not report its boxed results, so each step counts as one number.
        estimate += STEPS_PER_CHECK * NUMBER_BYTES;
        if (estimate > allowance) {
            measure();
        }
    }

    /** Ends the run if its time is up. */
    public void checkTime() {
        if (clock.getAsLong() - deadlineNanos > 0) {
            throw new LimitExceededException(Limit.TIME);
        }
    }

    /** Reports memory that the caller is about to allocate. */
    public void allocate(long bytes) {
        if (bytes > limitBytes || bytes > Integer.MAX_VALUE - 64) {
            throw new LimitExceededException(Limit.MEMORY);
        }
        unfinished += bytes;
        estimate += bytes;
        if (estimate > allowance) {
            measure();
        }
    }

    /** Reports a string that the caller is about to create. */
    public void allocateString(long length) {
        allocate(STRING_BYTES + length);
        scan(length);
    }

    /** Reports that memory which the current instruction has allocated is garbage. */
    public void free(long bytes) {
        unfinished -= bytes;
    }

    /** Reports a change in the memory that the run holds outside the interpreter. The change may be negative. */
    public void retain(long bytes) {
        allocate(bytes);
        unfinished -= bytes;
        retained += bytes;
    }

    /** Returns the bytes in use, including garbage that has accumulated since the last measurement. */
    public long estimate() {
        return estimate;
    }

    /** Measures the reachable memory, and ends the run if the result exceeds a limit. */
    public void measure() {
        checkTime();
        estimate = reachable.getAsLong() + unfinished + retained;
        if (estimate > limitBytes) {
            throw new LimitExceededException(Limit.MEMORY);
        }
        // Headroom in proportion to the reachable memory keeps the cost of measuring constant per allocated byte.
        long tight = estimate + estimate / 8;
        long generous = Math.max(tight, Math.min(limitBytes, Math.max(UNRESERVED_BYTES, 2 * estimate)));
        if (!reserve(generous) && !reserve(tight)) {
            throw new LimitExceededException(Limit.SHARED_MEMORY);
        }
    }

    private boolean reserve(long newAllowance) {
        long wanted = Math.max(0, newAllowance - UNRESERVED_BYTES);
        if (wanted != reserved && !pool.resize(reserved, wanted)) {
            return false;
        }
        reserved = wanted;
        allowance = newAllowance;
        return true;
    }

    /** Returns the run's reservation to the pool. */
    @Override
    public void close() {
        reserve(0);
    }
}
