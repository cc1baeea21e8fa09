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
     * Returns whether the batch was rejected because the caller no longer holds a lock, permit or leadership. A batch
     * states such a requirement with a {@link Fence}.
     *
     * <p>Once the lock, permit or leadership is lost, repeating the same batch cannot succeed. The batch may also have
     * failed other conditions, such as an expected value of a key. {@link #equals} does not distinguish a lost fence
     * from any other reason for rejecting a batch.
     *
     * @return {@code true} if a required fence is known to be lost
     */
    @SuppressWarnings("ReferenceEquality") // See FENCE_LOST.
    public boolean fenceLost() {
        return !applied && results == FENCE_LOST;
    }
}
