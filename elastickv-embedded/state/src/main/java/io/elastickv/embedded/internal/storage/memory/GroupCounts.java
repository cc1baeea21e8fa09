package io.elastickv.embedded.internal.storage.memory;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.storage.engine.ByteKey;
import io.elastickv.embedded.internal.storage.engine.StoredBytes;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.ToLongBiFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Counts the keys of each key group in a store, and records which slots hold keys of each group. A key group is one map
 * or one kind of system key (see {@link ReservedKeys#groupLength}). The size of a map is thus a sum of counters, and a
 * small map can be found without searching every slot.
 *
 * <p>Each key group has one counter for each block of 64 slots. A shard split therefore has to recount only the one
 * block that contains the split point.
 *
 * <p>Any number of threads may read the counts and add keys concurrently. A removal must not run concurrently with any
 * other change.
 */
final class GroupCounts {

    /** Returned instead of a slot if there is none. */
    static final int NONE = Integer.MAX_VALUE;

    static final int BLOCK_SLOTS = Long.SIZE;

    private static final int BLOCKS = KeySlot.COUNT / BLOCK_SLOTS;

    /** The approximate heap size of a group's hash map entry and object headers. */
    private static final int GROUP_OVERHEAD_BYTES = 224;

    /**
     * Counters are allocated for this many blocks of slots at a time, so that a map with few keys needs little memory.
     */
    private static final int CHUNK_BLOCKS = 16;

    private static final int CHUNK_BYTES = 32 + 2 * CHUNK_BLOCKS * Long.BYTES;

    /**
     * The counters of one key group, such as the keys of one map. The slots are divided into blocks of 64. Each block
     * has two longs: a bitmap of the slots that hold keys of the group, and the number of those keys.
     */
    private final class Group {
        private final AtomicReferenceArray<@Nullable AtomicLongArray> chunks =
                new AtomicReferenceArray<>(BLOCKS / CHUNK_BLOCKS);

        long occupiedSlots(int block) {
            return get(block, 0);
        }

        long count(int block) {
            return get(block, 1);
        }

        /**
         * Returns the first block of slots, at or after {@code first}, that holds a key of this group. Returns
         * {@link #BLOCKS} if there is no such block.
         */
        int nextBlock(int first) {
            int block = first;
            while (block < BLOCKS && occupiedSlots(block) == 0) {
                block = chunks.get(block / CHUNK_BLOCKS) == null
                        ? (block / CHUNK_BLOCKS + 1) * CHUNK_BLOCKS
                        : block + 1;
            }
            return block;
        }

        private long get(int block, int field) {
            AtomicLongArray chunk = chunks.get(block / CHUNK_BLOCKS);
            return chunk == null ? 0 : chunk.get(2 * (block % CHUNK_BLOCKS) + field);
        }

        /**
         * Records that keys were added to or removed from one block of 64 slots. {@code change} is added to the block's
         * key count. If {@code change} is positive, the slots in {@code slotBits} are marked as occupied. Otherwise
         * they are marked as empty.
         */
        void change(int block, long slotBits, long change) {
            AtomicLongArray chunk = chunk(block / CHUNK_BLOCKS);
            int at = 2 * (block % CHUNK_BLOCKS);
            chunk.accumulateAndGet(at, slotBits, change > 0 ? (old, bits) -> old | bits : (old, bits) -> old & ~bits);
            chunk.addAndGet(at + 1, change);
        }

        private AtomicLongArray chunk(int index) {
            if (chunks.get(index) == null && chunks.compareAndSet(index, null, new AtomicLongArray(2 * CHUNK_BLOCKS))) {
                account.add(CHUNK_BYTES);
            }
            return Objects.requireNonNull(chunks.get(index));
        }

        long chunkBytes() {
            return CHUNK_BYTES
                    * IntStream.range(0, chunks.length())
                            .filter(index -> chunks.get(index) != null)
                            .count();
        }
    }

    private final Map<ByteKey, Group> groups = new ConcurrentHashMap<>();
    private final StoredBytes.Account account = StoredBytes.HEAP.open();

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
                return new Group();
            });
        }
        group.change(block, slotBits, count);
    }

    /**
     * Subtracts {@code count} keys of one slot from a group's counter. {@code remaining} holds the keys that are left
     * in the slot.
     */
    void remove(byte[] prefix, int slot, long count, KeyTree remaining) {
        ByteKey name = new ByteKey(prefix);
        Group group = groups.get(name);
        int block = slot / BLOCK_SLOTS;
        // If no other slot of the block has keys of the group, as with a queue, the counter saves a search of the keys.
        boolean wereLast = (group != null && group.occupiedSlots(block) == (1L << slot))
                ? group.count(block) == count
                : remaining.count(KeyInterval.withPrefix(prefix)) == 0;
        remove(name, block, wereLast ? 1L << slot : 0, count);
    }

    private void remove(ByteKey prefix, int block, long slotBits, long count) {
        Group group = groups.get(prefix);
        if (group == null) {
            throw new IllegalStateException("a key was removed from a group that has no keys");
        }
        group.change(block, slotBits, -count);
        if (group.count(block) == 0 && nextSlot(group, 0) == NONE) {
            groups.remove(prefix);
            account.add(-bytesOf(prefix) - group.chunkBytes());
        }
    }

    /**
     * Moves the records of all slots from {@code firstSlot} upwards to another store's instance.
     *
     * @param counter returns the number of keys with a given prefix in a given slot
     */
    void moveTo(GroupCounts target, int firstSlot, ToLongBiFunction<byte[], Integer> counter) {
        groups.forEach((prefix, group) -> {
            for (int block = group.nextBlock(firstSlot / BLOCK_SLOTS);
                    block < BLOCKS;
                    block = group.nextBlock(block + 1)) {
                long occupied = group.occupiedSlots(block);
                long leaving = occupied & bitsFrom(firstSlot, block);
                if (leaving == 0) {
                    continue;
                }
                long count = leaving == occupied ? group.count(block) : 0;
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
        return group == null ? 0 : group.count(block);
    }

    /** Returns the first slot, starting at {@code slot}, in which a group has a key, or {@link #NONE}. */
    int nextSlot(byte[] prefix, int slot) {
        Group group = groups.isEmpty() ? null : groups.get(new ByteKey(prefix));
        return group == null ? NONE : nextSlot(group, slot);
    }

    private static int nextSlot(Group group, int slot) {
        for (int block = group.nextBlock(slot / BLOCK_SLOTS); block < BLOCKS; block = group.nextBlock(block + 1)) {
            long bits = group.occupiedSlots(block) & bitsFrom(slot, block);
            if (bits != 0) {
                return block * BLOCK_SLOTS + Long.numberOfTrailingZeros(bits);
            }
        }
        return NONE;
    }

    /** See {@link MemoryStore#mapPrefixes}. */
    List<byte[]> mapPrefixes(byte[] after, int limit) {
        TreeSet<byte[]> first = new TreeSet<>(Arrays::compareUnsigned);
        for (ByteKey prefix : groups.keySet()) {
            if (ReservedKeys.isOfMap(prefix.bytes) && Arrays.compareUnsigned(prefix.bytes, after) > 0) {
                first.add(prefix.bytes);
                if (first.size() > limit) {
                    first.pollLast();
                }
            }
        }
        return List.copyOf(first);
    }

    /** Removes the memory of this object from the total of stored bytes. Called when the store discards this object. */
    void release() {
        account.add(-account.bytes());
    }

    /**
     * Returns a mask for the bitmap of {@code block} that selects all slots from {@code slot} upwards. {@code block}
     * must be the block that contains {@code slot}, or a later block.
     */
    private static long bitsFrom(int slot, int block) {
        return block == slot / BLOCK_SLOTS ? -1L << slot : -1L;
    }

    private static long bytesOf(ByteKey prefix) {
        return (long) GROUP_OVERHEAD_BYTES + prefix.bytes.length;
    }
}
