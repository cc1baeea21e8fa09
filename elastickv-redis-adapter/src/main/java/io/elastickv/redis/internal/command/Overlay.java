package io.elastickv.redis.internal.command;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.elastickv.api.Batch;
import io.elastickv.api.BatchResult;
import io.elastickv.api.Bytes;
import io.elastickv.api.Condition;
import io.elastickv.api.Expiry;
import io.elastickv.api.ExpiryCondition;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.InvalidRequestException.Reason;
import io.elastickv.api.KeyInfo;
import io.elastickv.api.PutOptions;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.api.VersionedValue;
import io.elastickv.api.WriteResult;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A transaction's view of its keys, which layers the transaction's writes over the data read from the store.
 * {@link #batch()} returns a batch that commits the writes, provided that none of the keys that the commands read has
 * changed. Not thread-safe.
 *
 * <p>When a command needs data that has not been read from the store yet, the command fails and the missing data is
 * recorded in {@link #neededReads()}. The transaction then reads that data and runs its commands again.
 *
 * <p>All commands of a transaction see the same current time. That time comes from the store's clock if possible, and
 * otherwise from the Redis adapter's clock, which may differ. The store's time is known only if the transaction has
 * read a key that has an expiry. It is computed as that key's expiry time minus the key's remaining time to live.
 *
 * <p>If a command writes a key with an absolute expiry time, the store makes the final decision on whether that time
 * has already passed.
 */
final class Overlay {

    /** The expiry time of a key that never expires. */
    private static final long NEVER = Long.MAX_VALUE;

    /**
     * The state of a key that the transaction has found in the store or has written. If the transaction set the key's
     * expiry time, that time may already have passed.
     *
     * @param value the value, or null if the value has not been read
     * @param version the version, which is negative if the transaction wrote the value
     * @param expirySet whether the transaction set the expiry; if not, the commit keeps the expiry that the key then
     *     has in the store
     */
    private record Entry(@Nullable Bytes value, int length, long version, Expiry expiry, boolean expirySet) {

        static Entry read(Snapshot.Known known) {
            Expiry expiry = known.expiresAt().map(Expiry::at).orElse(Expiry.never());
            return new Entry(known.value(), known.length(), known.version(), expiry, false);
        }

        boolean expires() {
            return !(expiry instanceof Expiry.Never);
        }
    }

    private final Snapshot snapshot;
    private final long adapterMillis;
    private final long maxWrittenBytes;
    private final Snapshot.NeededReads neededReads = new Snapshot.NeededReads();
    private final Set<Bytes> required = new LinkedHashSet<>();
    private final Map<Bytes, Optional<Entry>> written = new LinkedHashMap<>();

    /**
     * Maps estimated expiry times to the times to live from which they were computed. A time to live that this
     * transaction sets on a key starts only at the commit. A command that reads the key before the commit therefore
     * receives an estimated expiry time. If the command copies that estimate to another key, this map is used to give
     * the other key the original time to live instead.
     */
    private final Map<Long, Expiry> relativeExpiries = new HashMap<>();

    private long lastVersion;
    private long writtenBytes;

    /**
     * Creates an overlay over the data in {@code snapshot}.
     *
     * @param adapterMillis the time of the adapter's clock, used when the store's time cannot be determined
     * @param maxWrittenBytes the limit that {@link #exhausted()} checks
     */
    Overlay(Snapshot snapshot, long adapterMillis, long maxWrittenBytes) {
        this.snapshot = snapshot;
        this.adapterMillis = adapterMillis;
        this.maxWrittenBytes = maxWrittenBytes;
    }

    /**
     * Returns the data that commands needed but that had not been read from the store. If the result is not empty, the
     * commands' replies are invalid, and the commands must run again after the data has been read.
     */
    Snapshot.NeededReads neededReads() {
        return neededReads;
    }

    /**
     * Returns whether the values that the transaction has written total more than {@code maxWrittenBytes}. Each write
     * adds the length of the whole new value, because even a command that changes part of a value copies all of it.
     */
    boolean exhausted() {
        return writtenBytes > maxWrittenBytes;
    }

    /** Makes the batch conditional on the key being unchanged since it was read. */
    void require(Bytes key) {
        required.add(key);
    }

    /** Returns the batch that commits the transaction's writes. The batch has no actions if nothing was written. */
    Batch batch() {
        Batch.Builder batch = Batch.builder();
        for (Bytes key : required) {
            Optional<Snapshot.Known> found = snapshot.get(key);
            batch.require(
                    key,
                    found.isEmpty()
                            ? Condition.absent()
                            : new Condition.Unchanged(
                                    found.get().version(), found.get().expiresAt()));
        }
        written.forEach((key, state) -> {
            if (state.isEmpty()) {
                batch.delete(key);
                return;
            }
            Entry entry = state.get();
            if (entry.version < 0) {
                Expiry expiry = entry.expirySet ? entry.expiry : Expiry.keep();
                batch.put(
                        key,
                        Objects.requireNonNull(entry.value),
                        PutOptions.defaults().expiry(expiry));
            } else {
                batch.expire(key, entry.expiry);
            }
        });
        return batch.build();
    }

    private CommandException notReadYet() {
        return new CommandException("ERR not read yet");
    }

    private long now() {
        if (snapshot.nowMillis().isPresent()) {
            return snapshot.nowMillis().getAsLong();
        }
        if (snapshot.canDeriveTime()) {
            neededReads.time();
            throw notReadYet();
        }
        return adapterMillis;
    }

    private long time(Expiry expiry) {
        if (expiry instanceof Expiry.After after) {
            return plus(now(), after);
        }
        return expiry instanceof Expiry.At at ? at.instant().toEpochMilli() : NEVER;
    }

    private boolean isInFuture(Bytes key, Expiry expiry) {
        if (!(expiry instanceof Expiry.At at)) {
            return true;
        }
        long time = at.instant().toEpochMilli();
        if (!snapshot.has(key) && !snapshot.canDeriveTime()) {
            // Request a read of the key. If the key has an expiry, its expiry time and time to live reveal the store's
            // current time.
            neededReads.info(key);
            throw notReadYet();
        }
        return snapshot.isInFuture(time) || time > now();
    }

    private Optional<Entry> find(Bytes key) {
        Optional<Entry> own = written.get(key);
        if (own != null) {
            return own.filter(entry -> !entry.expirySet || isInFuture(key, entry.expiry));
        }
        if (!snapshot.has(key)) {
            neededReads.info(key);
            throw notReadYet();
        }
        required.add(key);
        return snapshot.get(key).map(Entry::read);
    }

    private Optional<Entry> findWhole(Bytes key) {
        boolean unknown = !written.containsKey(key) && !snapshot.has(key);
        Optional<Entry> found = unknown ? Optional.empty() : find(key);
        if (unknown || (found.isPresent() && found.get().value == null)) {
            neededReads.value(key);
            throw notReadYet();
        }
        return found;
    }

    /**
     * Throws if any of the keys has not been read from the store yet. All unread keys are first recorded in
     * {@link #neededReads()}, so that they can be read together.
     */
    void ensureRead(Collection<Bytes> keys, boolean whole) {
        CommandException notReadYet = null;
        for (Bytes key : keys) {
            try {
                Optional<Entry> unused = whole ? findWhole(key) : find(key);
            } catch (CommandException e) {
                notReadYet = e;
            }
        }
        if (notReadYet != null) {
            throw notReadYet;
        }
    }

    private boolean holds(Condition condition, Optional<Entry> present) {
        if (condition instanceof Condition.Always) {
            return true;
        }
        if (condition instanceof Condition.Absent) {
            return present.isEmpty();
        }
        if (condition instanceof Condition.VersionIs is) {
            return present.isPresent() && present.get().version == is.version();
        }
        if (condition instanceof Condition.Unchanged is) {
            return present.isPresent()
                    && present.get().version == is.version()
                    && expiresAt(present.get()).equals(is.expiresAt());
        }
        if (condition instanceof Condition.ValueIs is) {
            Bytes value = present.isPresent() ? present.get().value : null;
            return value != null && value.equals(is.value());
        }
        return present.isPresent();
    }

    private Optional<Entry> findFor(Condition condition, boolean whole, Bytes key) {
        return whole || condition instanceof Condition.ValueIs ? findWhole(key) : find(key);
    }

    Optional<VersionedValue> get(Bytes key) {
        return findWhole(key).map(this::versioned);
    }

    /**
     * Converts an entry to a {@code VersionedValue}, which can only hold an absolute expiry time. If the entry has a
     * time to live instead, the result contains an estimate of the absolute time. The estimate never reaches the store:
     * if a command sets it as a key's expiry, {@link #original} first converts it back to the time to live.
     */
    private VersionedValue versioned(Entry entry) {
        Optional<Instant> expiresAt;
        if (entry.expiry instanceof Expiry.After after) {
            long time = plus(snapshot.nowMillis().orElse(adapterMillis), after);
            relativeExpiries.put(time, after);
            expiresAt = Optional.of(Instant.ofEpochMilli(time));
        } else {
            expiresAt = expiresAt(entry);
        }
        return new VersionedValue(Objects.requireNonNull(entry.value), entry.version, expiresAt);
    }

    /**
     * If {@code expiry} is an absolute time that {@link #versioned} estimated from a time to live, returns that time to
     * live. Otherwise returns {@code expiry}. This conversion is needed when a command copies an expiry from one key to
     * another.
     */
    private Expiry original(Expiry expiry) {
        return expiry instanceof Expiry.At at
                ? relativeExpiries.getOrDefault(at.instant().toEpochMilli(), expiry)
                : expiry;
    }

    private static long plus(long now, Expiry.After after) {
        long millis = after.duration().toMillis();
        return millis < NEVER - now ? now + millis : NEVER - 1;
    }

    private Optional<Instant> expiresAt(Entry entry) {
        return entry.expires() ? Optional.of(Instant.ofEpochMilli(time(entry.expiry))) : Optional.empty();
    }

    Optional<KeyInfo> describe(Bytes key) {
        return find(key).map(entry -> new KeyInfo(entry.version, entry.length, expiresAt(entry), timeToLive(entry)));
    }

    private Optional<Duration> timeToLive(Entry entry) {
        return entry.expires()
                ? Optional.of(Duration.ofMillis(Math.max(1, time(entry.expiry) - now())))
                : Optional.empty();
    }

    WriteResult put(Bytes key, Bytes value, PutOptions options) {
        boolean keep = options.expiry() instanceof Expiry.Keep;
        boolean blind = options.condition() instanceof Condition.Always && !options.returnsPrevious() && !keep;
        Optional<Entry> present =
                blind ? Optional.empty() : findFor(options.condition(), options.returnsPrevious(), key);
        Optional<VersionedValue> previous = options.returnsPrevious() ? present.map(this::versioned) : Optional.empty();
        if (!holds(options.condition(), present)) {
            return new WriteResult(false, versionOf(present), previous);
        }
        lastVersion--;
        writtenBytes += value.length();
        Entry entry = keep && present.isPresent()
                ? new Entry(value, value.length(), lastVersion, present.get().expiry, present.get().expirySet)
                : new Entry(
                        value, value.length(), lastVersion, keep ? Expiry.never() : original(options.expiry()), true);
        written.put(key, Optional.of(entry));
        return new WriteResult(true, lastVersion, previous);
    }

    private static long versionOf(Optional<Entry> present) {
        return present.map(Entry::version).orElse(0L);
    }

    WriteResult delete(Bytes key, Condition condition) {
        Optional<Entry> present = findFor(condition, false, key);
        if (present.isEmpty() || !holds(condition, present)) {
            return new WriteResult(false, versionOf(present), Optional.empty());
        }
        written.put(key, Optional.empty());
        return new WriteResult(true, 0, Optional.empty());
    }

    long increment(Bytes key, long delta) {
        Optional<Entry> present = findWhole(key);
        long[] value = new long[1];
        if (present.isPresent()
                && !Ascii.parseLong(UnsafeBytes.array(Objects.requireNonNull(present.get().value)), value)) {
            throw new InvalidRequestException(Reason.NOT_AN_INTEGER, "not a decimal 64-bit integer");
        }
        long sum = value[0] + delta;
        if (((value[0] ^ sum) & (delta ^ sum)) < 0) {
            throw new InvalidRequestException(Reason.INTEGER_OVERFLOW, "adding " + delta + " would overflow");
        }
        byte[] text = Long.toString(sum).getBytes(ISO_8859_1);
        put(key, UnsafeBytes.wrap(text), PutOptions.defaults().expiry(Expiry.keep()));
        return sum;
    }

    boolean expire(Bytes key, Expiry expiry, ExpiryCondition condition) {
        Optional<Entry> present = find(key);
        if (present.isEmpty()) {
            return false;
        }
        Entry entry = present.get();
        boolean holds = switch (condition) {
            case ALWAYS -> true;
            case IF_NONE -> !entry.expires();
            case IF_ANY -> entry.expires();
            case IF_LATER -> entry.expires() && time(expiry) > time(entry.expiry);
            case IF_EARLIER -> !entry.expires() || time(expiry) < time(entry.expiry);
        };
        if (holds) {
            written.put(key, Optional.of(new Entry(entry.value, entry.length, entry.version, original(expiry), true)));
        }
        return holds;
    }

    BatchResult execute(Batch batch) {
        ensureRead(batch.requirements().stream().map(Batch.Requirement::key).toList(), false);
        ensureRead(
                batch.actions().stream()
                        .filter(Batch.Get.class::isInstance)
                        .map(Batch.Action::key)
                        .toList(),
                true);
        for (Batch.Requirement requirement : batch.requirements()) {
            Condition condition = requirement.condition();
            if (!holds(condition, findFor(condition, false, requirement.key()))) {
                return new BatchResult(false, List.of());
            }
        }
        List<WriteResult> results = new ArrayList<>();
        for (Batch.Action step : batch.actions()) {
            results.add(run(step));
        }
        return new BatchResult(true, results);
    }

    private WriteResult run(Batch.Action step) {
        if (step instanceof Batch.Put put) {
            return put(put.key(), put.value(), put.options());
        }
        if (step instanceof Batch.Delete) {
            return delete(step.key(), Condition.always());
        }
        if (step instanceof Batch.Expire expire) {
            return new WriteResult(expire(step.key(), expire.expiry(), ExpiryCondition.ALWAYS), 0, Optional.empty());
        }
        Optional<VersionedValue> found = get(step.key());
        return new WriteResult(
                found.isPresent(), found.map(VersionedValue::version).orElse(0L), found);
    }
}
