package io.elastickv.api;

/**
 * Proof of a grant. A resource that refuses tokens below the highest it has seen is safe from a former holder that
 * still believes in its lock; the store checks it with {@link Batch.Builder#require(Fence)} and
 * {@link Transaction#require}.
 *
 * @param name of the lock, semaphore or election
 * @param token larger than that of every earlier grant of this name
 */
public record Fence(String name, long token) {}
