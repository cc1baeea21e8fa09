package io.elastickv.embedded.internal.transaction.draft;

import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.command.query.TransactionAnswer;
import io.elastickv.embedded.internal.command.query.TransactionAnswer.Found;
import io.elastickv.embedded.internal.command.query.TransactionAnswer.KeyState;
import io.elastickv.embedded.internal.command.query.TransactionAnswer.Observed;
import io.elastickv.embedded.internal.command.query.TransactionAnswer.Verdict;
import io.elastickv.embedded.internal.command.query.TransactionQuery;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** Runs the reads of a transaction with the query of the second cluster version, which covers only one slot. */
final class SlotObservations {

    private SlotObservations() {}

    /** Runs a query that either reads or checks keys of one slot. */
    static CompletableFuture<TransactionAnswer> send(Store store, TransactionQuery.Read query) {
        boolean reading = !query.keys().isEmpty();
        List<byte[]> keys = reading
                ? query.keys()
                : query.checks().stream().map(check -> check.read().key()).toList();
        return store.read(new TransactionQuery.Observe(query.slot(), keys, reading, false), Observed.class)
                .thenApply(answer ->
                        reading ? asValues(answer, query.maxValueBytes()) : asVerdicts(query.checks(), answer));
    }

    /**
     * Converts an answer of cluster version 2, and drops the values that the caller does not want to keep in memory.
     *
     * <p>This method sets every key's {@code unchangedSince} to {@link Long#MAX_VALUE}, which means that the key may
     * have changed just now. The true value is unknown. In cluster version 2, a shard does not report when a key
     * expired or was given a new expiry time, and both events count as changes.
     */
    private static Found asValues(Observed answer, int maxValueBytes) {
        List<KeyState> values = new ArrayList<>();
        long bytes = 0;
        for (Observed.Seen seen : answer.keys()) {
            StoredValue value = seen.value();
            int length = value == null ? 0 : value.value().length;
            bytes += length;
            if (value != null && bytes > maxValueBytes) {
                value = new StoredValue(new byte[0], value.version(), value.expiresAtMillis());
            }
            values.add(new KeyState(value, length, Long.MAX_VALUE));
        }
        return new Found(answer.version(), 0, values, null, List.of(), null);
    }

    private static Found asVerdicts(List<TransactionQuery.Check> checks, Observed answer) {
        List<Verdict> verdicts = IntStream.range(0, checks.size())
                .mapToObj(i -> verdict(checks.get(i), answer.keys().get(i)))
                .toList();
        return new Found(answer.version(), 0, List.of(), null, verdicts, null);
    }

    private static Verdict verdict(TransactionQuery.Check check, Observed.Seen seen) {
        if (!RecordedRead.OfKey.conditionFor(seen.value()).equals(check.read().condition())) {
            return Verdict.CHANGED;
        }
        return seen.unchangedSince() <= check.since() ? Verdict.UNCHANGED : Verdict.EQUAL;
    }
}
