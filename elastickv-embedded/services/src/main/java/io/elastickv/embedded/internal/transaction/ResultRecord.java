package io.elastickv.embedded.internal.transaction;

import io.elastickv.api.Bytes;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.Transaction;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.servicestate.SystemEntries;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * The internal entry that stores the latest results for one group of function calls. Such a group is called a channel
 * (see {@link CallId}). The stored results ensure that a call takes effect only once, even if the call is sent again.
 *
 * <p>A function's result is written to this entry in the same commit as the function's writes. A later retry finds the
 * result and does not run the function again. If a retry runs concurrently with the original call, both read and write
 * the entry, so only one of the two can commit.
 *
 * <pre>
 * format u8 = 1 | ended below | count | for each result: sequence | status u8 | bytes
 * </pre>
 */
final class ResultRecord {

    private static final int FORMAT = 1;
    private static final List<CallResult.Status> STATUSES = List.of(CallResult.Status.values());
    private static final CallResult FORGOTTEN = new CallResult(CallResult.Status.FORGOTTEN, Bytes.empty(), true);

    /**
     * How long a stored result is kept. The lifetime is far longer than the time in which a call may be retried, so
     * that the result survives even if all clocks jump ahead by an hour.
     */
    private static final ExpiryChange LIFETIME =
            new ExpiryChange.After(Duration.ofHours(2).toMillis());

    /** The decoded value of the entry. The results are listed in the order in which they were added. */
    record Contents(long endedBelow, Map<Long, CallResult> results) implements Writable {

        static Contents read(ByteReader in) {
            Contents contents = new Contents(in.getVarint(), new LinkedHashMap<>());
            for (int count = in.getCount(3); count > 0; count--) {
                contents.results.put(
                        in.getVarint(),
                        new CallResult(
                                in.getOneOf(STATUSES),
                                UnsafeBytes.wrap(in.getBytes(CallResult.MAX_STORED_BYTES)),
                                true));
            }
            return contents;
        }

        @Override
        public void writeTo(ByteWriter out) {
            out.putVarint(endedBelow).putVarint(results.size());
            results.forEach((sequence, result) -> out.putVarint(sequence)
                    .putByte(STATUSES.indexOf(result.status()))
                    .putBytes(UnsafeBytes.array(result.value())));
        }
    }

    final Bytes key;
    private final CallId id;

    ResultRecord(CallId id, int slot) {
        this.id = id;
        byte[] name = ByteWriter.encode(out -> out.putLong(id.caller()).putVarint(id.channel()));
        this.key = UnsafeBytes.wrap(ReservedKeys.system(ReservedKeys.FUNCTION_RESULTS, slot, name));
    }

    /**
     * Returns the call's result. If a result is already stored for the call, the body does not run. Otherwise this
     * method runs the body and stores the result.
     */
    CallResult runOnce(DraftTransaction transaction, Function<Transaction, Bytes> body) {
        Contents before = read(transaction);
        CallResult known = id.sequence() < before.endedBelow ? FORGOTTEN : before.results.get(id.sequence());
        if (known != null) {
            return known;
        }
        CallResult result = run(transaction, body);
        // If the function wrote nothing, running it again is harmless, so its result is normally not stored. A retry
        // must store its result anyway, because the original request may only be delayed. That request could arrive
        // later, run the function on changed data, and write after the caller was told that nothing was written. If the
        // request finds a stored result, it does not run the function.
        if (!transaction.hasWrites() && !id.repeated()) {
            return new CallResult(result.status(), result.value(), false);
        }
        write(transaction, with(withoutEndedCalls(before), result));
        return result;
    }

    /**
     * Removes the results of the calls that have ended. The entry itself remains, and still prevents a delayed
     * duplicate of an ended call from running.
     */
    boolean trim(DraftTransaction transaction) {
        Contents before = read(transaction);
        Contents after = withoutEndedCalls(before);
        boolean smaller = after.results.size() < before.results.size();
        if (smaller) {
            write(transaction, after);
        }
        return smaller;
    }

    private Contents read(DraftTransaction transaction) {
        Bytes stored = transaction.value(key);
        return stored == null
                ? new Contents(0, Map.of())
                : SystemEntries.decode(UnsafeBytes.array(stored), Contents::read);
    }

    private void write(DraftTransaction transaction, Contents contents) {
        transaction.putSystemEntry(
                key,
                UnsafeBytes.wrap(ByteWriter.encode(out -> out.putByte(FORMAT).put(contents))),
                LIFETIME);
    }

    private static CallResult run(DraftTransaction transaction, Function<Transaction, Bytes> body) {
        try {
            return new CallResult(CallResult.Status.RETURNED, body.apply(transaction), true);
        } catch (InvalidRequestException e) {
            transaction.discardWrites();
            return new CallResult(CallResult.Status.REJECTED, Bytes.utf8(String.valueOf(e.getMessage())), true);
        }
    }

    private Contents withoutEndedCalls(Contents before) {
        long endedBelow = Math.max(before.endedBelow, id.endedBelow());
        Map<Long, CallResult> results = new LinkedHashMap<>(before.results);
        results.keySet().removeIf(sequence -> sequence < endedBelow);
        return new Contents(endedBelow, results);
    }

    private Contents with(Contents before, CallResult result) {
        Map<Long, CallResult> results = new LinkedHashMap<>(before.results);
        results.put(id.sequence(), result.value().length() > CallResult.MAX_STORED_BYTES ? FORGOTTEN : result);
        long bytes = results.values().stream()
                .mapToLong(each -> each.value().length())
                .sum();
        for (Map.Entry<Long, CallResult> oldest : results.entrySet()) {
            if (bytes > CallResult.MAX_STORED_BYTES_PER_CHANNEL) {
                bytes -= oldest.setValue(FORGOTTEN).value().length();
            }
        }
        return new Contents(before.endedBelow, results);
    }
}
