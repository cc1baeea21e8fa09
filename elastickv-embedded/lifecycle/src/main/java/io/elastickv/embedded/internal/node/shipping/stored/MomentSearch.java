package io.elastickv.embedded.internal.node.shipping.stored;

import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.node.shipping.stored.LogExport.Moment;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.stream.IntStream;

/** Reads the log's cuts around a time, in order to find the state of that time. Used once. */
final class MomentSearch implements LogItems.Visitor {
    private final ShippedLog log;
    private final List<LogPeriod> periods;
    private final Executor readers;
    private final long wantedMillis;
    private CutTimes times;
    private int period;
    private long number;

    MomentSearch(ShippedLog log, long wantedMillis, Executor readers) {
        this.log = log;
        this.periods = log.head.history.periods();
        this.readers = readers;
        this.wantedMillis = wantedMillis;
        this.times = newTimes();
    }

    private CutTimes newTimes() {
        return new CutTimes(wantedMillis, Environment.SYSTEM.wallMillis());
    }

    /** Returns nothing if the log does not cover the time. Blocks. */
    Optional<Moment> run() throws IOException {
        for (period = firstCandidate(); period < periods.size(); period++) {
            boolean endsEarlier = readUpToGap() && periods.get(period).last().millis() < wantedMillis;
            if (!endsEarlier) {
                return times.find()
                        .map(cut -> new Moment(
                                periods.get(cut.period()).first(),
                                periods.get(cut.period()).last(),
                                cut.number()));
            }
            times = newTimes();
        }
        return Optional.empty();
    }

    /** A period that seems to begin after the wanted time may have begun while the clock was ahead. */
    private int firstCandidate() {
        List<Integer> open = IntStream.range(0, periods.size())
                .filter(i -> wantedMillis <= periods.get(i).untilMillis())
                .boxed()
                .toList();
        return open.stream()
                .filter(i -> periods.get(i).first().millis() <= wantedMillis)
                .reduce((older, newer) -> newer)
                .orElse(open.isEmpty() ? periods.size() : open.get(0));
    }

    /** Reads consecutive periods for as long as that is necessary, and returns whether a gap has ended the reading. */
    private boolean readUpToGap() throws IOException {
        Downloads downloads = new Downloads(log.place, Environment.SYSTEM, Downloads.BRIEF, () -> true);
        for (int first = period; period < periods.size(); period++) {
            LogPeriod next = periods.get(period);
            number = 0;
            times.add(new CutTimes.Cut(period, number, next.first().millis()));
            LogBatches batches = new LogBatches(log, next.first().endSegment(), next.last(), downloads, readers);
            try {
                while (batches.hasNext() && !times.isSettled()) {
                    LogItems.read(batches.next(), this);
                }
            } catch (DamagedLogException e) {
                if (period == first && !times.hasPassed()) {
                    throw e;
                }
                return false; // The wanted state does not need the damaged part.
            }
            if (times.isSettled() || !next.continued()) {
                return !times.isSettled();
            }
        }
        return false;
    }

    @Override
    public void cut(long millis, Map<Integer, Position> changed, List<Integer> ended) {
        times.add(new CutTimes.Cut(period, ++number, millis));
    }
}
