package io.elastickv.status.internal;

/**
 * Estimates the current rate of operations from the moving average that the cluster reports.
 *
 * <p>After traffic has stopped, an exponentially weighted average needs about 20 seconds to fall below a thousandth of
 * its value. A heat map of the averages would therefore show a pause as a steady decline. Each load report computes
 * {@code average = decay * previous + (1 - decay) * rate}, and this class solves that equation for the rate.
 *
 * <p>The nodes report about once per second, but the exact times are unknown. The estimator assumes the smallest number
 * of reports that fits between two samples. With that assumption, steady traffic and pauses are estimated correctly,
 * and only the second in which the traffic changes can be exaggerated. Not thread-safe.
 */
final class RateEstimator {

    private static final double AVERAGING_SECONDS = 3;
    private static final double REPORT_DELAY_SECONDS = 0.25;

    /** A rate below this fraction of the previous average cannot be distinguished from irregular report times. */
    private static final double TIMING_ERROR = 0.15;

    /** A rate below this value can result from the rounding of the reported averages to a tenth. */
    private static final double ROUNDING_ERROR = 0.4;

    private double average;
    private double rate;
    private boolean skipped;

    /** Starts with the first sample, whose average is the best available estimate. */
    RateEstimator(double firstAverage) {
        this.average = firstAverage;
        this.rate = firstAverage;
    }

    /** Updates the estimate with a sample that was taken the given number of seconds after the previous sample. */
    void update(double sample, double seconds) {
        double reports = Math.max(1, Math.floor(seconds - REPORT_DELAY_SECONDS));
        double decay = Math.exp(-reports / AVERAGING_SECONDS);
        // Two kinds of samples say nothing about the rate. An unchanged average means that no new report has arrived.
        // A drop that is much faster than the decay means that a node has omitted its slots from a report, which
        // happens once when a hot spot begins.
        skipped = !skipped && average > 0 && (sample == average || sample < average * decay / 2);
        if (!skipped) {
            double estimate = (sample - decay * average) / (1 - decay);
            rate = estimate < TIMING_ERROR * average + ROUNDING_ERROR ? 0 : estimate;
            average = sample;
        }
    }

    /** Returns the estimated number of operations per second. */
    double rate() {
        return rate;
    }
}
