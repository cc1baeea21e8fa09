package io.elastickv.embedded.internal.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.api.Bytes;
import io.elastickv.api.Condition;
import io.elastickv.api.PutOptions;
import io.elastickv.api.VersionedValue;
import io.elastickv.api.WriteResult;
import io.elastickv.embedded.internal.common.Backoff;
import io.elastickv.embedded.internal.common.Futures;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the task that makes a stored setting and a node's copy agree. One pass runs at a time, concurrent requests share
 * a pass, and a failed pass is repeated until the node ends. Thread-safe.
 */
public final class Reconciler {
    private static final Logger LOG = LoggerFactory.getLogger(Reconciler.class);

    private final Store store;
    private final String setting;
    private final Supplier<CompletableFuture<Boolean>> pass;
    private volatile boolean closed;

    @GuardedBy("this")
    private boolean running;

    /** The result for the requests that have arrived since the latest pass began. */
    @GuardedBy("this")
    private @Nullable CompletableFuture<Boolean> requested;

    /**
     * Creates an idle reconciler.
     *
     * @param setting names the setting in the log
     * @param pass returns false if it must be repeated at once, because the stored setting has changed meanwhile
     */
    public Reconciler(Store store, String setting, Supplier<CompletableFuture<Boolean>> pass) {
        this.store = store;
        this.setting = setting;
        this.pass = pass;
    }

    /** Asks for a pass that begins after this call. */
    public void request() {
        var _ = whenDone();
    }

    /** Like {@link #request}, but returns a future that completes when that pass has succeeded, and never fails. */
    public CompletableFuture<Boolean> whenDone() {
        CompletableFuture<Boolean> done;
        synchronized (this) {
            if (running) {
                requested = requested == null ? new CompletableFuture<>() : requested;
                return requested.copy();
            }
            running = true;
            done = new CompletableFuture<>();
        }
        run(done);
        return done;
    }

    /** Ends the repetitions of a failed pass. */
    public void close() {
        closed = true;
    }

    /** Replaces an entry, or deletes it if the value is null. The result is false if the entry has changed. */
    public static CompletableFuture<Boolean> replace(
            Store store, Bytes key, Optional<VersionedValue> found, @Nullable Bytes value) {
        Condition unchanged =
                found.map(entry -> Condition.versionIs(entry.version())).orElse(Condition.absent());
        CompletableFuture<WriteResult> write = value == null
                ? store.async().delete(key, unchanged)
                : store.async().put(key, value, PutOptions.defaults().when(unchanged));
        return write.thenApply(WriteResult::applied);
    }

    private void run(CompletableFuture<Boolean> done) {
        Futures.consume(
                Futures.guarded(pass),
                settled -> {
                    if (settled) {
                        done.complete(true);
                    }
                    CompletableFuture<Boolean> next = settled ? takeRequested() : done;
                    if (next != null) {
                        run(next);
                    }
                },
                failure -> {
                    LOG.debug("{} is not available; retrying", setting, failure);
                    if (!closed && !store.hasEnded()) {
                        store.after(Backoff.SLOW.firstNanos(), () -> run(done));
                    }
                });
    }

    private synchronized @Nullable CompletableFuture<Boolean> takeRequested() {
        CompletableFuture<Boolean> next = requested;
        requested = null;
        running = next != null;
        return next;
    }
}
