package io.elastickv.jcache;

import static java.util.Objects.requireNonNull;

import io.elastickv.api.Bytes;
import io.elastickv.api.Versioned;
import java.util.Optional;
import javax.cache.processor.MutableEntry;
import org.jspecify.annotations.Nullable;

/**
 * Holds a cache entry as it was read from the store, and the change that a cache operation wants to make. If the
 * operation is retried, each attempt gets a new {@code Draft}.
 */
final class Draft<K, V> implements MutableEntry<K, V> {
    enum Intent {
        NONE,
        ACCESS,
        LOAD,
        SET,
        REMOVE
    }

    private final K key;
    private final @Nullable Versioned<Bytes> found;
    private final EntryStore<K, V> store;
    private final Backend<K, V> backend;
    private Intent intent = Intent.NONE;
    private boolean mayBeInBackend;
    private @Nullable V value;

    Draft(K key, @Nullable Versioned<Bytes> found, EntryStore<K, V> store, Backend<K, V> backend) {
        this.key = key;
        this.found = found;
        this.store = store;
        this.backend = backend;
        this.mayBeInBackend = found != null;
    }

    @Override
    public K getKey() {
        return key;
    }

    @Override
    public boolean exists() {
        return intent == Intent.NONE ? found != null : value != null;
    }

    @Override
    public @Nullable V getValue() {
        if (intent == Intent.NONE) {
            if (found == null) {
                loaded(backend.load(key));
            } else {
                value = store.value(found.value());
                intent = Intent.ACCESS;
            }
        }
        return value;
    }

    @Override
    public void setValue(V next) {
        value = requireNonNull(next, "value");
        intent = Intent.SET;
    }

    @Override
    public void remove() {
        // If an entry processor first creates an entry and then removes the entry, the two changes cancel out. The
        // entry was never stored, so the cache writer is not asked to delete the entry.
        boolean undone = intent == Intent.SET && !mayBeInBackend;
        intent = undone ? Intent.NONE : Intent.REMOVE;
        mayBeInBackend = !undone;
        value = null;
    }

    @Override
    public <T> T unwrap(Class<T> type) {
        return Calls.unwrap(this, type);
    }

    void loaded(@Nullable V next) {
        if (next != null) {
            value = next;
            intent = Intent.LOAD;
            mayBeInBackend = true;
        }
    }
    /** Returns the cached value without calling the loader. */
    Optional<V> cached() {
        return exists() ? Optional.ofNullable(getValue()) : Optional.empty();
    }

    boolean setIf(boolean condition, V next) {
        if (condition) {
            setValue(next);
        }
        return condition;
    }

    /** Marks the entry for removal and returns whether the entry had a value. */
    boolean take() {
        boolean existed = exists();
        remove();
        return existed;
    }

    Intent intent() {
        return intent;
    }
}
