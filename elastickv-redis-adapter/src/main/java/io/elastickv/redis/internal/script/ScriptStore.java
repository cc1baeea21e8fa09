package io.elastickv.redis.internal.script;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.ScanCursor;
import io.elastickv.api.Transaction;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.shared.NodeInternals;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;

/**
 * Keeps the sources of scripts in hidden entries of the store, so that every node can run a script by its digest.
 * Thread-safe.
 *
 * <p>A script that {@code SCRIPT LOAD} has stored stays until {@code SCRIPT FLUSH}. The scripts that {@code EVAL}
 * stores are limited in number, so that an application that generates a new script for every call cannot fill the
 * store. Each node keeps the 500 most recently used of the scripts that it has stored for {@code EVAL}, and deletes the
 * others. The two commands store a script under different keys, so this cleanup never removes a loaded script.
 *
 * <p>After a restart, a node no longer knows which scripts it has stored for {@code EVAL}, so those scripts might never
 * be deleted. Before the node stores its first new script, it therefore <em>adopts</em> the {@code EVAL} scripts of the
 * whole cluster. Adopted scripts count toward the node's limit, and are deleted in the same way as scripts that the
 * node has stored itself.
 *
 * <p>A node that has found a script in the store trusts the finding for one second, so most calls need no lookup.
 */
final class ScriptStore {

    private static final String PREFIX = "script:";
    private static final String LOADED = PREFIX + "load:";
    private static final String EVALUATED = PREFIX + "eval:";
    private static final int MAX_EVALUATED = 500;
    private static final int MAX_CONFIRMED = 4096;
    private static final int SCAN_PAGE = 64;
    private static final long TRUST_NANOS = 1_000_000_000;

    /** The time at which each script was last found in the store, least recently used first. */
    private final Map<String, Long> confirmedNanos = new LinkedHashMap<>(16, 0.75f, true);

    /** The digests of the scripts that this node has stored or adopted for {@code EVAL}, least recently used first. */
    private final Map<String, String> evaluated = new LinkedHashMap<>(16, 0.75f, true);

    private final AtomicBoolean adopted = new AtomicBoolean();

    /** Returns the key under which {@code SCRIPT LOAD} stores a script. */
    static Bytes loadedKey(String sha) {
        return key(LOADED, sha);
    }

    static Bytes evaluatedKey(String sha) {
        return key(EVALUATED, sha);
    }

    private static Bytes key(String kind, String sha) {
        return HiddenKeys.of(HiddenKeys.SETTING, KeySlot.of(sha.getBytes(UTF_8)), (kind + sha).getBytes(UTF_8));
    }

    /** Returns whether this node has found the script in the store within the last second. */
    synchronized boolean isConfirmed(String sha) {
        evaluated.computeIfPresent(sha, (used, same) -> same);
        Long nanos = confirmedNanos.get(sha);
        return nanos != null && System.nanoTime() - nanos < TRUST_NANOS;
    }

    /**
     * Returns whether this node remembers from an earlier lookup that the store has the script, however old that lookup
     * is. The result can be outdated, because another node may have deleted the script since then. {@code SCRIPT FLUSH}
     * on this node makes the node forget all earlier lookups.
     */
    synchronized boolean wasFound(String sha) {
        return isConfirmed(sha) || confirmedNanos.containsKey(sha);
    }

    private synchronized void confirm(String sha) {
        confirmedNanos.put(sha, System.nanoTime());
        if (confirmedNanos.size() > MAX_CONFIRMED) {
            confirmedNanos.remove(confirmedNanos.keySet().iterator().next());
        }
    }

    /**
     * Records that {@code EVAL} stores a script, and returns the keys of the least recently used scripts that the
     * caller must delete to make room.
     *
     * <p>A node can be far above its limit of 500 scripts after a restart, because it then takes over the {@code EVAL}
     * scripts of the whole cluster. This method returns up to two keys for each new script, so that the number of
     * scripts gradually falls to the limit.
     */
    private synchronized List<Bytes> admit(String sha) {
        evaluated.put(sha, sha);
        List<Bytes> evicted = new ArrayList<>();
        while (evaluated.size() > MAX_EVALUATED && evicted.size() < 2) {
            String oldest = evaluated.keySet().iterator().next();
            evaluated.remove(oldest);
            confirmedNanos.remove(oldest);
            evicted.add(evaluatedKey(oldest));
        }
        return evicted;
    }

    /** Adopts the scripts that {@code EVAL} has stored on any node, unless this node has done so already. */
    private CompletableFuture<Boolean> adoptOnce(NodeInternals internals) {
        if (!adopted.compareAndSet(false, true)) {
            return CompletableFuture.completedFuture(true);
        }
        return forEachEntry(ScanCursor.START, internals, EVALUATED, key -> {
                    adopt(nameOf(key).substring(EVALUATED.length()));
                    return CompletableFuture.completedFuture(true);
                })
                .exceptionally(failure -> {
                    adopted.set(false);
                    return false;
                });
    }

    private synchronized void adopt(String sha) {
        evaluated.putIfAbsent(sha, sha);
    }

    private synchronized void forgetAll() {
        confirmedNanos.clear();
        evaluated.clear();
    }

    /** Looks the script up in the store, without transferring the source. */
    CompletableFuture<Boolean> exists(AsyncKeyValueStore store, String sha) {
        return store.metadata(loadedKey(sha)).thenCombine(store.metadata(evaluatedKey(sha)), (loaded, sent) -> {
            boolean found = loaded.isPresent() || sent.isPresent();
            if (found) {
                confirm(sha);
            }
            return found;
        });
    }

    /** Reads a script's source in a transaction. */
    Optional<Bytes> source(Transaction transaction, String sha) {
        Optional<Bytes> source = transaction.getAll(List.of(loadedKey(sha), evaluatedKey(sha))).values().stream()
                .findFirst();
        source.ifPresent(found -> confirm(sha));
        return source;
    }

    /** Stores the script of an {@code EVAL} command, unless the store already has the script. */
    CompletableFuture<?> remember(AsyncKeyValueStore store, NodeInternals internals, String sha, Bytes source) {
        return exists(store, sha)
                .thenCompose(found -> found
                        ? CompletableFuture.completedFuture(null)
                        : adoptOnce(internals).thenCompose(done -> add(store, sha, source)));
    }

    private CompletableFuture<Void> add(AsyncKeyValueStore store, String sha, Bytes source) {
        List<CompletableFuture<?>> writes = new ArrayList<>();
        writes.add(store.put(evaluatedKey(sha), source));
        admit(sha).forEach(key -> writes.add(store.delete(key)));
        return CompletableFuture.allOf(writes.toArray(CompletableFuture<?>[]::new));
    }

    /**
     * Works like {@link #remember(AsyncKeyValueStore, NodeInternals, String, Bytes)} for an {@code EVAL} inside
     * {@code MULTI}. The adoption of older scripts runs in the background, so that the transaction is not delayed.
     */
    void remember(Transaction transaction, NodeInternals internals, String sha, Bytes source) {
        if (source(transaction, sha).isEmpty()) {
            var _ = adoptOnce(internals);
            transaction.put(evaluatedKey(sha), source);
            admit(sha).forEach(transaction::delete);
        }
    }

    /** Deletes all scripts of the cluster. */
    CompletableFuture<Boolean> flush(AsyncKeyValueStore store, NodeInternals internals) {
        return forEachEntry(ScanCursor.START, internals, PREFIX, store::delete)
                .whenComplete((done, failure) -> forgetAll());
    }

    /** Applies an action to the keys of the entries whose names start with a prefix, one page of keys at a time. */
    private static CompletableFuture<Boolean> forEachEntry(
            ScanCursor cursor, NodeInternals internals, String prefix, Function<Bytes, CompletableFuture<?>> action) {
        return internals.scan(HiddenKeys.SETTING, cursor, SCAN_PAGE).thenCompose(page -> {
            CompletableFuture<?>[] actions = page.keys().stream()
                    .filter(key -> nameOf(key).startsWith(prefix))
                    .map(action)
                    .toArray(CompletableFuture<?>[]::new);
            return CompletableFuture.allOf(actions)
                    .thenCompose(done -> page.isLast()
                            ? CompletableFuture.completedFuture(true)
                            : forEachEntry(page.next(), internals, prefix, action));
        });
    }

    private static String nameOf(Bytes key) {
        return new String(HiddenKeys.nameOf(key), UTF_8);
    }
}
