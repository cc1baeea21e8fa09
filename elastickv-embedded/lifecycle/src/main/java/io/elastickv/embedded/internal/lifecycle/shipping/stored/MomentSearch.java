package io.elastickv.embedded.internal.lifecycle.shipping.stored;

import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.LogExport.Moment;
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
    private final CutTimes times;
    private int period;
    private long number;
    private long lastMillis;

    /** The number of the newest cuts that are empty and have the same time. Two such cuts precede a clock's jump. */
    private int equalEmptyCuts;

    MomentSearch(ShippedLog log, long wantedMillis, Executor readers) {
        this.log = log;
        this.periods = log.head.history.periods();
        this.readers = readers;
        this.wantedMillis = wantedMillis;
        this.times = new CutTimes(wantedMillis, Environment.SYSTEM.wallMillis());
    }

    /** Returns nothing if the log does not cover the time. Blocks. */
    Optional<Moment> run() throws IOException {
        int first = firstCandidate();
        readFrom(first, first);
        // The period may have begun after the wanted time, while the clock was behind. Only earlier cuts show that.
        long certainMillis = wantedMillis - times.longestPauseMillis();
        int earlier = Math.min(first, periods.size() - 1);
        while (earlier > 0 && periods.get(earlier).first().millis() > certainMillis) {
            earlier--;
        }
        if (earlier >= 0 && earlier < first) {
            MomentSearch longer = new MomentSearch(log, wantedMillis, readers);
            try {
                longer.readFrom(earlier, first);
                return longer.found();
            } catch (DamagedLogException expected) {
                // Damage in an earlier period must not prevent the export.
            }
        }
        return found();
    }

    private Optional<Moment> found() {
        return times.find()
                .flatMap(cut -> Optional.of(periods.get(cut.period()))
                        .filter(found -> found.continued()
                                || wantedMillis <= found.last().millis())
                        .map(found -> new Moment(found.first(), found.last(), cut.number())));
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

    /** Reads the periods from {@code first} on. Fails if the period {@code needed} or an earlier one is damaged. */
    private void readFrom(int first, int needed) throws IOException {
        Downloads downloads = new Downloads(log.place, Environment.SYSTEM, Downloads.BRIEF, () -> true);
        try {
            for (period = first; period < periods.size() && !times.isSettled(); period++) {
                LogPeriod next = periods.get(period);
                number = 0;
                times.add(new CutTimes.Cut(period, number, next.first().millis(), false));
                LogBatches batches = new LogBatches(log, next.first().endSegment(), next.last(), downloads, readers);
                while (batches.hasNext() && !times.isSettled()) {
                    LogItems.read(batches.next(), this);
                }
            }
        } catch (DamagedLogException e) {
            // The wanted state does not need a part that follows its time.
            if (period <= needed && !times.hasPassed()) {
                throw e;
            }
        }
    }

    @Override
    public void cut(long millis, Map<Integer, Position> changed, List<Integer> ended) {
        boolean isEmpty = changed.isEmpty() && ended.isEmpty();
        times.add(new CutTimes.Cut(period, ++number, millis, isEmpty && equalEmptyCuts == 2));
        equalEmptyCuts = !isEmpty ? 0 : millis == lastMillis ? Math.min(2, equalEmptyCuts + 1) : 1;
        lastMillis = millis;
    }
}
