package io.elastickv.embedded.internal.placement.load;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.shard.meter.MeterReading;
import java.util.ArrayList;
import java.util.List;

/**
 * Encodes and decodes a {@link LoadReport} as a version byte followed mainly by varints. A replica's rates, such as its
 * reads per second, are stored in units of 0.01. A slot's rates are stored in units of 0.1. Each slot number is stored
 * as the difference from the previous slot number.
 *
 * <p>An encoded report omits the slots whose rates round to zero, so its size depends on the number of busy slots. A
 * report with 10,000 busy slots takes 50 KB.
 *
 * <p>The node's utilization (the fraction of its capacity in use) is stored in six spare bits of each replica's flags
 * byte. Every replica carries the same value.
 *
 * <p>The utilization is stored in spare bits so that older nodes can still read the report. The utilization was added
 * without a new format version. Older nodes would reject an extra field at the end of the report, but they ignore the
 * six spare bits of a flags byte.
 */
public final class LoadReportCodec {

    private static final int VERSION = 1;
    private static final int LEADS = 1;
    private static final int CAUGHT_UP = 2;
    /**
     * The position of the node's utilization in a replica's flags byte. The utilization, a number from 0 to 1, occupies
     * the upper six bits as {@code 1 + round(utilization * USE_STEPS)}. The stored value 0 means "unknown".
     */
    private static final int USE_SHIFT = 2;

    private static final int USE_STEPS = 62;

    private static final int MAX_NAME_BYTES = 1024;
    private static final int MAX_KEY_BYTES = 1 << 20;
    private static final int KEYS_PER_SLOT = 3;
    private static final double SHARES = 10_000;

    private LoadReportCodec() {}

    /** Returns the encoded form of the report. */
    public static byte[] encode(LoadReport report) {
        return ByteWriter.encode(out -> write(report, out));
    }

    private static void write(LoadReport report, ByteWriter out) {
        out.putByte(VERSION);
        out.putBytes(report.node().getBytes(UTF_8));
        out.putVarint(report.wallMillis());
        out.putVarint(report.freeBytes());
        out.putVarint(report.replicas().size());
        int use = encodeUse(report.utilization()) << USE_SHIFT;
        for (LoadReport.Replica replica : report.replicas()) {
            out.putVarint(replica.shard());
            out.putByte((replica.leads() ? LEADS : 0) | (replica.caughtUp() ? CAUGHT_UP : 0) | use);
            out.putVarint(replica.term());
            out.putVarint(replica.entries());
            out.putVarint(replica.sizeBytes());
            encode(replica.reading(), out);
        }
    }

    private static int encodeUse(double use) {
        return Double.isNaN(use) ? 0 : 1 + (int) Math.round(Math.max(0, Math.min(1, use)) * USE_STEPS);
    }

    private static double decodeUse(int use) {
        return use == 0 ? Double.NaN : (use - 1.0) / USE_STEPS;
    }

    private static void encode(MeterReading reading, ByteWriter out) {
        putRate(out, reading.readsPerSecond(), 100);
        putRate(out, reading.writesPerSecond(), 100);
        putRate(out, reading.steadyReadsPerSecond(), 100);
        putRate(out, reading.steadyWritesPerSecond(), 100);
        putRate(out, reading.readBytesPerSecond(), 100);
        putRate(out, reading.writeBytesPerSecond(), 100);
        putRate(out, reading.applyNanosPerSecond(), 100);
        int[] slots = reading.slots();
        int reportable = 0;
        for (int i = 0; i < slots.length; i++) {
            reportable += hasReportableLoad(reading, i) ? 1 : 0;
        }
        out.putVarint(reportable);
        int before = 0;
        for (int i = 0; i < slots.length; i++) {
            if (hasReportableLoad(reading, i)) {
                out.putVarint(slots[i] - before);
                before = slots[i];
                putRate(out, reading.slotReads()[i], 10);
                putRate(out, reading.slotWrites()[i], 10);
            }
        }
        List<MeterReading.Key> keys = hottestPerSlot(reading.hotKeys());
        out.putVarint(keys.size());
        for (MeterReading.Key key : keys) {
            out.putVarint(key.slot());
            putRate(out, key.shareOfSlot(), SHARES);
            out.putBytes(key.key());
        }
    }

    private static boolean hasReportableLoad(MeterReading reading, int i) {
        return reading.slotReads()[i] >= 0.05 || reading.slotWrites()[i] >= 0.05;
    }

    /** Returns the hottest few keys of each slot. The input must be grouped by slot, with the hottest keys first. */
    private static List<MeterReading.Key> hottestPerSlot(List<MeterReading.Key> keys) {
        List<MeterReading.Key> hottest = new ArrayList<>();
        int slot = -1;
        int ofSlot = 0;
        for (MeterReading.Key key : keys) {
            ofSlot = key.slot() == slot ? ofSlot + 1 : 1;
            slot = key.slot();
            if (ofSlot <= KEYS_PER_SLOT) {
                hottest.add(key);
            }
        }
        return hottest;
    }

    /**
     * Decodes the output of {@link #encode}.
     *
     * @throws IllegalArgumentException if the bytes are corrupt or have an unsupported format version
     */
    public static LoadReport decode(byte[] bytes) {
        return ByteReader.decode("a load report", bytes, in -> read(in.expectVersion(VERSION)));
    }

    private static LoadReport read(ByteReader in) {
        String node = new String(in.getBytes(MAX_NAME_BYTES), UTF_8);
        long wallMillis = in.getNonNegative();
        long freeBytes = in.getNonNegative();
        int count = in.getCount(12);
        List<LoadReport.Replica> replicas = new ArrayList<>(count);
        int use = 0;
        for (int i = 0; i < count; i++) {
            int shard = in.getVarint(Integer.MAX_VALUE);
            int flags = in.getByte();
            use = flags >> USE_SHIFT;
            replicas.add(new LoadReport.Replica(
                    shard,
                    in.getNonNegative(),
                    (flags & LEADS) != 0,
                    (flags & CAUGHT_UP) != 0,
                    in.getNonNegative(),
                    in.getNonNegative(),
                    decodeReading(in)));
        }

        return new LoadReport(node, wallMillis, freeBytes, decodeUse(use), replicas);
    }

    private static MeterReading decodeReading(ByteReader in) {
        double[] totals = new double[7];
        for (int i = 0; i < totals.length; i++) {
            totals[i] = getRate(in, 100);
        }
        int count = in.getCount(3);
        int[] slots = new int[count];
        double[] reads = new double[count];
        double[] writes = new double[count];
        int slot = 0;
        for (int i = 0; i < count; i++) {
            int step = in.getVarint(KeySlot.COUNT - 1);
            if (step == 0 && i > 0) {
                throw new IllegalArgumentException("slot " + slot + " occurs twice");
            }
            slot += step;
            slots[i] = slot;
            reads[i] = getRate(in, 10);
            writes[i] = getRate(in, 10);
        }
        if (slot >= KeySlot.COUNT) {
            throw new IllegalArgumentException("slot " + slot + " is out of range");
        }
        List<MeterReading.Key> keys = in.getList(in.getCount(3), () -> {
            int keySlot = in.getVarint(KeySlot.COUNT - 1);
            double share = getRate(in, SHARES);
            return new MeterReading.Key(keySlot, in.getBytes(MAX_KEY_BYTES), share);
        });
        return new MeterReading(
                totals[0], totals[1], totals[2], totals[3], totals[4], totals[5], totals[6], slots, reads, writes,
                keys);
    }

    private static void putRate(ByteWriter out, double value, double scale) {
        out.putVarint(Math.max(0, Math.round(value * scale)));
    }

    private static double getRate(ByteReader in, double scale) {
        return in.getNonNegative() / scale;
    }
}
