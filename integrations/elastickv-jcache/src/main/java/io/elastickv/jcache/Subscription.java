package io.elastickv.jcache;

import static java.util.Objects.requireNonNull;

import io.elastickv.api.Bytes;
import io.elastickv.api.Change;
import io.elastickv.api.UnavailableException;
import io.elastickv.api.Watch;
import io.elastickv.api.WatchCursor;
import io.elastickv.embedded.internal.shared.JdkTimer;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import javax.cache.Cache;
import javax.cache.CacheException;
import javax.cache.configuration.CacheEntryListenerConfiguration;
import javax.cache.event.CacheEntryCreatedListener;
import javax.cache.event.CacheEntryEvent;
import javax.cache.event.CacheEntryEventFilter;
import javax.cache.event.CacheEntryExpiredListener;
import javax.cache.event.CacheEntryListener;
import javax.cache.event.CacheEntryListenerException;
import javax.cache.event.CacheEntryRemovedListener;
import javax.cache.event.CacheEntryUpdatedListener;
import javax.cache.event.EventType;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delivers cache events to one listener. Most events come from a watch on the cache's map. The exception is a
 * synchronous listener: for writes through the listener's own cache instance, the writing thread calls the listener
 * directly.
 */
final class Subscription<K, V> {
    private static final Logger LOG = LoggerFactory.getLogger(Subscription.class);

    private final Cache<K, V> cache;
    private final EntryStore<K, V> store;
    private final boolean synchronous;
    private final boolean needsOld;
    private final CacheEntryListener<K, V> listener;
    private final @Nullable CacheEntryEventFilter<? super K, ? super V> filter;
    private final Gate gate = new Gate();
    private final CompletableFuture<Boolean> synced = new CompletableFuture<>();

    // The latest value of each key, kept only if the listener requires old values. The values must be remembered
    // because the watch does not report old values. Only the watch callback uses this field and the next field.
    private final Map<Bytes, Bytes> known = new HashMap<>();
    private boolean resetting;

    /**
     * True while the watch is starting late. A watch starts late if the listener was registered while the cluster was
     * unavailable. The flag is cleared when the watch has delivered the cache's initial contents.
     */
    private volatile boolean startsLate;

    private volatile Watch.@Nullable Registration registration;

    @SuppressWarnings("unchecked") // The cast is safe, because the listener only consumes keys and values.
    Subscription(Cache<K, V> cache, EntryStore<K, V> store, CacheEntryListenerConfiguration<K, V> settings) {
        JdkTimer.start();
        this.cache = cache;
        this.store = store;
        synchronous = settings.isSynchronous();
        needsOld = settings.isOldValueRequired();
        listener = (CacheEntryListener<K, V>)
                settings.getCacheEntryListenerFactory().create();
        var filters = settings.getCacheEntryEventFilterFactory();
        filter = filters == null ? null : filters.create();
    }
    /**
     * Applies {@code work} to every item even if a listener throws an exception, and then rethrows the first such
     * exception.
     */
    static <T> void despiteListeners(Collection<T> items, Consumer<T> work) {
        CacheEntryListenerException first = null;
        for (T item : items) {
            try {
                work.accept(item);
            } catch (CacheEntryListenerException e) {
                first = first == null ? e : first;
            }
        }
        if (first != null) {
            throw first;
        }
    }

    void start() {
        Watch<Bytes, Bytes> changes = store.map.watch();
        try {
            Optional<WatchCursor> now = register(changes);
            startsLate = now.isEmpty();
            Watch<Bytes, Bytes> watch = needsOld || now.isEmpty() ? changes.withState() : changes.from(now.get());
            registration = watch.listen(this::watched, failure -> {
                synced.completeExceptionally(failure);
                LOG.warn(
                        "A listener of the cache {} has stopped because its watch failed. Register the listener again.",
                        cache.getName(),
                        failure);
            });
            if (needsOld && now.isPresent()) {
                synced.orTimeout(Calls.PATIENCE_SECONDS, TimeUnit.SECONDS).join();
            }
        } catch (RuntimeException e) {
            close();
            throw new CacheException("Cannot register a listener with the cache " + cache.getName() + ".", e);
        }
    }

    /** Registers the watch and returns its cursor, or nothing if the cluster is not available yet. */
    private Optional<WatchCursor> register(Watch<Bytes, Bytes> changes) {
        try {
            return Optional.of(changes.now());
        } catch (UnavailableException e) {
            if (Thread.currentThread().isInterrupted()) {
                throw e;
            }
            LOG.warn(
                    "A listener of cache {} will start when the cluster is available. It receives no events for the"
                            + " changes that other nodes make before then. Reason: {}",
                    cache.getName(),
                    e.getMessage());
            return Optional.empty();
        }
    }

    void changedHere(EventType type, Bytes key, Bytes value, @Nullable Bytes old) {
        try {
            if (synchronous) {
                deliver(type, key, value, old);
            }
        } catch (RuntimeException e) {
            throw e instanceof CacheEntryListenerException ? e : new CacheEntryListenerException(e);
        }
    }

    void close() {
        Calls.close(registration);
        gate.close();
        Calls.close(listener);
        Calls.close(filter);
    }

    private void watched(Change<Bytes, Bytes> change) {
        try {
            switch (change.kind()) {
                case RESET -> {
                    if (!startsLate && (!needsOld || synced.isDone())) {
                        LOG.warn(
                                "A listener of the cache {} has missed events, because they were dropped from the"
                                        + " watch history before the listener received them.",
                                cache.getName());
                    }
                    resetting = true;
                    known.clear();
                }
                case SYNCED -> {
                    resetting = false;
                    startsLate = false;
                    synced.complete(true);
                }
                case PUT -> written(requireNonNull(change.key()), requireNonNull(change.value()));
                // Do not notify the JCache listener when the underlying map reports a deleted key. If a single entry
                // was removed, EntryStore.remove first wrote a special "removed" value, and the PUT case above has
                // already notified the listener. If the whole cache was cleared, JCache requires no notification.
                case DELETE -> known.remove(change.key());
                case EXPIRE -> {
                    Bytes old = known.remove(change.key());
                    deliver(EventType.EXPIRED, requireNonNull(change.key()), old, old);
                }
            }
        } catch (Throwable e) { // An error of the listener must not end the watch either.
            LOG.warn(
                    "A listener of the cache {} failed to process an event. Later events are still delivered.",
                    cache.getName(),
                    e);
        }
    }

    private void written(Bytes key, Bytes stored) {
        Envelope envelope = Envelope.decode(stored);
        EventType type = envelope.type();
        boolean gone = type == EventType.REMOVED || type == EventType.EXPIRED;
        Bytes old = needsOld && !gone ? known.put(key, stored) : known.remove(key);
        boolean told = synchronous && envelope.origin() == (int) store.origin && type != EventType.EXPIRED;
        // While "resetting" is true, the watch on the map is listing the existing entries. Those entries are not
        // changes, so the JCache listener is normally not notified of them. If the cluster was unavailable when the
        // listener was registered, the watch starts late. Writes made before that start appear only in the watch's
        // initial list of entries. After a late start, therefore, notify the listener of each listed entry that this
        // cache instance wrote.
        boolean isEvent = !resetting || (startsLate && envelope.origin() == (int) store.origin);
        if (isEvent && !told) {
            deliver(type, key, gone ? old : stored, type == EventType.CREATED ? null : old);
        }
    }

    private void deliver(EventType type, Bytes key, @Nullable Bytes value, @Nullable Bytes old) {
        Consumer<Iterable<CacheEntryEvent<? extends K, ? extends V>>> method = switch (type) {
            case CREATED -> listener instanceof CacheEntryCreatedListener<K, V> it ? it::onCreated : null;
            case UPDATED -> listener instanceof CacheEntryUpdatedListener<K, V> it ? it::onUpdated : null;
            case REMOVED -> listener instanceof CacheEntryRemovedListener<K, V> it ? it::onRemoved : null;
            case EXPIRED -> listener instanceof CacheEntryExpiredListener<K, V> it ? it::onExpired : null;
        };
        if (method != null) {
            var event = new EntryEvent<K, V>(
                    cache,
                    type,
                    store.key(key),
                    value == null ? null : store.value(value),
                    old == null ? null : store.value(old));
            gate.pass(() -> {
                if (filter == null || filter.evaluate(event)) {
                    method.accept(List.of(event));
                }
            });
        }
    }
}
