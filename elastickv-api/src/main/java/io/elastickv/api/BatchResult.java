package io.elastickv.api;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * The result of executing a {@link Batch}. Each step has a {@link WriteResult}, whose meaning depends on the kind of
 * step:
 *
 * <ul>
 *   <li>For a get step, {@code applied} is true if the key exists, and {@code previous} holds the value that was read.
 *   <li>For an increment step that took effect, {@code previous} holds the <em>new</em> value of the counter, despite
 *       its name.
 *   <li>For a put, delete or expire, {@code applied} is true if the step took effect.
 * </ul>
 *
 * @param applied whether all requirements held, so that the steps ran
 * @param results the result of each step, in order; empty if the batch was not applied
 */
public record BatchResult(boolean applied, List<WriteResult> results) {
    /**
     * Marks the result of a batch that failed because a required lock was no longer held. {@link #fenceLost} checks
     * whether {@code results} is this particular empty list. A boolean field would be simpler, but adding a component
     * to this public record would break existing programs.
     */
    private static final List<WriteResult> FENCE_LOST = Collections.unmodifiableList(new ArrayList<>());

    /**
     * Returns the result of a batch that was not applied because a required lock, permit or leadership was no longer
     * held.
     *
     * @return a result whose {@link #fenceLost} method returns {@code true}
     */
    public static BatchResult ofLostFence() {
        return new BatchResult(false, FENCE_LOST);
    }

    /**
     * Returns whether the batch was not applied and has lost a {@link Fence}. A fence requires that a lock, permit or
     * leadership is still held. The fence is lost when that is no longer true.
     *
     * <p>If this method returns true, repeating the batch cannot succeed. Other requirements of the batch may have
     * failed too. {@link #equals} ignores the result of this method.
     *
     * @return {@code true} if a required fence is known to be lost
     */
    @SuppressWarnings("ReferenceEquality") // See FENCE_LOST.
    public boolean fenceLost() {
        return !applied && results == FENCE_LOST;
    }
}
