package io.elastickv.api;

import java.util.concurrent.locks.Lock;

/**
 * A fair, reentrant lock that a thread holds, under a lease. If that was lost, locking it again and the last
 * {@link #unlock} throw {@link IllegalMonitorStateException}: somebody else may have held it meanwhile. It has no
 * conditions. Calls fail as those of {@link DistributedSemaphore}.
 */
public interface FencedLock extends Lock {
    /**
     * The fence of the calling thread's hold.
     *
     * @throws IllegalMonitorStateException if the thread has not locked it
     */
    Fence fence();

    /** As {@link Grant#isHeld}, for the calling thread. */
    boolean isHeldByCurrentThread();
}
