package io.elastickv.embedded.internal.lifecycle.shipping.stored;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.common.OncePerInterval;
import io.elastickv.embedded.internal.heap.HeapBudget;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The fields that the second format adds to the head, and the rules by which past states are kept (ADR 0094). The base
 * of the newest closed period is the <em>spare</em>, which stays until the next base replaces it. Not thread-safe.
 */
final class LogHistory implements Writable {
    private static final Logger LOG = LoggerFactory.getLogger(LogHistory.class);

    /** Beyond this number, periods are joined, so that the head stays small. */
    private static final int USUAL_PERIODS = 16;

    /** Periods with gaps between them cannot be joined, and are dropped beyond this number. */
    private static final int MAX_PERIODS = 64;

    /** A listing of the meeting place holds the names of all segments on the heap. */
    private static final long MAX_SEGMENTS = Math.max(20_000, HeapBudget.HEAP_BYTES / 4_096);

    /** The periods before the present base, with the oldest first. */
    final List<LogPeriod> closed = new ArrayList<>();

    /** The number of the first damaged segment after each base that has damage, or -1 for a damaged snapshot. */
    private final Map<String, Long> damage = new TreeMap<>();

    private final LogHead head;
    private final OncePerInterval shortenings = new OncePerInterval(Duration.ofHours(1));

    /** The time of the last cut before the present base was begun. */
    private long begunMillis;

    /** The end and the time of the first state that the present base can restore. */
    private long readySegment;

    private long readyMillis;
    private long publishedMillis;

    /** The largest size of the data since the present base was begun. A restore needs room for that size. */
    long peakBytes;

    LogHistory(LogHead head) {
        this.head = head;
    }

    /** Derives the fields from a head of the first format. */
    void infer() {
        head.listed().stream()
                .filter(point -> point.base().equals(head.base))
                .findFirst()
                .ifPresent(first -> {
                    readySegment = first.endSegment();
                    readyMillis = first.millis();
                    publishedMillis = first.millis();
                    peakBytes = first.base().bytes();
                });
    }

    /** Begins the period of the base that the head has just received. */
    void open(long begun, long nowMillis, long peak) {
        begunMillis = begun;
        readySegment = head.nextSegment;
        readyMillis = head.millis;
        publishedMillis = nowMillis;
        peakBytes = peak;
    }

    /** Ends the period of the present base. The tail must be empty. */
    void close(long nowMillis, boolean continued) {
        if (head.hasHistory) {
            present(nowMillis, continued).ifPresent(closed::add);
        }
    }

    private Optional<LogPeriod> present(long closedMillis, boolean continued) {
        return head.present()
                .map(last -> new LogPeriod(
                        new RestorePoint(last.base(), readySegment, readyMillis),
                        last,
                        closedMillis,
                        last.base().bytes() + head.loggedBytes - head.loggedBytesAtBase,
                        continued,
                        !continued || head.millis != begunMillis));
    }

    /** Returns the closed periods, followed by the present one, which has no end. */
    List<LogPeriod> periods() {
        return Stream.concat(closed.stream(), present(Long.MAX_VALUE, true).stream())
                .toList();
    }

    private Optional<LogPeriod> spare() {
        return closed.isEmpty() ? Optional.empty() : Optional.of(closed.get(closed.size() - 1));
    }

    /** Returns the spare's newest state that shares no stream with the present state, unless that state is damaged. */
    Optional<RestorePoint> spareState() {
        RestorePoint.Base base = head.base;
        return spare().map(spare -> spare.continued() && base != null
                        ? new RestorePoint(spare.first().base(), base.firstSegment(), begunMillis)
                        : spare.last())
                .filter(this::isReadable);
    }

    /** Returns the point, followed by the same state from each earlier base that no gap separates from the point. */
    List<RestorePoint> waysTo(RestorePoint point) {
        List<RestorePoint> ways = new ArrayList<>(List.of(point));
        int own =
                periods().stream().map(period -> period.first().base()).toList().indexOf(point.base());
        for (int i = own - 1; i >= 0 && closed.get(i).continued(); i--) {
            ways.add(point.from(closed.get(i).first().base()));
        }
        return ways;
    }

    /** Returns whether no stream of the point is known to be damaged. */
    boolean isReadable(RestorePoint point) {
        return point.endSegment() <= damage.getOrDefault(point.base().name(), Long.MAX_VALUE);
    }

    /** Notes that a stream is damaged, and returns whether a state that counted as readable needs the stream. */
    boolean markDamaged(String stream) {
        StreamName name = StreamName.parse(stream);
        if (name == null || !head.readableStreams().contains(stream)) {
            return false;
        }
        head.kept().stream()
                .filter(name::isPartOf)
                .forEach(point -> damage.merge(point.base().name(), name.isSegment() ? name.number() : -1, Math::min));
        return true;
    }

    /** Returns whether a new base must become a second copy, or must let outdated values expire. */
    boolean isBaseOld(long nowMillis, long liveBytes, Retention retention) {
        // A clock that was far ahead must not postpone the next base.
        long age = Math.abs(nowMillis - publishedMillis);
        if (head.hasHistory && retention.millis() > 0 && spareState().isEmpty()) {
            return age >= retention.intervalMillis();
        }
        return age >= retention.baseMillis(liveBytes)
                && (head.millis != begunMillis
                        || spare().filter(LogPeriod::changed).isPresent());
    }

    /** Drops the states and periods that are no longer wanted, and returns whether there were any. */
    boolean prune(long nowMillis, Retention retention, LogLimits limits) {
        if (head.base == null) {
            return false; // The older states are all that can be restored.
        }
        int before = head.retained.size() + closed.size();
        // While a rollback to release 0.4.0 is possible, the states do not age, as in that release.
        pruneStates(nowMillis, head.hasHistory ? retention.millis() : Long.MAX_VALUE, retention.states() - 1);
        joinShortestPeriods();
        while (closed.size() > (retention.millis() > 0 ? 1 : 0)
                && (ageOf(closed.stream().map(LogPeriod::closedMillis), nowMillis) >= retention.millis()
                        || isTooLarge(nowMillis, retention, limits))) {
            closed.remove(0);
        }
        if (before == head.retained.size() + closed.size()) {
            return false;
        }
        damage.keySet()
                .retainAll(
                        head.kept().stream().map(point -> point.base().name()).toList());
        return true;
    }

    /** Returns the least age of the first of successive events. The times of a clock that was ahead are skipped. */
    private static long ageOf(Stream<Long> times, long nowMillis) {
        return nowMillis - times.filter(time -> time <= nowMillis).findFirst().orElse(nowMillis);
    }

    private void pruneStates(long nowMillis, long maxAgeMillis, int most) {
        List<RestorePoint> states = head.retained;
        if (!head.hasHistory) {
            states.removeIf(point -> !isReadable(point)); // The first format cannot note the damage.
        }
        // A state ages from when it was superseded, so that a write after a long pause can still be undone.
        while (!states.isEmpty()) {
            Stream<Long> later =
                    Stream.concat(states.stream().skip(1).map(RestorePoint::millis), Stream.of(head.retainedMillis));
            if (states.size() <= most && ageOf(later, nowMillis) <= maxAgeMillis) {
                return;
            }
            states.remove(0);
        }
    }

    private void joinShortestPeriods() {
        if (closed.size() > USUAL_PERIODS) {
            IntStream.range(0, closed.size() - 2)
                    .filter(i -> closed.get(i).continued()
                            && isReadable(closed.get(i).last())
                            && isReadable(closed.get(i + 1).last()))
                    .boxed()
                    .min(Comparator.comparingLong(i -> closed.get(i + 1).closedMillis()
                            - closed.get(i).first().millis()))
                    .ifPresent(i -> closed.set(i, closed.get(i).joinedWith(closed.remove(i + 1))));
        }
    }

    private boolean isTooLarge(long nowMillis, Retention retention, LogLimits limits) {
        long segments = head.nextSegment - closed.get(0).first().base().firstSegment();
        boolean tooMany = segments > MAX_SEGMENTS || closed.size() > MAX_PERIODS;
        if (!retention.isChosen()) {
            LongSummaryStatistics bytes =
                    closed.stream().mapToLong(LogPeriod::bytes).summaryStatistics();
            boolean tooLarge = tooMany || bytes.getSum() > 8 * limits.logBytes() + 2 * bytes.getMax();
            if (tooLarge
                    && retention.millis() > 0
                    && shortenings.tryAcquire(TimeUnit.MILLISECONDS.toNanos(nowMillis))) {
                LOG.warn(
                        "the log in the meeting place drops the states before {} early, because heavy writes have made"
                                + " the log large. To keep every second of the last {} minutes whatever their size, set"
                                + " the retention explicitly (elastickv.backup.retention)",
                        Instant.ofEpochMilli(closed.get(0).closedMillis()),
                        TimeUnit.MILLISECONDS.toMinutes(retention.millis()));
            }
            return tooLarge;
        }
        if (tooMany) {
            LOG.warn(
                    "the log in the meeting place drops the states before {} early, because it has more than {} gaps,"
                            + " or more than the {} segments that this heap permits."
                            + " Lower the retention, or raise the heap",
                    Instant.ofEpochMilli(closed.get(0).closedMillis()),
                    MAX_PERIODS,
                    MAX_SEGMENTS);
        }
        return tooMany;
    }

    @Override
    public void writeTo(ByteWriter out) {
        out.putLong(begunMillis)
                .putVarint(readySegment)
                .putLong(readyMillis)
                .putLong(publishedMillis)
                .putVarint(peakBytes);
        out.putVarint(closed.size()).putEach(closed, out::put).putVarint(damage.size());
        damage.forEach((base, segment) -> out.putUtf8(base).putVarint(segment + 1));
    }

    void read(ByteReader in) {
        begunMillis = in.getLong();
        readySegment = in.getNonNegative();
        readyMillis = in.getLong();
        publishedMillis = in.getLong();
        peakBytes = in.getNonNegative();
        closed.addAll(in.getList(in.getCount(1), () -> LogPeriod.read(in)));
        for (int left = in.getCount(1); left > 0; left--) {
            damage.put(in.getUtf8(), in.getNonNegative() - 1);
        }
    }
}
