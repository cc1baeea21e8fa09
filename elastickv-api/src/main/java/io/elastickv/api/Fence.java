package io.elastickv.api;

/**
 * A fencing token, which identifies one grant of a lock, semaphore or leadership.
 *
 * <p>A holder can lose its lock without noticing, for example during a long garbage collection pause. A fence lets the
 * protected resource reject the writes of such a former holder. For writes to this store, pass the fence to
 * {@link Batch.Builder#require(Fence)} or {@link Transaction#require}. For an external resource, send the token with
 * each request, and make the resource reject any token lower than the highest token that it has seen.
 *
 * @param name the name of the lock, semaphore or election
 * @param token a number that is larger than the token of every earlier grant with the same name
 */
public record Fence(String name, long token) {}
