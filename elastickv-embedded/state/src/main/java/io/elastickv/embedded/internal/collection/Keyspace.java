package io.elastickv.embedded.internal.collection;

import io.elastickv.api.Bytes;
import io.elastickv.api.Expiry;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.KeyInfo;
import io.elastickv.api.KeySlot;
import io.elastickv.api.Transaction;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.shared.CallMemory;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A view of a transaction in which each key holds a string or a collection. One instance serves one run of a function.
 * All keys are store keys.
 *
 * <p>No write reaches the transaction before {@link #flush}, so dropping an instance discards its changes. A collection
 * without elements does not exist, even before the flush; only a stream may be empty. A {@link StoredCollection} must
 * not be changed after its key has been deleted, overwritten or renamed.
 */
public final class Keyspace {
    /** The memory that a transaction needs to remember a page, in addition to the page's contents. */
    private static final int PAGE_OVERHEAD_BYTES = 400;

    /** The memory that a changed key needs, in addition to the key's name and value. */
    private static final int KEY_OVERHEAD_BYTES = 200;

    /** The cached state of one key. If the state is loaded and has neither a string nor a collection, no key exists. */
    private static final class State {
        final int keyBytes;
        boolean loaded;

        /** The stored form of a string, or a head that has not been decoded yet. */
        @Nullable
        Bytes value;

        @Nullable
        StoredCollection collection;

        /** Whether the value was replaced or deleted since the last flush. */
        boolean replaced;

        /** Whether the transaction is known not to contain the key. */
        boolean absentInTransaction;

        Expiry expiry = Expiry.keep();

        /** This key's share of the last result of {@link Keyspace#unflushedBytes}. */
        long countedBytes;

        /** Whether the key has been used since {@link #countedBytes} was computed. */
        boolean used;

        State(Bytes key) {
            this.keyBytes = key.length();
        }

        long unflushedBytes() {
            if (collection != null && (replaced || collection.pages.changed)) {
                return KEY_OVERHEAD_BYTES + keyBytes + collection.unflushedBytes();
            }
            return replaced ? KEY_OVERHEAD_BYTES + keyBytes + (value == null ? 0L : value.length()) : 0;
        }

        boolean exists() {
            return collection != null ? collection.exists() : value != null;
        }
    }

    final Transaction tx;
    private final LongSupplier randomIds;
    private final Thresholds thresholds;
    private final Map<Bytes, State> states = new LinkedHashMap<>();
    private final List<State> usedStates = new ArrayList<>();
    private long unflushedBytes;
    private long changeCount;
    private long pageBytes;

    /**
     * Creates a view of a transaction.
     *
     * @param randomIds supplies random numbers with 64 bits, for the ids of collections and the seeds of hash tables
     */
    public Keyspace(Transaction tx, LongSupplier randomIds) {
        this(tx, randomIds, Thresholds.DEFAULT);
    }

    /** Creates a view of a transaction that applies the given thresholds to the collections that it changes. */
    public Keyspace(Transaction tx, LongSupplier randomIds, Thresholds thresholds) {
        this.tx = tx;
        this.randomIds = randomIds;
        this.thresholds = thresholds;
    }

    public Thresholds thresholds() {
        return thresholds;
    }

    /** Returns a number that grows with every change, including the changes to collections. */
    public long changeCount() {
        return changeCount;
    }

    /**
     * Returns the approximate memory of the changes that {@link #flush} has not written yet.
     *
     * <p>This method measures a key again only if the key has been accessed through this keyspace since the previous
     * call. Changing a {@link StoredCollection} that was obtained before that call does not count as an access. After
     * each call, the caller must therefore look a collection up again before changing it, or the next result can miss
     * the change.
     */
    public long unflushedBytes() {
        for (State state : usedStates) {
            unflushedBytes -= state.countedBytes;
            state.countedBytes = state.unflushedBytes();
            unflushedBytes += state.countedBytes;
            state.used = false;
        }
        usedStates.clear();
        return unflushedBytes;
    }

    /** Returns whether a key has been written or deleted since the last flush. A new expiry alone does not count. */
    public boolean isChanged(Bytes key) {
        State state = states.get(key);
        return state != null && (state.replaced || (state.collection != null && state.collection.pages.changed));
    }

    /** Returns the keys for which {@link #isChanged} is true. */
    public List<Bytes> changedKeys() {
        return states.keySet().stream().filter(this::isChanged).toList();
    }

    void countChange() {
        changeCount++;
    }

    /** Records that a page has been read, and fails if the cached pages take too much of the heap. */
    void countPage(int bytes) {
        pageBytes += bytes + PAGE_OVERHEAD_BYTES;
        if (pageBytes > HeapLimits.PAGE_BYTES) {
            throw new InvalidRequestException(
                    InvalidRequestException.Reason.INVALID_ARGUMENT,
                    "the call reads more than " + HeapLimits.PAGE_BYTES + " bytes of collections, which is the limit"
                            + " for this node's heap; work on fewer elements at a time, or increase the heap (-Xmx)");
        }
        CallMemory.charge(HeapLimits.ofArray(bytes) + PAGE_OVERHEAD_BYTES);
    }

    long randomId() {
        return randomIds.getAsLong();
    }

    private State state(Bytes key) {
        State state = states.computeIfAbsent(key, State::new);
        if (!state.used) {
            state.used = true;
            usedStates.add(state);
        }
        return state;
    }

    private State load(Bytes key) {
        State state = state(key);
        if (!state.loaded) {
            state.value = tx.get(key).orElse(null);
            state.absentInTransaction = state.value == null;
            state.loaded = true;
            CallMemory.charge(
                    KEY_OVERHEAD_BYTES + (state.value == null ? 0 : HeapLimits.ofArray(state.value.length())));
        }
        return state;
    }

    /** Returns the type of a key's value, or null if the key does not exist. */
    public @Nullable ValueType type(Bytes key) {
        ValueType type = storedType(key);
        return type == ValueType.PAGED_STRING ? ValueType.STRING : type;
    }

    /** Returns whether a key holds a {@linkplain StringValue string that is divided into pages}. */
    public boolean isPagedString(Bytes key) {
        return storedType(key) == ValueType.PAGED_STRING;
    }

    private @Nullable ValueType storedType(Bytes key) {
        State state = load(key);
        if (state.collection != null) {
            return state.collection.exists() ? state.collection.type() : null;
        }
        return state.value == null ? null : Head.typeOf(key, state.value);
    }

    /** Returns whether a key exists, without reading the value. */
    public boolean exists(Bytes key) {
        State state = state(key);
        return state.loaded ? state.exists() : tx.metadata(key).isPresent();
    }

    /** Deletes a key in constant time, without reading the value. Returns whether the key existed. */
    public boolean delete(Bytes key) {
        boolean existed = exists(key);
        if (existed) {
            replace(key, null, null, Expiry.never());
        }
        return existed;
    }

    void replace(Bytes key, @Nullable Bytes value, @Nullable StoredCollection collection, Expiry expiry) {
        State state = state(key);
        if (!(expiry instanceof Expiry.Keep)) {
            state.expiry = expiry;
        } else if (state.loaded && !state.exists()) {
            state.expiry = Expiry.never();
        }
        state.loaded = true;
        state.value = value;
        state.collection = collection;
        state.replaced = true;
        changeCount++;
    }

    /**
     * Returns the expiry of a key, without reading the value. The result is {@link Expiry.Never} if the key does not
     * exist or does not expire, and is otherwise normally an absolute time. A relative expiry ({@link Expiry.After}) is
     * returned only if it was set through this object and {@link #flush} has not yet written it to the transaction.
     */
    public Expiry expiry(Bytes key) {
        State state = state(key);
        if (state.loaded && !state.exists()) {
            return Expiry.never();
        }
        if (!(state.expiry instanceof Expiry.Keep)) {
            return state.expiry;
        }
        return tx.metadata(key).flatMap(KeyInfo::expiresAt).map(Expiry::at).orElse(Expiry.never());
    }

    /**
     * Sets the expiry of a key, without reading the value. A time in the past does not remove the key from this view.
     *
     * @return whether the key exists
     */
    public boolean expire(Bytes key, Expiry expiry) {
        boolean exists = exists(key);
        if (exists && !(expiry instanceof Expiry.Keep)) {
            state(key).expiry = expiry;
            changeCount++;
        }
        return exists;
    }

    /**
     * Moves a value and its expiry to another key, whose value is replaced. This takes constant time if both keys are
     * in the same slot. Otherwise all pages of a collection are copied.
     *
     * @return whether {@code from} existed; if not, nothing is changed
     */
    public boolean rename(Bytes from, Bytes to) {
        ValueType type = storedType(from);
        if (type == null || from.equals(to)) {
            return type != null;
        }
        StoredCollection collection = type == ValueType.STRING ? null : find(from, type);
        if (collection != null && collection.pages.slot() == KeySlot.of(to)) {
            collection.renamed = true;
            replace(to, null, collection, expiry(from));
        } else {
            copy(from, to);
        }
        return delete(from);
    }

    /**
     * Copies a value and its expiry to another key, whose value is replaced.
     *
     * @return whether {@code from} exists; if not, nothing is changed
     */
    public boolean copy(Bytes from, Bytes to) {
        ValueType type = storedType(from);
        if (type == null || from.equals(to)) {
            return type != null;
        }
        Bytes string = type == ValueType.STRING ? getString(from) : null;
        if (string != null) {
            putString(to, string, expiry(from));
        } else {
            replace(to, null, findOrCreate(from, type).copy(this, to), expiry(from));
        }
        return true;
    }

    /**
     * Returns the string of a key, or null if the key does not exist.
     *
     * @throws WrongTypeException if the key holds a collection
     */
    public @Nullable Bytes getString(Bytes key) {
        if (isPagedString(key)) {
            StringValue paged = new StringValue(this, key);
            return UnsafeBytes.wrap(paged.read(0, paged.length()));
        }
        Bytes value = holds(key, ValueType.STRING) ? state(key).value : null;
        return value == null ? null : Head.decodeString(key, value);
    }

    /** Replaces the value of a key, of whatever type, with a string. The old value is not read. */
    public void putString(Bytes key, Bytes value, Expiry expiry) {
        replace(key, Head.encodeString(key, value), null, expiry);
    }

    private boolean holds(Bytes key, ValueType expected) {
        ValueType actual = storedType(key);
        if (actual != null && actual != expected) {
            throw new WrongTypeException(expected, actual);
        }
        return actual != null;
    }

    /**
     * Returns the collection of a key, or null if the key does not exist.
     *
     * @throws WrongTypeException if the key holds another type
     */
    public @Nullable StoredCollection find(Bytes key, ValueType type) {
        if (type == ValueType.STRING) {
            throw new IllegalArgumentException("a string is not a collection; use getString");
        }
        if (!holds(key, type)) {
            return null;
        }
        State state = state(key);
        if (state.value != null) {
            state.collection = StoredCollection.decode(this, key, type, state.value);
            state.value = null;
        }
        return state.collection;
    }

    /**
     * Returns the collection of a key, or a new collection without an expiry if the key does not exist. A new stream
     * exists at once. Any other new collection exists as soon as it has an element.
     *
     * @throws WrongTypeException if the key holds another type
     */
    public StoredCollection findOrCreate(Bytes key, ValueType type) {
        StoredCollection found = find(key, type);
        if (found != null) {
            return found;
        }
        State state = state(key);
        StoredCollection collection = state.collection;
        if (collection != null) {
            state.replaced |= collection.pages.changed;
            collection.reset();
        }
        if (collection == null || collection.type() != type) {
            collection = new StoredCollection(this, key, type);
        }
        state.collection = collection;
        state.expiry = Expiry.never();
        if (collection.exists()) {
            collection.pages.markChanged();
        }
        return collection;
    }

    /** Writes each changed head, page and string to the transaction once. The view stays usable afterwards. */
    public void flush() {
        states.forEach(this::flush);
    }

    private void flush(Bytes key, State state) {
        StoredCollection collection = state.collection;
        boolean absent = state.loaded && !state.exists();
        if (state.replaced || (collection != null && collection.pages.changed)) {
            Bytes value = collection != null && !absent ? collection.flush(key) : state.value;
            if (value != null) {
                tx.put(key, value, state.expiry);
            } else if (!state.absentInTransaction) {
                tx.delete(key);
            }
            if (absent && collection != null) {
                collection.reset();
            }
            state.absentInTransaction = absent;
        } else if (!absent && !(state.expiry instanceof Expiry.Keep)) {
            tx.expire(key, state.expiry);
        }
        state.replaced = false;
        unflushedBytes -= state.countedBytes;
        state.countedBytes = 0;
        state.expiry = Expiry.keep();
    }
}
