package io.elastickv.status.internal;

/**
 * Estimates the current rate of operations from the moving average that the cluster reports.
 *
 * <p>The reported average reacts too slowly for a heat map. After traffic has stopped, the average needs about 20
 * seconds to fall below a thousandth of its value. A sudden pause would therefore look like a steady decline.
 *
 * <p>With each load report, the cluster updates its average as {@code average = decay * previous + (1 - decay) * rate}.
 * This class knows two consecutive averages, and solves the equation for {@code rate}.
 *
 * <p>The cluster updates its moving average each time a node reports its load, which is only roughly once per second.
 * When this class reads the average twice, it therefore cannot know exactly how many updates happened in between. It
 * assumes the fewest updates that are possible in the elapsed time.
 *
 * <p>The estimate is correct for steady traffic and for pauses. When the traffic rises or falls, the estimate can
 * exaggerate the change for one second.
 *
 * <p>This class is not thread-safe.
 */
final class RateEstimator {

    private static final double AVERAGING_SECONDS = 3;
    private static final double REPORT_DELAY_SECONDS = 0.25;

    /**
     * An estimated rate below this fraction of the previous average may be mere noise, caused by reports that arrive at
     * irregular times.
     */
    private static final double TIMING_ERROR = 0.15;

    /**
     * An estimated rate below this value may be mere noise, because the reported averages are rounded to one decimal
     * place.
     */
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
        // Each sample is the cluster's moving average of the load. Skip a sample that equals the previous one, because
        // no new load report has arrived. Also skip a sample if the moving average has fallen much faster than a
        // complete stop of the traffic could explain. Such a drop means that a node's load report was incomplete. For
        // example, when slots become a hot spot, their node omits them from one report.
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
