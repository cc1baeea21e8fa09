package io.elastickv.embedded.internal.watch;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.ScanCursor;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.internal.command.KeySelector;
import io.elastickv.embedded.internal.command.SlotAnswer;
import io.elastickv.embedded.internal.command.SlotQuery;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.routing.ApiMapping;
import io.elastickv.embedded.internal.routing.Store;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Some of the entries with a prefix.
 *
 * @param count how many, also where they were only counted
 * @param next null after the last page
 */
public record EntryPage(
        long count,
        Map<Bytes, VersionedValue> entries,
        @Nullable Source next) {
    private static final int SCAN_KEYS = 500;

    /** Reads a page; may be asked again after a failure. */
    public interface Source {
        CompletableFuture<EntryPage> read(Store store);
    }

    /** The first page of keys of maps, by their index; each page is from one shard. */
    public static Source ofMap(byte[] prefix, SlotQuery.Entries.Detail detail) {
        return indexed(new SlotQuery.Entries(0, new byte[0], prefix, detail));
    }

    /** The first page of any keys. */
    static Source of(KeySelector keys) {
        if (keys.exact()) {
            return store -> values(store, List.of(UnsafeBytes.wrap(keys.bytes())), null);
        }
        return ReservedKeys.isOfMap(keys.bytes())
                ? ofMap(keys.bytes(), SlotQuery.Entries.Detail.VALUES)
                : scanned(keys, ScanCursor.START);
    }

    private static Source indexed(SlotQuery.Entries query) {
        return store -> store.read(query, SlotAnswer.Entries.class).thenApply(page -> {
            Map<Bytes, VersionedValue> entries = new LinkedHashMap<>();
            page.entries()
                    .forEach(entry -> entries.put(UnsafeBytes.wrap(entry.key()), ApiMapping.toApiValue(entry.value())));
            return new EntryPage(
                    page.count(),
                    entries,
                    page.nextSlot() == KeySlot.COUNT
                            ? null
                            : indexed(new SlotQuery.Entries(
                                    page.nextSlot(), page.afterKey(), query.prefix(), query.detail())));
        });
    }

    private static Source scanned(KeySelector keys, ScanCursor cursor) {
        return store -> store.async()
                .scan(cursor, SCAN_KEYS)
                .thenCompose(page -> values(
                        store,
                        page.keys().stream()
                                .filter(key -> keys.matches(UnsafeBytes.array(key)))
                                .toList(),
                        page.next().isStart() ? null : scanned(keys, page.next())));
    }

    private static CompletableFuture<EntryPage> values(Store store, List<Bytes> keys, @Nullable Source next) {
        return store.async()
                .getAll(keys)
                .thenApply(found -> new EntryPage(found.values().size(), found.values(), next));
    }
}
