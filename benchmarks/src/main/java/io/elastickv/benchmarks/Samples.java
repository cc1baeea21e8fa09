package io.elastickv.benchmarks;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** What several rounds have measured of one thing. */
final class Samples {

    private final List<Double> values = new ArrayList<>();

    void add(double value) {
        values.add(value);
        values.sort(null);
    }

    double median() {
        return (values.get((values.size() - 1) / 2) + values.get(values.size() / 2)) / 2;
    }

    /** The median, and in brackets the least and the most. */
    @Override
    public String toString() {
        return String.format(
                Locale.ROOT, "%,.0f (%,.0f-%,.0f)", median(), values.get(0), values.get(values.size() - 1));
    }
}
