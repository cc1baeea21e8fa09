package io.elastickv.embedded;

import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Extracts the exceptions of failed futures. */
public final class Failures {

    private Failures() {}

    /**
     * Waits for the future and returns the future's exception, or null if the future succeeded. The test fails if the
     * future does not complete in time.
     */
    public static @Nullable Throwable of(Future<?> future) {
        try {
            future.get(20, TimeUnit.SECONDS);
            return null;
        } catch (ExecutionException e) {
            return e.getCause();
        } catch (InterruptedException | TimeoutException e) {
            throw new AssertionError("a call has not ended", e);
        }
    }
}
