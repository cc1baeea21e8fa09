package io.elastickv.embedded.internal.storage.checkpoint;

/**
 * A range of slots that a shard has handed to another shard in a merge, but whose entries the shard still stores.
 *
 * @param epoch the ownership epoch that the shard entered when it handed the slots over
 * @param slots the slots that were handed over
 * @param to the id of the shard that takes over the slots
 * @param versionFloor an upper bound for the versions of the entries in these slots; the receiving shard must assign
 *     higher versions to later writes
 */
public record GivenSlots(long epoch, SlotSpan slots, int to, long versionFloor) {}
