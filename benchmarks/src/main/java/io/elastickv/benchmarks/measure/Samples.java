package io.elastickv.benchmarks.measure;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** The values of one metric from several repetitions of a measurement. */
public final class Samples {

    private final List<Double> values = new ArrayList<>();

    public void add(double value) {
        values.add(value);
        values.sort(null);
    }

    public double median() {
        return (values.get((values.size() - 1) / 2) + values.get(values.size() / 2)) / 2;
    }

    public double max() {
        return values.get(values.size() - 1);
    }

    /** Returns the median, followed by the minimum and maximum in parentheses. */
    @Override
    public String toString() {
        return format("%,.0f");
    }

    /** Like {@link #toString}, but formats each of the three numbers with {@code pattern}. */
    public String format(String pattern) {
        // A dash between the limits could be mistaken for a minus sign.
        String separator = values.get(0) < 0 ? " to " : "-";
        return number(pattern, median()) + " (" + number(pattern, values.get(0)) + separator + number(pattern, max())
                + ")";
    }

    private static String number(String pattern, double value) {
        return String.format(Locale.ROOT, pattern, value);
    }
}
