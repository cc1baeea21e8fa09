package io.elastickv.embedded.internal.heap;

import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Counts the heap that one owner holds, and tells the owner how much it may hold. The owner decides what happens at the
 * limit, such as waiting, refusing or evicting. An account needs no closing. Thread-safe.
 */
public final class HeapAccount {
    /** The budget learns of changes in steps of 64 KiB, so that small requests change no state of the whole JVM. */
    private static final long STEP_MASK = -(64L << 10);

    final HeapUse use;
    final AtomicLong held = new AtomicLong();

    private final HeapBudget budget;
    private final long maxBytes;

    /** The limit never falls below this amount. */
    private final long guaranteedBytes;

    private volatile @Nullable Runnable release;

    HeapAccount(HeapBudget budget, HeapUse use, long maxBytes) {
        this.budget = budget;
        this.use = use;
        this.maxBytes = maxBytes;
        this.guaranteedBytes = Math.min(maxBytes, budget.leastShareBytes);
    }

    /** Opens an account in the JVM's budget. The limit is {@code maxBytes} for as long as the heap has room. */
    public static HeapAccount open(HeapUse use, long maxBytes) {
        return HeapBudget.JVM.open(use, maxBytes);
    }

    /** Returns the number of bytes that the account holds. */
    public long bytes() {
        return held.get();
    }

    /** Returns the limit that applies while the heap has room. */
    public long maxBytes() {
        return maxBytes;
    }

    /** Returns the number of bytes that the account may hold now. The limit may fall below {@link #bytes}. */
    public long limit() {
        return Math.min(maxBytes, budget.shareOf(use, claim(use, bytes())));
    }

    /** Returns the size that the account could reach at the expense of all others, for a call that must complete. */
    public long utmostBytes() {
        return budget.utmostOf(use, claim(use, bytes()));
    }

    /** Returns whether the account holds more than its limit. */
    public boolean isExceeded() {
        return !allows(bytes());
    }

    /** Returns whether the account may hold the given total. Small totals are decided without asking the budget. */
    public boolean allows(long totalBytes) {
        return totalBytes <= guaranteedBytes || totalBytes <= limit();
    }

    /** Counts bytes whether or not they fit, and returns the new total. A negative number releases bytes. */
    public long add(long bytes) {
        long total = held.addAndGet(bytes);
        report(total - bytes, total);
        return total;
    }

    /** Replaces the count, for an owner that keeps its own total. */
    public void set(long bytes) {
        report(held.getAndSet(bytes), bytes);
    }

    /** Counts bytes if they fit, and returns whether they did. Any amount fits into an empty account. */
    public boolean tryAdd(long bytes) {
        long total = add(bytes);
        if (total > bytes && !allows(total)) {
            add(-bytes);
            return false;
        }
        return true;
    }

    /**
     * Sets the action that frees memory if the limit falls below the count. The action runs on a node's control thread,
     * and must not block.
     */
    public void whenExceeded(Runnable action) {
        release = action;
    }

    void releaseExcess() {
        Runnable action = release;
        if (action != null && isExceeded()) {
            action.run();
        }
    }

    private void report(long before, long after) {
        if (((before ^ after) & STEP_MASK) != 0) {
            budget.changeClaims(claim(use, after) - claim(use, before));
        }
    }

    /** Returns the heap that the budget sets aside for an account that holds the given bytes. */
    static long claim(HeapUse use, long bytes) {
        return use.copies * (bytes & STEP_MASK);
    }
}
