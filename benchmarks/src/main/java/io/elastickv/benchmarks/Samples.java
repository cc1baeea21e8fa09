package io.elastickv.benchmarks;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** The values of one metric from several repetitions of a measurement. */
final class Samples {

    private final List<Double> values = new ArrayList<>();

    void add(double value) {
        values.add(value);
        values.sort(null);
    }

    double median() {
        return (values.get((values.size() - 1) / 2) + values.get(values.size() / 2)) / 2;
    }

    /** Returns the median, followed by the minimum and maximum in parentheses. */
    @Override
    public String toString() {
        return String.format(
                Locale.ROOT, "%,.0f (%,.0f-%,.0f)", median(), values.get(0), values.get(values.size() - 1));
    }
}
