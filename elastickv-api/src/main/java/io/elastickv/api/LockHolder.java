package io.elastickv.api;

/**
 * The leader of an election, or a holder of a lock or semaphore.
 *
 * @param node the name of the holder's node
 * @param fence the fence of the holder's grant
 * @param permits the number of permits that the holder has. A read lock counts as 1 permit. A write lock, a mutex and a
 *     leadership each count as {@link Integer#MAX_VALUE} permits.
 * @param value the value that the holder published when it {@linkplain Coordination#elect(String, Bytes,
 *     Election.Listener) entered the election}; empty if the holder published no value
 */
public record LockHolder(String node, Fence fence, int permits, Bytes value) {}
