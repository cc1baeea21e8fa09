package io.elastickv.api;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * The result of executing a {@link Batch}. Each step has a {@link WriteResult}, whose meaning depends on the kind of
 * step:
 *
 * <ul>
 *   <li>For a get, {@code applied} is true if the key exists, and {@code previous} is the value that was read.
 *   <li>For an increment that took effect, {@code previous} is the <em>new</em> value of the counter.
 *   <li>For a put, delete or expire, {@code applied} is true if the step took effect.
 * </ul>
 *
 * @param applied whether all requirements held, so that the steps ran
 * @param results the result of each step, in order; empty if the batch was not applied
 */
public record BatchResult(boolean applied, List<WriteResult> results) {
    /** The identity of this empty list marks a lost fence, because a released record cannot gain a component. */
    private static final List<WriteResult> FENCE_LOST = Collections.unmodifiableList(new ArrayList<>());

    /**
     * Returns the result of a batch that was not applied because a fence was lost.
     *
     * @return a result whose {@link #fenceLost} method returns {@code true}
     */
    public static BatchResult ofLostFence() {
        return new BatchResult(false, FENCE_LOST);
    }

    /**
     * Returns whether the batch was not applied and requires a {@link Fence} whose grant has ended. Repeating such a
     * batch cannot succeed. Other requirements of the batch may have failed too. {@link #equals} ignores this property.
     *
     * @return {@code true} if a required fence is known to be lost
     */
    @SuppressWarnings("ReferenceEquality") // See FENCE_LOST.
    public boolean fenceLost() {
        return !applied && results == FENCE_LOST;
    }
}
