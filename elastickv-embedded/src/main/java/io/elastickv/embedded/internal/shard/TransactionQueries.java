package io.elastickv.embedded.internal.shard;

import io.elastickv.embedded.internal.command.Query;
import io.elastickv.embedded.internal.command.QueryResult;
import io.elastickv.embedded.internal.command.StoredValue;
import io.elastickv.embedded.internal.command.TransactionAnswer;
import io.elastickv.embedded.internal.command.TransactionQuery;
import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import java.util.ArrayList;
import java.util.List;

/** Answers the queries of transactions. Must be used on the apply thread. */
final class TransactionQueries {

    private TransactionQueries() {}

    static QueryResult answer(AppliedState state, TransactionQuery asked, long version, long now) {
        TransactionQuery.Observe query = (TransactionQuery.Observe) asked;
        QueryResult read = state.queries.execute(new Query.GetMany(query.keys()), now, true);
        if (!(read instanceof QueryResult.Values found)) {
            return read;
        }
        List<TransactionAnswer.Observed.Seen> seen = new ArrayList<>();
        for (byte[] key : query.keys()) {
            StoredValue value = found.values().get(seen.size());
            EntryInfo evenExpired = state.store.describe(query.slot(), key);
            seen.add(new TransactionAnswer.Observed.Seen(
                    value == null || query.withValues() ? value : SlotQueries.withoutValue(evenExpired),
                    evenExpired == null ? state.system.removals.absentSince(key, version) : evenExpired.version()));
        }
        return new TransactionAnswer.Observed(version, seen);
    }
}
