package io.elastickv.embedded.internal.shard;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.command.field.Blocker;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.command.query.RangePage;
import io.elastickv.embedded.internal.command.query.RangeQuery;
import io.elastickv.embedded.internal.command.query.TransactionAnswer;
import io.elastickv.embedded.internal.command.query.TransactionAnswer.KeyState;
import io.elastickv.embedded.internal.command.query.TransactionAnswer.Observed.Seen;
import io.elastickv.embedded.internal.command.query.TransactionAnswer.Verdict;
import io.elastickv.embedded.internal.command.query.TransactionQuery;
import io.elastickv.embedded.internal.command.query.TransactionQuery.Check;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.servicestate.KeyRanges;
import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Answers one query of a transaction. Must be used on the apply thread, so that all parts of the answer describe the
 * same state.
 */
final class TransactionQueries {

    /**
     * The size limit for the values in an answer. Values are added until their total size has reached this number of
     * bytes, so the last value may exceed the limit.
     */
    private static final int MAX_VALUE_BYTES = 4 << 20;

    private final AppliedState state;
    private final long version;
    private final long now;
    private final ChangeJournal journal;
    private final List<KeyState> keys = new ArrayList<>();
    private final List<Verdict> verdicts = new ArrayList<>();
    private @Nullable RangePage page;

    private TransactionQueries(AppliedState state, long version, long now) {
        this.state = state;
        this.version = version;
        this.now = now;
        this.journal = state.journal(version);
    }

    /**
     * Answers a query whose first slot the shard owns.
     *
     * @param version the version of the last applied command
     * @param now the leader's clock, or the log time if that is later
     */
    static QueryResult answer(AppliedState state, TransactionQuery query, long version, long now) {
        if (!(query instanceof TransactionQuery.Read read)) {
            return observe(state, (TransactionQuery.Observe) query, version, now);
        }
        int lastOwned = state.owned.endOfRun(read.slot());
        if (lastOwned < read.lastSlot()) {
            return new TransactionAnswer.Divided(lastOwned);
        }
        long asOf = read.asOfMillis() == 0 ? now : Math.max(read.asOfMillis(), state.store.logTimeMillis());
        return new TransactionQueries(state, version, asOf).read(read);
    }

    private static QueryResult observe(AppliedState state, TransactionQuery.Observe query, long version, long now) {
        QueryResult read = state.queries.execute(new Query.GetMany(query.keys()), now, true);
        if (!(read instanceof QueryResult.Values found)) {
            return read;
        }
        List<Seen> seen = new ArrayList<>();
        for (byte[] key : query.keys()) {
            StoredValue value = found.values().get(seen.size());
            EntryInfo evenExpired = state.store.describe(query.slot(), key);
            seen.add(new Seen(
                    value == null || query.withValues() ? value : SlotQueries.withoutValue(evenExpired),
                    evenExpired == null
                            ? state.journal(version).absentSince(query.slot(), key)
                            : evenExpired.version()));
        }
        return new TransactionAnswer.Observed(version, seen);
    }

    /** Each step returns null if the step has succeeded, and otherwise the result that ends the query. */
    private QueryResult read(TransactionQuery.Read query) {
        QueryResult refusal = readKeys(query.keys(), query.maxValueBytes());
        RangeQuery.Page wanted = query.page();
        if (refusal == null && wanted != null) {
            refusal = readPage(wanted);
        }
        for (int i = 0; refusal == null && i < query.checks().size(); i++) {
            Check check = query.checks().get(i);
            refusal = check.read().condition() instanceof Precondition.OnRange range
                    ? checkRange(KeySlot.of(check.read().key()), range, check.since())
                    : checkKey(check);
        }
        return refusal != null
                ? refusal
                : new TransactionAnswer.Found(
                        version, now, keys, page, verdicts, journal.changesAfter(query.changesAfter()));
    }

    private @Nullable QueryResult readKeys(List<byte[]> wanted, int maxValueBytes) {
        long bytes = 0;
        for (int i = 0; i < wanted.size() && bytes < MAX_VALUE_BYTES; i++) {
            byte[] key = wanted.get(i);
            int slot = KeySlot.of(key);
            if (!state.owned.contains(slot)) {
                return new QueryResult.WrongShard(state.epoch);
            }
            EntryInfo evenExpired = state.store.describe(slot, key);
            boolean withValue = evenExpired != null && bytes + evenExpired.valueLength() <= maxValueBytes;
            QueryResult result =
                    state.queries.execute(withValue ? new Query.Get(key) : new Query.Describe(key), now, true);
            StoredValue value;
            if (result instanceof QueryResult.Value found) {
                value = found.value();
            } else if (result instanceof QueryResult.Described found) {
                value = found.exists() ? SlotQueries.withoutValue(evenExpired) : null;
            } else {
                return result;
            }
            if (evenExpired == null) {
                keys.add(new KeyState(null, 0, journal.absentSince(slot, key)));
            } else if (value == null) {
                // The key has expired. For an absent key, the answer states the shard version since which the key has
                // been absent. That version is unknown here, because a key expires without any log entry. Report the
                // shard's current version plus one, so that the transaction does not assume that the key was already
                // absent at an earlier version.
                keys.add(new KeyState(null, 0, version + 1));
            } else {
                bytes += value.value().length;
                long since = Math.max(value.version(), journal.lastExpiryChange());
                keys.add(new KeyState(value, evenExpired.valueLength(), since));
            }
        }
        return null;
    }

    private @Nullable QueryResult readPage(RangeQuery.Page wanted) {
        QueryResult result = RangeQueries.answer(state, wanted, now, state.meter);
        if (!(result instanceof RangePage found)) {
            return result;
        }
        page = found;
        journal.followRanges(wanted.slot(), version);
        return null;
    }

    private @Nullable QueryResult checkKey(Check check) {
        byte[] key = check.read().key();
        QueryResult result = state.queries.execute(new Query.Describe(key), now, true);
        if (!(result instanceof QueryResult.Described found)) {
            return result;
        }
        Precondition present = found.exists()
                ? new Precondition.Unchanged(found.version(), found.expiresAtMillis())
                : Precondition.ABSENT;
        int slot = KeySlot.of(key);
        boolean cameAndWent = !found.exists()
                && check.since() != TransactionQuery.Read.NO_VERSION
                && journal.wasRemovedAfter(slot, key, check.since());
        if (cameAndWent || !present.equals(check.read().condition())) {
            verdicts.add(Verdict.CHANGED);
            return null;
        }
        EntryInfo evenExpired = state.store.describe(slot, key);
        long since = evenExpired == null ? journal.absentSince(slot, key) : evenExpired.version();
        verdicts.add(since <= check.since() ? Verdict.UNCHANGED : Verdict.EQUAL);
        return null;
    }

    /**
     * Checks whether a key range has changed since a transaction read the range.
     *
     * <p>This method need not notice that an entry in the range has expired, because the transaction detects expiry
     * itself. The transaction remembers the earliest expiry time among the entries that it read. It compares that time
     * with the shard's current time, which is part of the shard's answer.
     */
    private @Nullable QueryResult checkRange(int slot, Precondition.OnRange range, long since) {
        if (!state.owned.contains(slot)) {
            return new QueryResult.WrongShard(state.epoch);
        }
        KeyInterval interval = KeyRanges.accessible(range.keys());
        Blocker blocker = state.system.intents.blocker(slot, interval, false, now);
        if (blocker != null) {
            return new QueryResult.Blocked(blocker);
        }
        if (journal.isUnchanged(slot, interval, since)) {
            verdicts.add(Verdict.UNCHANGED);
        } else {
            boolean equal = RangeConditions.holds(state.store, slot, range, state.store.logTimeMillis());
            verdicts.add(equal ? Verdict.EQUAL : Verdict.CHANGED);
        }
        journal.followRanges(slot, version);
        return null;
    }
}
