package io.elastickv.embedded.internal.storage.checkpoint;

/**
 * A range of slots that a shard has handed to another shard in a merge. The old owner still stores the entries of these
 * slots.
 *
 * @param epoch the epoch of the shard that gave up the slots, directly after the handover. A shard's epoch is a number
 *     that changes whenever the shard gains or loses slots.
 * @param slots the slots that were handed over
 * @param to the id of the shard that takes over the slots
 * @param versionFloor an upper bound for the versions of the entries in these slots; the receiving shard must assign
 *     higher versions to later writes
 */
public record GivenSlots(long epoch, SlotSpan slots, int to, long versionFloor) {}
