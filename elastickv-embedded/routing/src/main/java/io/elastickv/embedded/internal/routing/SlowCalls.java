package io.elastickv.embedded.internal.routing;

import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.shared.CallWait;
import io.elastickv.embedded.internal.shared.WaitCause;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports a node's slow calls with their causes, in the log and to the calls' spans (ADR 0104). Thread-safe. */
public final class SlowCalls {

    /** Used instead of a slot for a call that may use any shard. */
    public static final int ANY_SLOT = -1;

    /** The age from which a request causes probes, so that the cause is known by the time that the request is slow. */
    public static final long OVERDUE_NANOS = 50_000_000L;

    /** This limit is below the time for which a failed lease holder delays a write. */
    static final long SLOW_NANOS = 150_000_000L;

    private static final Logger LOG = LoggerFactory.getLogger("io.elastickv.slow");

    /** Shorter calls without a known cause are not logged, because they are normal while a JVM warms up. */
    private static final long UNEXPLAINED_NANOS = 1_000_000_000L;

    private static final long LOG_INTERVAL_NANOS = 30_000_000_000L;
    private static final long PROBE_WINDOW_NANOS = 250_000_000L;
    private static final int PROBES_PER_WINDOW = 16;

    /** The time after which a node's start no longer explains a slow call. */
    private static final long MAX_START_NANOS = 30_000_000_000L;

    /** The waits that are part of every start: the first elections, the first upload and the loading of classes. */
    private static final Set<WaitCause> NORMAL_AT_START =
            Set.of(WaitCause.LEADER, WaitCause.MEETING_PLACE, WaitCause.REPLICAS, WaitCause.OTHER);

    private record Line(long loggedNanos, long callNanos) {}

    /** The periods in which any shard was delayed as a whole. */
    final WaitHistory history = new WaitHistory();

    private final String self;
    private final Supplier<@Nullable RouteTable> routes;
    private final LongSupplier clock;
    private final BooleanSupplier leadersAnswerProbes;
    private final Map<WaitCause, Line> lastLines = new EnumMap<>(WaitCause.class);
    private final long createdNanos;

    /** When the first write ended while all other shards had a leader, or null if none has yet. */
    private volatile @Nullable Long startedNanos;

    private long probeWindow;
    private int probes;

    SlowCalls(
            String self,
            Supplier<@Nullable RouteTable> routes,
            LongSupplier clock,
            BooleanSupplier leadersAnswerProbes) {
        this.self = self;
        this.routes = routes;
        this.clock = clock;
        this.createdNanos = clock.getAsLong();
        this.leadersAnswerProbes = leadersAnswerProbes;
    }

    /**
     * Starts to measure a call that is more than one request to a shard. Must be called on the caller's thread.
     *
     * @param kind describes the call in the log, for example "a transaction"
     */
    public Measurement begin(String kind, int slot) {
        return new Measurement(kind, slot);
    }

    /** A call in progress. */
    public final class Measurement {
        private final String kind;
        private final int slot;
        private final long startNanos = clock.getAsLong();
        private final @Nullable CallWait wait = CallWait.current();

        private Measurement(String kind, int slot) {
            this.kind = kind;
            this.slot = slot;
        }

        /** Probes the call's shard. A call needs this method only if its requests bypass the router. */
        public void overdue() {
            ShardClient client = client();
            if (client != null) {
                client.loop().executeUnlessEnded(() -> client.probe().overdue(startNanos, null));
            }
        }

        /**
         * Reports the call if it was slow. Must be called before the caller receives the result.
         *
         * @param ownCause the cause to report unless the whole shard was delayed
         */
        public void end(WaitCause ownCause) {
            long nowNanos = clock.getAsLong();
            long nanos = nowNanos - startNanos;
            if (nanos < SLOW_NANOS) {
                return;
            }
            try {
                ShardClient client = client();
                WaitCause cause = cause(ownCause);
                if (wait != null) {
                    wait.add(cause, nanos);
                }
                log(kind, client == null ? null : client.route(), cause, nanos);
            } catch (OutOfMemoryError e) {
                // The call must still be completed.
            }
        }

        /** Returns what has delayed the call's whole shard so far, or else {@code ownCause}. */
        public WaitCause cause(WaitCause ownCause) {
            ShardClient client = client();
            return (client == null ? history : client.probe().history)
                    .mainCause(startNanos, clock.getAsLong(), ownCause);
        }

        /** Returns a future that completes like {@code result}, after the call has been reported. */
        public <T> CompletableFuture<T> endWith(CompletableFuture<T> result) {
            return result.whenComplete((value, failure) -> end(WaitCause.OTHER));
        }

        private @Nullable ShardClient client() {
            RouteTable table = routes.get();
            return table == null || slot == ANY_SLOT ? null : table.ofSlot(slot).client();
        }
    }

    /** Records that a write to the given group has ended, which may end the node's start. */
    void writeEnded(int group) {
        RouteTable table = startedNanos == null ? routes.get() : null;
        // The write's own shard can answer before its leader has announced itself.
        if (table != null
                && table.ofShard(group) != null
                && (table.shards().stream().allMatch(route -> route.id() == group || route.leader() != null)
                        || isLongAfterCreation())) {
            startedNanos = clock.getAsLong();
        }
    }

    private boolean isLongAfterCreation() {
        return clock.getAsLong() - createdNanos >= MAX_START_NANOS;
    }

    private boolean isPartOfStart(WaitCause cause, long nanos) {
        Long started = startedNanos;
        return NORMAL_AT_START.contains(cause)
                && !isLongAfterCreation()
                && (started == null || clock.getAsLong() - started < nanos);
    }

    void log(String kind, @Nullable ShardRoute route, WaitCause cause, long nanos) {
        if ((cause != WaitCause.OTHER || nanos >= UNEXPLAINED_NANOS)
                && !isPartOfStart(cause, nanos)
                && takeLine(cause, nanos)) {
            String where = route == null
                    ? ""
                    : " on " + GroupName.of(route.id()) + " (led by "
                            + Objects.requireNonNullElse(route.leader(), "no known node") + ")";
            LOG.info(
                    "node {}: {}{} took {} ms, and {}. Similar slow calls are not logged for {} s",
                    self,
                    kind,
                    where,
                    nanos / 1_000_000,
                    cause.explanation(),
                    LOG_INTERVAL_NANOS / 1_000_000_000);
        }
    }

    /** A call that took twice as long as the last logged call passes the limit, so that no small delay hides it. */
    private synchronized boolean takeLine(WaitCause cause, long nanos) {
        long nowNanos = clock.getAsLong();
        Line last = lastLines.get(cause);
        boolean due = last == null || nowNanos - last.loggedNanos >= LOG_INTERVAL_NANOS || nanos >= 2 * last.callNanos;
        if (due) {
            lastLines.put(cause, new Line(nowNanos, nanos));
        }
        return due;
    }

    boolean leadersAnswerProbes() {
        return leadersAnswerProbes.getAsBoolean();
    }

    /** Returns whether another probe may be sent. The limit keeps probes from adding to an overload. */
    synchronized boolean takeProbe(long nowNanos) {
        long window = nowNanos / PROBE_WINDOW_NANOS;
        probes = window == probeWindow ? probes + 1 : 1;
        probeWindow = window;
        return probes <= PROBES_PER_WINDOW;
    }
}
