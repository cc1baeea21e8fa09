package io.elastickv.embedded.internal.transaction;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.collection.HeapLimits;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shared.CallMemory;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.storage.engine.StorageException;
import io.elastickv.embedded.internal.transaction.draft.ReadSet;
import io.elastickv.embedded.internal.transaction.draft.RecordedRead;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets code that reads many keys one after another get by with a few requests (ADR 0060).
 *
 * <p>After a few ordinary reads, a read no longer waits for the key's shard, but returns a guess. The guess is normally
 * the entry in this node's replica. The guessed keys are later fetched together into the attempt's snapshot. If all
 * guesses match the snapshot, the code has behaved exactly as it would have with ordinary reads. Otherwise the code
 * runs again, and then finds those keys in the snapshot.
 *
 * <p>Each repetition doubles the number of ordinary reads. Code whose keys cannot be foreseen, such as a walk along a
 * linked list, therefore needs only a logarithmic number of runs. This class is not thread-safe.
 */
final class GuessedReads {

    private static final Logger LOG = LoggerFactory.getLogger(GuessedReads.class);

    /** The number of requests that the first run sends before it starts to guess. Most code never needs more. */
    private static final int FIRST_ORDINARY_READS = 8;

    /**
     * The number of ordinary reads from which keys without a local replica are guessed to resemble other keys. Until
     * then such keys are guessed to be absent, which is much less likely to send the code into an endless loop.
     */
    private static final int ORDINARY_READS_FOR_LOOKALIKES = 64;

    /** The heap that a transaction needs for a key, from the read to the commit, in addition to the key's bytes. */
    private static final int KEY_OVERHEAD_BYTES = 800;

    /** The memory of unconfirmed guesses at which the guesses are confirmed, although the code has not ended. */
    private static final long MAX_UNCONFIRMED_BYTES = Math.min(16 << 20, HeapLimits.PAGE_BYTES / 2);

    /** The total size of the values that are fetched in advance for the next run. */
    private static final long MAX_FETCHED_VALUE_BYTES = Math.min(8 << 20, HeapLimits.PAGE_BYTES / 4);

    /** The limit on the keys and values together. It leaves room for the strings that a Redis transaction may read. */
    private static final long MAX_TOTAL_BYTES = Math.max(HeapLimits.PAGE_BYTES, 40 << 20);

    /** Code that takes this many steps without reading a new key may be in a loop that a wrong guess has caused. */
    private static final int MAX_STEPS_WITHOUT_READ = 10_000;

    /** @param withValue whether the code has asked for the value, and not only for the metadata */
    private record Guess(RecordedRead.OfKey read, boolean withValue) {}

    private final TransactionAttempt attempt;
    private final Store store;
    private final ReadSet reads;
    private final long deadlineNanos;
    private final Lookalikes lookalikes = new Lookalikes();
    private final Map<Bytes, Guess> unconfirmed = new LinkedHashMap<>();
    private long unconfirmedBytes;
    private int stepsWithoutRead;

    // The memory that the guessed keys of all runs have added to the snapshot.
    private long keyBytes;
    private long valueBytes;

    private long ordinaryReads = FIRST_ORDINARY_READS;
    private long fetchesBeforeRun;

    /** Whether the current run has received a wrong guess. */
    private boolean misled;

    GuessedReads(TransactionAttempt attempt, Store store, long deadlineNanos) {
        this.attempt = attempt;
        this.store = store;
        this.reads = attempt.draft.reads;
        this.deadlineNanos = deadlineNanos;
    }

    /**
     * Runs the code until one run has received no wrong guess, and returns the result or throws the exception of that
     * run.
     *
     * @param discardRun undoes the effects of a run on the transaction
     */
    <T> T run(Supplier<T> code, Runnable discardRun) {
        while (true) {
            fetchesBeforeRun = attempt.fetches();
            try {
                T result = code.get();
                if (confirm()) {
                    return result;
                }
            } catch (RuntimeException failure) {
                if (confirm()) {
                    throw failure;
                }
            }
            discardRun.run();
            misled = false;
            ordinaryReads *= 2;
        }
    }

    /** Returns a guess of a key's stored state, or null if the caller must read the key in the ordinary way. */
    RecordedRead.@Nullable OfKey guess(Bytes key, boolean withValue) {
        if (unconfirmedBytes > MAX_UNCONFIRMED_BYTES) {
            confirmOrEndRun();
        }
        Guess earlier = unconfirmed.get(key);
        if (earlier != null && (earlier.withValue || !withValue)) {
            return earlier.read;
        }
        if (attempt.fetches() - fetchesBeforeRun < ordinaryReads || reads.contains(key, withValue)) {
            return null;
        }
        RecordedRead.OfKey read = newGuess(key, withValue);
        if (read == null || (earlier != null && !earlier.read.matches(read.value()))) {
            return null;
        }
        unconfirmed.put(key, new Guess(read, withValue));
        long bytes = (long) KEY_OVERHEAD_BYTES + key.length() + (withValue ? read.valueLength : 0);
        unconfirmedBytes += bytes;
        CallMemory.charge(bytes);
        stepsWithoutRead = 0;
        return read;
    }

    /** Notes the result of a read for which {@link #guess} has returned null. */
    void noteOrdinaryRead(Bytes key, @Nullable StoredValue entry) {
        if (ordinaryReads >= ORDINARY_READS_FOR_LOOKALIKES) {
            lookalikes.add(key, entry);
        }
    }

    /** Returns the length of the value of a key that was guessed or read to exist. */
    int valueLength(Bytes key) {
        Guess guess = unconfirmed.get(key);
        return guess != null ? guess.read.valueLength : reads.valueLength(key);
    }

    /** See {@code NodeInternals.InternalTransaction.step}. */
    void step() {
        if (++stepsWithoutRead >= MAX_STEPS_WITHOUT_READ) {
            confirmOrEndRun();
        }
    }

    private RecordedRead.@Nullable OfKey newGuess(Bytes key, boolean withValue) {
        byte[] array = UnsafeBytes.array(key);
        RecordedRead.OfKey read = readLocalReplica(array, withValue, attempt.leaderMillis(key));
        if (read != null) {
            // A time to live depends on the clock of the shard's leader, which only an ordinary read reveals.
            return read.expiresAtMillis() != 0 && reads.leaderMillis(key) == 0 ? null : read;
        }
        if (HiddenKeys.spaceOf(key) == HiddenKeys.PAGE) {
            return null; // A missing page would end the run at once.
        }
        return new RecordedRead.OfKey(array, lookalikes.entryFor(key));
    }

    /** Returns the state of a key in this node's replica, or null if this node has no replica of the key. */
    private RecordedRead.@Nullable OfKey readLocalReplica(byte[] key, boolean withValue, long nowMillis) {
        ShardStateMachine replica = store.shards().localReplica(KeySlot.of(key));
        if (replica == null) {
            return null;
        }
        QueryResult result;
        try {
            result = replica.queryLocal(withValue ? new Query.Get(key) : new Query.Describe(key), nowMillis);
        } catch (StorageException e) {
            LOG.debug("slot {} can no longer be read from the local replica", KeySlot.of(key), e);
            return null;
        }
        if (result instanceof QueryResult.Value found) {
            return new RecordedRead.OfKey(key, found.value());
        } else if (result instanceof QueryResult.Described found) {
            return found.exists()
                    ? new RecordedRead.OfKey(
                            key,
                            new StoredValue(new byte[0], found.version(), found.expiresAtMillis()),
                            found.valueLength())
                    : new RecordedRead.OfKey(key, null, 0);
        }
        return null;
    }

    private void confirmOrEndRun() {
        if (!confirm()) {
            throw new CancellationException(
                    "a read has returned outdated data; let this exception propagate so that" + " the code runs again");
        }
    }

    /** Fetches the guessed keys into the snapshot, and returns whether all guesses of the current run were right. */
    private boolean confirm() {
        stepsWithoutRead = 0;
        if (unconfirmed.isEmpty()) {
            return !misled;
        }
        List<Bytes> keys = List.copyOf(unconfirmed.keySet());
        for (Bytes key : keys) {
            keyBytes += reads.contains(key, false) ? 0 : KEY_OVERHEAD_BYTES + key.length();
        }
        checkMemory();
        attempt.fetchMissing(keys, false, deadlineNanos);

        List<Bytes> neededValues = new ArrayList<>();
        long neededBytes = 0;
        for (Guess guess : unconfirmed.values()) {
            Bytes key = UnsafeBytes.wrap(guess.read.key);
            boolean right = guess.read.matches(reads.value(key));
            misled |= !right;
            if (!guess.withValue || reads.contains(key, true)) {
                continue;
            }
            if (right) {
                reads.addValue(key, Objects.requireNonNull(guess.read.value()));
                valueBytes += guess.read.valueLength;
            } else if (neededBytes + reads.valueLength(key) <= MAX_FETCHED_VALUE_BYTES) {
                neededValues.add(key);
                neededBytes += reads.valueLength(key);
            }
        }
        unconfirmed.clear();
        unconfirmedBytes = 0;
        if (!misled) {
            attempt.draft.readKeys.addAll(keys);
        }
        valueBytes += neededBytes;
        checkMemory();
        attempt.fetchMissing(neededValues, true, deadlineNanos);
        return !misled;
    }

    private void checkMemory() {
        if (keyBytes > HeapLimits.PAGE_BYTES || keyBytes + valueBytes > MAX_TOTAL_BYTES) {
            throw ApiMapping.invalid("the keys and values that the transaction reads need more than "
                    + (keyBytes > HeapLimits.PAGE_BYTES ? HeapLimits.PAGE_BYTES : MAX_TOTAL_BYTES)
                    + " bytes, which is the limit for this node's heap; use fewer keys at a time, or increase the"
                    + " heap (-Xmx)");
        }
    }
}
