package io.elastickv.embedded.internal.storage.checkpoint;

/**
 * A range of slots that a shard has handed to another shard in a merge. The old owner still stores the entries of these
 * slots.
 *
 * @param epoch the old owner's ownership epoch directly after the handover; the epoch is a number that changes when a
 *     shard's slots change
 * @param slots the slots that were handed over
 * @param to the id of the shard that takes over the slots
 * @param versionFloor an upper bound for the versions of the entries in these slots; the receiving shard must assign
 *     higher versions to later writes
 */
public record GivenSlots(long epoch, SlotSpan slots, int to, long versionFloor) {}
