package io.elastickv.spring;

import io.elastickv.embedded.internal.shared.ChangingSettings;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives the caches of one manager their settings from the properties. Thread-safe.
 *
 * <p>A cache borrows the properties of a name with another spelling only while no cache has exactly that name. A cache
 * exists if the application uses it or the cluster stores entries of it. The cluster is asked only if a cache borrows.
 *
 * @param <T> the record that holds the properties of one name
 * @param <S> the settings of one cache
 */
final class NamedCaches<T extends Record, S> implements ChangingSettings<S> {
    private static final Logger LOG = LoggerFactory.getLogger(NamedCaches.class);
    private static final Duration RETRY_DELAY = Duration.ofMillis(200);

    private record Current<T, S>(Optional<T> properties, S settings, boolean borrows) {}

    private final NamedProperties<T> named;
    private final BiFunction<String, Optional<T>, S> toSettings;
    private final Supplier<List<String>> storedNames;

    /** The caches in use. Changes are guarded by this object's monitor. */
    private final Map<String, Current<T, S>> inUse = new ConcurrentHashMap<>();

    /** Callers wait only for the first listing, so that an outage does not delay every call. */
    private final CompletableFuture<Boolean> firstListing = new CompletableFuture<>();

    /** Is set while a listing runs, and stays set once a listing has succeeded. */
    private final AtomicBoolean listing = new AtomicBoolean();

    private volatile long retryAtNanos = System.nanoTime();

    /** @param storedNames lists the caches that the cluster stores, and throws if the cluster does not answer */
    NamedCaches(
            NamedProperties<T> named,
            BiFunction<String, Optional<T>, S> toSettings,
            Supplier<List<String>> storedNames) {
        this.named = named;
        this.toSettings = toSettings;
        this.storedNames = storedNames;
    }

    @Override
    public S apply(String name) {
        return toSettings.apply(name, named.findOwn(name));
    }

    @Override
    public S use(String name, BooleanSupplier mayWait) {
        Current<T, S> current = current(name);
        if (current.borrows) {
            startListing();
            if (!firstListing.isDone() && mayWait.getAsBoolean()) {
                firstListing.join();
            }
            current = current(name);
        }
        return current.settings;
    }

    @Override
    public boolean borrows(String name) {
        return named.borrows(name);
    }

    private Current<T, S> current(String name) {
        Current<T, S> known = inUse.get(name);
        return known != null ? known : add(name);
    }

    private synchronized Current<T, S> add(String name) {
        markExisting(List.of(name));
        return inUse.computeIfAbsent(name, any -> {
            Optional<T> own = named.open(name);
            return new Current<>(own, toSettings.apply(name, own), named.borrows(name));
        });
    }

    private synchronized void markExisting(List<String> names) {
        boolean relevant = false;
        for (String name : names) {
            relevant |= named.markInUse(name);
        }
        if (relevant) {
            inUse.replaceAll(this::updated);
        }
    }

    private Current<T, S> updated(String name, Current<T, S> before) {
        Optional<T> own = named.findOwn(name);
        if (own.equals(before.properties)) {
            return before;
        }
        LOG.info(
                "The properties for a similar name no longer apply to the cache \"{}\", because a cache with exactly"
                        + " that name exists.",
                name);
        return new Current<>(own, toSettings.apply(name, own), named.borrows(name));
    }

    private void startListing() {
        if (!listing.get() && System.nanoTime() - retryAtNanos >= 0 && listing.compareAndSet(false, true)) {
            Thread.ofPlatform().daemon().name("elastickv-cache-properties").start(this::list);
        }
    }

    private void list() {
        try {
            markExisting(storedNames.get());
        } catch (RuntimeException e) {
            LOG.debug("The names of the caches could not be compared with the properties yet.", e);
            retryAtNanos = System.nanoTime() + RETRY_DELAY.toNanos();
            listing.set(false);
        } finally {
            firstListing.complete(true);
        }
    }
}
