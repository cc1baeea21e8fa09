package io.elastickv.embedded.internal.lifecycle.shipping;

import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.shared.MeetingStore;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Counts the log's requests to a meeting place that bills them. The budget never blocks a request. Instead, work that
 * can wait asks whether the budget has room. Thread-safe.
 */
final class RequestBudget implements MeetingStore {
    /** With a node's polls of the cluster's record, this time per request gives less than two requests per second. */
    private static final long REQUEST_NANOS = 770_000_000L;

    private static final long MAX_CREDIT_NANOS = 4 * REQUEST_NANOS;
    private static final long MAX_DEBT_NANOS = 40 * REQUEST_NANOS;

    private final MeetingStore place;
    private final Environment environment;

    /** The time at which the requests so far are paid for. */
    private final AtomicLong paidNanos;

    RequestBudget(MeetingStore place, Environment environment) {
        this.place = place;
        this.environment = environment;
        this.paidNanos = new AtomicLong(environment.nanoTime());
    }

    /** Returns whether the budget has room for one request after {@code reserved} others. */
    boolean hasRoom(int reserved) {
        return !billsRequests() || environment.nanoTime() - paidNanos.get() >= reserved * REQUEST_NANOS;
    }

    /** Forgets the requests so far, because they were not background work. */
    void reset() {
        paidNanos.set(environment.nanoTime());
    }

    private MeetingStore counted() {
        if (billsRequests()) {
            long now = environment.nanoTime();
            paidNanos.updateAndGet(paid ->
                    now + Math.min(MAX_DEBT_NANOS, Math.max(-MAX_CREDIT_NANOS, paid - now) + REQUEST_NANOS));
        }
        return place;
    }

    @Override
    public boolean billsRequests() {
        return place.billsRequests();
    }

    @Override
    public Optional<Entry> read(String name) throws IOException {
        return counted().read(name);
    }

    @Override
    public boolean compareAndSet(String name, @Nullable Entry expected, String text) throws IOException {
        return counted().compareAndSet(name, expected, text);
    }

    @Override
    public Optional<Entry> replace(String name, @Nullable Entry expected, String text) throws IOException {
        return counted().replace(name, expected, text);
    }

    @Override
    public void writeStream(String name, InputStream data, long length) throws IOException {
        counted().writeStream(name, data, length);
    }

    @Override
    public InputStream readStream(String name) throws IOException {
        return counted().readStream(name);
    }

    @Override
    public List<String> streams() throws IOException {
        return counted().streams();
    }

    @Override
    public List<String> wholeStreams() throws IOException {
        return counted().wholeStreams();
    }

    @Override
    public void deleteStream(String name) throws IOException {
        counted().deleteStream(name);
    }
}
