package io.elastickv.embedded.internal.shard.meter;

import java.util.List;

/**
 * The load of a replica, as measured by the replica's {@link LoadMeter}. Rates are averages over about three seconds
 * unless stated otherwise. The arrays in a reading belong to the caller that obtained the reading.
 *
 * @param readsPerSecond the rate of reads that this replica served
 * @param writesPerSecond the rate of applied writes
 * @param steadyReadsPerSecond the read rate, averaged over about 30 seconds
 * @param steadyWritesPerSecond the write rate, averaged over about 30 seconds
 * @param readBytesPerSecond the bytes of keys and values read per second
 * @param writeBytesPerSecond the bytes of commands applied per second
 * @param applyNanosPerSecond the time spent applying commands, in nanoseconds per second
 * @param slots the slots that have any load, in ascending order. The array is empty for one measurement interval after
 *     a single slot begins to carry more than half of the load. The meter needs that interval to count the accesses to
 *     the slot's keys.
 * @param slotReads the reads per second of each element of {@code slots}
 * @param slotWrites the writes per second of each element of {@code slots}
 * @param hotKeys the most frequently used keys of the hot slots
 */
public record MeterReading(
        double readsPerSecond,
        double writesPerSecond,
        double steadyReadsPerSecond,
        double steadyWritesPerSecond,
        double readBytesPerSecond,
        double writeBytesPerSecond,
        double applyNanosPerSecond,
        int[] slots,
        double[] slotReads,
        double[] slotWrites,
        List<Key> hotKeys) {

    /** A reading without any load. */
    public static final MeterReading NONE =
            new MeterReading(0, 0, 0, 0, 0, 0, 0, new int[0], new double[0], new double[0], List.of());

    /** Returns a copy without the per-slot rates. */
    MeterReading withoutSlots() {
        return new MeterReading(
                readsPerSecond,
                writesPerSecond,
                steadyReadsPerSecond,
                steadyWritesPerSecond,
                readBytesPerSecond,
                writeBytesPerSecond,
                applyNanosPerSecond,
                NONE.slots,
                NONE.slotReads,
                NONE.slotWrites,
                hotKeys);
    }

    /**
     * A frequently used key.
     *
     * @param slot the key's slot
     * @param key the key; must not be modified
     * @param shareOfSlot a lower bound for the key's share of the slot's operations that this replica counted
     */
    public record Key(int slot, byte[] key, double shareOfSlot) {}
}
