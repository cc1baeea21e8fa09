package io.elastickv.api;

/**
 * A fencing token, which identifies one grant of a lock, semaphore or leadership.
 *
 * <p>A holder can lose a lock without noticing, for example during a long garbage collection pause. A fencing token
 * lets the resource that the lock protects reject the writes of such a former holder.
 *
 * <p>To protect writes to this store with a fencing token, pass the {@code Fence} to
 * {@link Batch.Builder#require(Fence)} or {@link Transaction#require}.
 *
 * <p>To protect an external resource with a fencing token, send the token with each request. The resource must remember
 * the highest token that it has seen, and reject requests with a lower token.
 *
 * @param name the name of the lock, semaphore or election
 * @param token a number that increases each time that the lock, semaphore or leadership with this name is granted
 */
public record Fence(String name, long token) {}
