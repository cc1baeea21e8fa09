package io.elastickv.api;

import java.util.List;

/**
 * A lock, semaphore or election that is in use, as listed by {@link ClusterAdmin#locks}.
 *
 * @param name the name of the lock, semaphore or election
 * @param holders the holders, starting with the holder that was granted first
 * @param waiters the number of requests that are waiting
 */
public record LockInfo(String name, List<LockHolder> holders, int waiters) {}
