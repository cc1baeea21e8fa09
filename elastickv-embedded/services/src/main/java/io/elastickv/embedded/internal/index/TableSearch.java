package io.elastickv.embedded.internal.index;

import io.elastickv.embedded.internal.command.query.SlotQuery.Entries.Detail;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.index.Matches.Match;
import io.elastickv.embedded.internal.storage.Timed;
import io.elastickv.embedded.internal.storage.memory.KeyTree;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Runs one query on one {@link IndexTable}. The search runs no code of the application. */
final class TableSearch {

    private static final int ROWS_PER_READ = 32;
    private static final int MAX_REPORTED_FAILURES = 64;

    /** Some live keys whose terms could not be computed. */
    final List<byte[]> failedKeys = new ArrayList<>();

    @Nullable
    String failure;

    /** The latest expiry time of the matching entries that the search has left out, or 0. */
    long latestExpiryMillis;

    private final IndexTable table;
    private final IndexQuery query;
    private final Selection selection;
    private final long nowMillis;
    private final List<Match> page = new ArrayList<>();
    private long pageBytes;
    private long count;

    TableSearch(IndexTable table, IndexQuery query, long nowMillis) {
        this.table = table;
        this.query = query;
        this.selection = query.selection();
        this.nowMillis = nowMillis;
    }

    /** Returns the count, or the rows without values. */
    Matches run() {
        table.lock.readLock().lock();
        try {
            if (table.damaged) {
                throw new IllegalStateException("the index must be rebuilt");
            }
            visit(table.failures, KeyInterval.ALL, false, this::noteFailure);
            KeyInterval expired = KeyInterval.ALL.before(IndexTable.timeOf(nowMillis + 1));
            long expiredCount = table.expiries.count(expired);
            boolean mayRepeat = table.hasEntryWithSeveralTerms() && !selection.isOneTerm();
            if (query.detail() == Detail.COUNT && !mayRepeat && countByRank(expired, expiredCount)) {
                return new Matches(count, List.of(), null);
            }
            boolean complete = visitRows(row -> ((mayRepeat || expiredCount > 0) && !isResult(row)) || add(row));
            return new Matches(
                    count, page, complete ? null : page.get(page.size() - 1).row());
        } finally {
            table.lock.readLock().unlock();
        }
    }

    private boolean noteFailure(byte[] key) {
        IndexTable.Indexed entry = table.get(key);
        if (!isExpired(entry.expiresAtMillis())) {
            failedKeys.add(key);
            failure = entry.terms().message();
        }
        return failedKeys.size() < MAX_REPORTED_FAILURES;
    }

    /** Counts the rows and subtracts the expired entries. Returns false if visiting the rows is cheaper. */
    private boolean countByRank(KeyInterval expired, long expiredCount) {
        long rows = 0;
        for (KeyInterval interval : selection.intervals()) {
            rows += table.rows.count(interval);
        }
        if (rows < expiredCount) {
            return false;
        }
        count = rows;
        return visit(table.expiries, expired, false, expiry -> {
            IndexTable.Indexed entry = table.get(Rows.rest(expiry, Long.BYTES));
            count -= selection.firstMatch(entry.terms()) != null && isExpired(entry.expiresAtMillis()) ? 1 : 0;
            return true;
        });
    }

    private boolean isResult(byte[] row) {
        IndexTable.Indexed entry = table.get(Rows.keyOf(row));
        byte[] first = selection.firstMatch(entry.terms());
        return first != null && ReservedKeys.startsWith(row, first) && !isExpired(entry.expiresAtMillis());
    }

    private boolean isExpired(long expiresAtMillis) {
        boolean expired = Timed.isExpired(expiresAtMillis, nowMillis);
        latestExpiryMillis = Math.max(latestExpiryMillis, expired ? expiresAtMillis : 0);
        return expired;
    }

    /** Returns false if the page is full. */
    private boolean add(byte[] row) {
        if (query.detail() == Detail.COUNT) {
            count++;
        } else if (page.size() == query.limit() || pageBytes >= query.maxBytes()) {
            return false;
        } else {
            page.add(new Match(row, null));
            pageBytes += row.length;
        }
        return true;
    }

    private boolean visitRows(Predicate<byte[]> visitor) {
        List<KeyInterval> intervals = selection.intervals();
        boolean reverse = selection.reverse();
        byte[] after = query.after();
        for (int i = 0; i < intervals.size(); i++) {
            KeyInterval interval = intervals.get(reverse ? intervals.size() - 1 - i : i);
            if (!visit(table.rows, after == null ? interval : interval.beyond(after, reverse), reverse, visitor)) {
                return false;
            }
        }
        return true;
    }

    /** Visits keys until the visitor returns false, and returns whether the end of the interval was reached. */
    static boolean visit(KeyTree tree, KeyInterval interval, boolean reverse, Predicate<byte[]> visitor) {
        KeyInterval rest = interval;
        while (!tree.isEmpty() && !rest.isEmpty()) {
            List<byte[]> keys = tree.keys(rest, reverse, ROWS_PER_READ);
            for (byte[] key : keys) {
                if (!visitor.test(key)) {
                    return false;
                }
            }
            if (keys.size() < ROWS_PER_READ) {
                break;
            }
            rest = rest.beyond(keys.get(ROWS_PER_READ - 1), reverse);
        }
        return true;
    }
}
