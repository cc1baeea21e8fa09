package io.elastickv.api;

/**
 * The leader of an election, or a holder of a lock or semaphore.
 *
 * @param node the name of the holder's node
 * @param fence the fence of the holder's grant
 * @param permits the number of permits that the grant covers; 1 for a read lock, and {@link Integer#MAX_VALUE} for a
 *     write lock, a mutex or a leadership
 * @param value the value with which the holder {@linkplain Coordination#elect(String, Bytes, Election.Listener)
 *     campaigned}, or an empty value
 */
public record LockHolder(String node, Fence fence, int permits, Bytes value) {}
