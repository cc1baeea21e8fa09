package io.elastickv.cli.internal;

import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Prints the progress of a long command. Whole lines are printed, so that the output is also readable in a log file.
 * Not thread-safe.
 */
public final class ProgressLines {

    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final Consumer<String> printer;
    private final LongSupplier nanoTime;
    private String lastStage = "";
    private String lastDetail = "";
    private long lastNanos;

    public ProgressLines(Consumer<String> printer, LongSupplier nanoTime) {
        this.printer = printer;
        this.nanoTime = nanoTime;
    }

    /**
     * Prints a progress line. The first report of each stage is always printed. Later reports are printed only if they
     * have changed, and at most once every two seconds.
     */
    public void report(String stage, String detail) {
        long nowNanos = nanoTime.getAsLong();
        if (!stage.equals(lastStage) || (!detail.equals(lastDetail) && nowNanos - lastNanos >= INTERVAL_NANOS)) {
            lastStage = stage;
            lastDetail = detail;
            lastNanos = nowNanos;
            printer.accept(stage + ": " + detail);
        }
    }
}
