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
 * The keys of a transaction as its commands see them: what was read of the store, and over it what the commands have
 * written. {@link #batch()} brings that to the store if nothing that mattered has changed. What was not read, and is
 * needed, is collected in {@link #wants()}. Not thread-safe.
 *
 * <p>Time stands still meanwhile. It is the store's time if a key can tell it, as the adapter's clock may be wrong;
 * whether a key that is written with a time of expiry has already expired is in any case for the store to say.
 */
final class Overlay {

    /** Later than all times. */
    private static final long NEVER = Long.MAX_VALUE;

    /**
     * A key that exists, or has expired since the transaction wrote it.
     *
     * @param value null if it was not read
     * @param version below 0 if the transaction has written the value
     * @param expirySet whether the transaction has set the expiry; otherwise the store's stays, whatever it is by then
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
    private final Snapshot.Wants wants = new Snapshot.Wants();
    private final Set<Bytes> required = new LinkedHashSet<>();
    private final Map<Bytes, Optional<Entry>> written = new LinkedHashMap<>();

    /** Times that were told to commands though the key is to expire a while after the transaction, whenever that is. */
    private final Map<Long, Expiry> distances = new HashMap<>();

    private long lastVersion;
    private long writtenBytes;

    /**
     * Begins with what was read.
     *
     * @param adapterMillis the time of the adapter's clock, for when the store's can't be known
     * @param maxWrittenBytes see {@link #exhausted()}
     */
    Overlay(Snapshot snapshot, long adapterMillis, long maxWrittenBytes) {
        this.snapshot = snapshot;
        this.adapterMillis = adapterMillis;
        this.maxWrittenBytes = maxWrittenBytes;
    }

    /** What commands needed to know and was not read: if there is anything, no reply means anything. */
    Snapshot.Wants wants() {
        return wants;
    }

    /**
     * Whether the values written, each time that they were, have more bytes than may be: commands that change a part of
     * a value copy it.
     */
    boolean exhausted() {
        return writtenBytes > maxWrittenBytes;
    }

    /** The batch applies only if the key has not changed since it was read. */
    void require(Bytes key) {
        required.add(key);
    }

    /** What brings the commands' writes to the store; without steps if there are none. */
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

    private CommandException lacking() {
        return new CommandException("ERR not read yet");
    }

    private long now() {
        if (snapshot.nowMillis().isPresent()) {
            return snapshot.nowMillis().getAsLong();
        }
        if (snapshot.canTellTime()) {
            wants.time();
            throw lacking();
        }
        return adapterMillis;
    }

    private long time(Expiry expiry) {
        if (expiry instanceof Expiry.After after) {
            return plus(now(), after);
        }
        return expiry instanceof Expiry.At at ? at.instant().toEpochMilli() : NEVER;
    }

    private boolean isToCome(Bytes key, Expiry expiry) {
        if (!(expiry instanceof Expiry.At at)) {
            return true;
        }
        long time = at.instant().toEpochMilli();
        if (!snapshot.has(key) && !snapshot.canTellTime()) {
            wants.info(key); // What it was before may tell the time.
            throw lacking();
        }
        return snapshot.isToCome(time) || time > now();
    }

    private Optional<Entry> find(Bytes key) {
        Optional<Entry> own = written.get(key);
        if (own != null) {
            return own.filter(entry -> !entry.expirySet || isToCome(key, entry.expiry));
        }
        if (!snapshot.has(key)) {
            wants.info(key);
            throw lacking();
        }
        required.add(key);
        return snapshot.get(key).map(Entry::read);
    }

    private Optional<Entry> findWhole(Bytes key) {
        boolean unknown = !written.containsKey(key) && !snapshot.has(key);
        Optional<Entry> found = unknown ? Optional.empty() : find(key);
        if (unknown || (found.isPresent() && found.get().value == null)) {
            wants.value(key);
            throw lacking();
        }
        return found;
    }

    /** Says that the keys are needed, so that those that were not read are wanted together. */
    void look(Collection<Bytes> keys, boolean whole) {
        CommandException lacking = null;
        for (Bytes key : keys) {
            try {
                Optional<Entry> unused = whole ? findWhole(key) : find(key);
            } catch (CommandException e) {
                lacking = e;
            }
        }
        if (lacking != null) {
            throw lacking;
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

    /** With a distance from now as a time, which {@link #original} knows again: nobody need know what time it is. */
    private VersionedValue versioned(Entry entry) {
        Optional<Instant> expiresAt;
        if (entry.expiry instanceof Expiry.After after) {
            long time = plus(snapshot.nowMillis().orElse(adapterMillis), after);
            distances.put(time, after);
            expiresAt = Optional.of(Instant.ofEpochMilli(time));
        } else {
            expiresAt = expiresAt(entry);
        }
        return new VersionedValue(Objects.requireNonNull(entry.value), entry.version, expiresAt);
    }

    /** The expiry that a command has taken over from another key. */
    private Expiry original(Expiry expiry) {
        return expiry instanceof Expiry.At at
                ? distances.getOrDefault(at.instant().toEpochMilli(), expiry)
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
        look(batch.requirements().stream().map(Batch.Requirement::key).toList(), false);
        look(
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
