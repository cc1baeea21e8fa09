package io.elastickv.embedded.internal.storage.memory;

import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.storage.engine.ByteKey;
import io.elastickv.embedded.internal.storage.engine.StoredBytes;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.ToLongBiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Counts the keys of each group in a store, and records which slots hold any of them. A group is a map or a kind of
 * system key (see {@link ReservedKeys#groupLength}). With these records, the size of a map is a sum of counters, and a
 * small map is found without searching every slot.
 *
 * <p>There is one counter for each block of 64 slots, so that a split has to recount only the block that it divides.
 * Any threads may read and add keys concurrently, but a removal must not run concurrently with another change.
 */
final class GroupCounts {

    /** Returned instead of a slot if there is none. */
    static final int NONE = Integer.MAX_VALUE;

    static final int BLOCK_SLOTS = Long.SIZE;

    /** The approximate heap size of a group's hash map entry and object headers. */
    private static final int GROUP_OVERHEAD_BYTES = 176;

    /** The records of one group, with one array element for each block. */
    private record Group(AtomicLongArray occupiedSlots, AtomicLongArray counts) {}

    private final int firstBlock;
    private final int blocks;
    private final Map<ByteKey, Group> groups = new ConcurrentHashMap<>();
    private final StoredBytes.Account account = StoredBytes.HEAP.open();

    GroupCounts(int firstSlot, int lastSlot) {
        this.firstBlock = firstSlot / BLOCK_SLOTS;
        this.blocks = lastSlot / BLOCK_SLOTS - firstBlock + 1;
    }

    /** Returns the prefix that identifies the group of a key, or null if the key belongs to no group. */
    static byte @Nullable [] prefixOf(byte[] key) {
        int length = ReservedKeys.groupLength(key);
        return length == 0 ? null : Arrays.copyOf(key, length);
    }

    void add(byte[] prefix, int slot) {
        add(new ByteKey(prefix), slot / BLOCK_SLOTS, 1L << slot, 1);
    }

    private void add(ByteKey prefix, int block, long slotBits, long count) {
        Group group = groups.get(prefix);
        if (group == null) {
            group = groups.computeIfAbsent(prefix, same -> {
                account.add(bytesOf(prefix));
                return new Group(new AtomicLongArray(blocks), new AtomicLongArray(blocks));
            });
        }
        group.occupiedSlots.accumulateAndGet(block - firstBlock, slotBits, (before, more) -> before | more);
        group.counts.addAndGet(block - firstBlock, count);
    }

    /** Subtracts keys of one slot. {@code wereLast} says whether the slot has no further keys of the group. */
    void remove(byte[] prefix, int slot, long count, boolean wereLast) {
        remove(new ByteKey(prefix), slot / BLOCK_SLOTS, wereLast ? 1L << slot : 0, count);
    }

    private void remove(ByteKey prefix, int block, long slotBits, long count) {
        Group group = groups.get(prefix);
        if (group == null) {
            throw new IllegalStateException("a key was removed from a group that has no keys");
        }
        group.occupiedSlots.accumulateAndGet(block - firstBlock, slotBits, (before, fewer) -> before & ~fewer);
        if (group.counts.addAndGet(block - firstBlock, -count) == 0
                && nextSlot(group, (block + 1) * BLOCK_SLOTS) == NONE
                && nextSlot(group, firstBlock * BLOCK_SLOTS) == NONE) {
            groups.remove(prefix);
            account.add(-bytesOf(prefix));
        }
    }

    /**
     * Moves the records of all slots from {@code firstSlot} upwards to another store's instance.
     *
     * @param counter returns the number of keys with a given prefix in a given slot
     */
    void moveTo(GroupCounts target, int firstSlot, ToLongBiFunction<byte[], Integer> counter) {
        groups.forEach((prefix, group) -> {
            for (int block = firstSlot / BLOCK_SLOTS; block < firstBlock + blocks; block++) {
                long occupied = group.occupiedSlots.get(block - firstBlock);
                long leaving = occupied & bitsFrom(firstSlot, block);
                if (leaving == 0) {
                    continue;
                }
                long count = leaving == occupied ? group.counts.get(block - firstBlock) : 0;
                for (long bits = leaving; leaving != occupied && bits != 0; bits &= bits - 1) {
                    count += counter.applyAsLong(prefix.bytes, block * BLOCK_SLOTS + Long.numberOfTrailingZeros(bits));
                }
                target.add(prefix, block, leaving, count);
                remove(prefix, block, leaving, count);
            }
        });
    }

    /** Returns the number of keys that a group has in a block. */
    long count(byte[] prefix, int block) {
        Group group = groups.get(new ByteKey(prefix));
        return group == null ? 0 : group.counts.get(block - firstBlock);
    }

    /** Returns the first slot, starting at {@code slot}, in which a group has a key, or {@link #NONE}. */
    int nextSlot(byte[] prefix, int slot) {
        Group group = groups.get(new ByteKey(prefix));
        return group == null ? NONE : nextSlot(group, slot);
    }

    private int nextSlot(Group group, int slot) {
        for (int block = slot / BLOCK_SLOTS; block < firstBlock + blocks; block++) {
            long bits = group.occupiedSlots.get(block - firstBlock) & bitsFrom(slot, block);
            if (bits != 0) {
                return block * BLOCK_SLOTS + Long.numberOfTrailingZeros(bits);
            }
        }
        return NONE;
    }

    /** Stops counting this instance as stored data, because its store has discarded it. */
    void release() {
        account.add(-account.bytes());
    }

    /** Returns the bits that stand for {@code slot} and all later slots in the bitmap of a block at or after it. */
    private static long bitsFrom(int slot, int block) {
        return block == slot / BLOCK_SLOTS ? -1L << slot : -1L;
    }

    private long bytesOf(ByteKey prefix) {
        return GROUP_OVERHEAD_BYTES + prefix.bytes.length + 2L * blocks * Long.BYTES;
    }
}
