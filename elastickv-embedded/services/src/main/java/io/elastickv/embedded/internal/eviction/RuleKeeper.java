package io.elastickv.embedded.internal.eviction;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.internal.client.Reconciler;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.command.query.SlotQuery.Entries.Detail;
import io.elastickv.embedded.internal.common.OncePerInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.shared.CacheEntryKind;
import io.elastickv.embedded.internal.shared.CacheRoom;
import io.elastickv.embedded.internal.shared.CacheRule;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.shared.OpenCache;
import io.elastickv.embedded.internal.watch.EntryPage;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses and stores the rule of one open cache, in the background. While the cache receives writes, the keeper repeats
 * this work, because {@code store.clear()}, an import or another instance can change the stored rule. Thread-safe.
 */
final class RuleKeeper implements OpenCache {
    private static final Logger LOG = LoggerFactory.getLogger(RuleKeeper.class);
    private static final long MAX_WAIT_NANOS = 2_000_000_000L;

    /** The search for entries reads ranges of slots that grow by this factor, and so transfers only a few values. */
    private static final int GROWTH = 8;

    private final Store store;
    private final String map;
    private final Bytes key;
    private final OncePerInterval repetitions;
    private final Reconciler reconciler;
    private final CompletableFuture<Boolean> waitEnded = new CompletableFuture<>();

    private volatile @Nullable CacheRule setting;
    private volatile @Nullable CacheRule chosen;
    private volatile boolean holdsCopies;

    private RuleKeeper(Store store, String map, @Nullable CacheRule setting) {
        this.store = store.patient().evenIfFull().direct();
        this.map = map;
        this.key = StoredRules.keyOf(map);
        this.setting = setting;
        this.reconciler = new Reconciler(this.store, "the eviction rule of " + map, this::update);
        this.repetitions = OncePerInterval.delayed(Duration.ofSeconds(10), store.nanoTime());
    }

    static OpenCache start(Store store, String map, @Nullable CacheRule setting) {
        RuleKeeper keeper = new RuleKeeper(store, map, setting);
        store.after(MAX_WAIT_NANOS, () -> keeper.waitEnded.complete(true));
        keeper.reconciler.request();
        return keeper;
    }

    @Override
    public CacheRule rule() {
        if (repetitions.tryAcquire(store.nanoTime())) {
            reconciler.request();
        }
        CacheRule own = setting;
        CacheRule last = chosen;
        if (own != null && last != CacheRule.REGION) {
            return own;
        }
        return last == null ? CacheRule.DEFAULT : last;
    }

    @Override
    public boolean awaitRule() {
        if (setting == null && !waitEnded.isDone() && !store.hasEnded()) {
            store.await(false, here -> waitEnded.copy());
        }
        return setting != null || chosen != null;
    }

    @Override
    public void copyWritten() {
        if (!holdsCopies) {
            holdsCopies = true;
            if (chosen != CacheRule.DEFAULT) {
                reconciler.request();
            }
        }
    }

    @Override
    public void alwaysGiveWay() {
        if (setting != CacheRule.REGION) {
            setting = CacheRule.REGION;
            reconciler.request();
        }
    }

    @Override
    public void close() {
        reconciler.close();
    }

    private CompletableFuture<Boolean> update() {
        return store.async()
                .get(key)
                .thenCompose(found -> choose(StoredRules.decode(found)).thenCompose(rule -> adopt(found, rule)));
    }

    private CompletableFuture<CacheRule> choose(CacheRule stored) {
        CacheRule own = setting;
        if (own != null) {
            return completedFuture(stored == CacheRule.REGION ? stored : own);
        }
        CacheRule last = chosen;
        if (stored == CacheRule.INHERITED_UNDECIDED) {
            return completedFuture(last == CacheRule.INHERITED_OFF ? last : CacheRule.INHERITED_ON);
        }
        // A removed setting no longer applies. However, a running instance leaves OFF to the instances that replace it.
        if (stored != CacheRule.DEFAULT && stored != CacheRule.ON && (stored != CacheRule.OFF || last != null)) {
            return completedFuture(stored);
        }
        if (last == CacheRule.INHERITED_ON || last == CacheRule.INHERITED_OFF) {
            return completedFuture(last);
        }
        if (!map.startsWith(CacheRoom.JCACHE_PREFIX)) {
            return completedFuture(CacheRule.DEFAULT);
        }
        // A starting node can read the stored rule before it knows the cluster version.
        return store.whenActive(ClusterFeature.SERVICE_COMMANDS).thenCompose(known -> chooseByOrigin(last == null));
    }

    /** Chooses the rule of a JCache cache by the release that has written its entries. */
    private CompletableFuture<CacheRule> chooseByOrigin(boolean isFirstChoice) {
        if (InheritedCaches.hasVersionOf040(store)) {
            return completedFuture(CacheRule.INHERITED_ON);
        }
        if (!isFirstChoice && store.isActive(ClusterFeature.MARKED_CACHE_ENTRIES)) {
            return completedFuture(CacheRule.DEFAULT);
        }
        return startsUnmarked(0).thenApply(old -> old ? CacheRule.INHERITED_OFF : CacheRule.DEFAULT);
    }

    /** Returns whether one of the first few entries from a slot on is unmarked. */
    private CompletableFuture<Boolean> startsUnmarked(int slot) {
        if (slot == KeySlot.COUNT) {
            return completedFuture(false);
        }
        int end = Math.min(KeySlot.COUNT, GROWTH * (slot + GROWTH / 2));
        return EntryPage.ofMap(ReservedKeys.mapPrefix(map), Detail.VALUES, new SlotRange(slot, end - 1))
                .read(store)
                .thenCompose(page -> startsUnmarked(page, end));
    }

    private CompletableFuture<Boolean> startsUnmarked(EntryPage page, int endSlot) {
        if (!page.entries().isEmpty()) {
            return completedFuture(page.entries().values().stream()
                    .anyMatch(entry -> CacheEntryKind.of(map, entry.value()) == CacheEntryKind.UNMARKED));
        }
        EntryPage.Source next = page.next();
        return next == null
                ? startsUnmarked(endSlot)
                : next.read(store).thenCompose(following -> startsUnmarked(following, endSlot));
    }

    /** Stores and uses a rule. Returns false if the stored rule has changed since it was read. */
    private CompletableFuture<Boolean> adopt(Optional<VersionedValue> found, CacheRule rule) {
        CacheRule before = StoredRules.decode(found);
        // A cache of 0.4.0 that receives only conditional writes holds state, so its old entries must stay.
        CacheRule after =
                rule == CacheRule.INHERITED_ON && before != rule && !holdsCopies ? CacheRule.INHERITED_UNDECIDED : rule;
        CompletableFuture<Boolean> written = after == before
                ? completedFuture(true)
                : Reconciler.replace(store, key, found, after == CacheRule.DEFAULT ? null : StoredRules.encode(after));
        return written.thenApply(stored -> {
            if (stored) {
                if (after != before && after == CacheRule.INHERITED_OFF) {
                    LOG.info(
                            "The cache {} has entries of an earlier release, and keeps all entries when memory is"
                                    + " short. Set its property evictable to true to change that.",
                            map);
                }
                chosen = rule;
                waitEnded.complete(true);
            }
            return stored;
        });
    }
}
