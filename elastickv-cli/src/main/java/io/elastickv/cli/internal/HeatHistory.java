package io.elastickv.cli.internal;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The load on the slots over time. Each row is one sample, and each column covers a range of adjacent slots. Not
 * thread-safe.
 */
public final class HeatHistory {

    /** One sample. Each load is the total number of operations per second on the slots of a column. */
    public record Row(Instant time, double[] loads) {}

    private final int columns;
    private final List<Row> rows = new ArrayList<>();

    public HeatHistory(int columns) {
        this.columns = columns;
    }

    /** Adds a sample. {@code slotLoads} has one value per slot. */
    public Row add(Instant time, double[] slotLoads) {
        double[] sums = new double[columns];
        for (int slot = 0; slot < slotLoads.length; slot++) {
            sums[(int) ((long) slot * columns / slotLoads.length)] += slotLoads[slot];
        }
        Row row = new Row(time, sums);
        rows.add(row);
        return row;
    }

    /** Returns the rows in the order in which they were added. */
    public List<Row> rows() {
        return rows;
    }

    /** Returns the highest load of any column in any row. */
    public double most() {
        return rows.stream().flatMapToDouble(row -> Arrays.stream(row.loads())).reduce(0, Math::max);
    }

    /**
     * Maps a load to a heat between 0 and 1. The scale is logarithmic and covers three orders of magnitude below
     * {@code most}, so that a tenth of the highest load is still clearly visible.
     */
    public static double heat(double load, double most) {
        if (load <= 0 || most <= 0) {
            return 0;
        }
        return Math.max(0.05, Math.min(1, 1 + Math.log10(load / most) / 3));
    }
}
