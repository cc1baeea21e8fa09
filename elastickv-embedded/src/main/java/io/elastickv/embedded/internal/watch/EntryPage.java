package io.elastickv.embedded.internal.watch;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.ScanCursor;
import io.elastickv.api.SlotRange;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.internal.command.KeySelector;
import io.elastickv.embedded.internal.command.ScanPosition;
import io.elastickv.embedded.internal.command.SlotAnswer;
import io.elastickv.embedded.internal.command.SlotQuery;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.routing.ApiMapping;
import io.elastickv.embedded.internal.routing.Store;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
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
    private static final long PAGE_BYTES = 1 << 20;
    private static final long GROWTH = 32;

    /**
     * Reads a page; may be asked again after a failure.
     *
     * @param slot the pages before have all entries of lower slots, and none of higher ones
     */
    public record Source(int slot, Function<Store, CompletableFuture<EntryPage>> reader) {
        public CompletableFuture<EntryPage> read(Store store) {
            return reader.apply(store);
        }
    }

    /** The first page of keys of maps, by their index; each page is from one shard. */
    public static Source ofMap(byte[] prefix, SlotQuery.Entries.Detail detail) {
        return ofMap(prefix, detail, new SlotRange(0, KeySlot.COUNT - 1));
    }

    /** The same within some slots. */
    public static Source ofMap(byte[] prefix, SlotQuery.Entries.Detail detail, SlotRange slots) {
        return indexed(new SlotQuery.Entries(slots.first(), new byte[0], slots.last(), prefix, detail));
    }

    /** The first page of any keys. */
    static @Nullable Source of(KeySelector keys) {
        if (keys.exact()) {
            return values(List.of(UnsafeBytes.wrap(keys.bytes())), 1, null);
        }
        return ReservedKeys.isOfMap(keys.bytes())
                ? ofMap(keys.bytes(), SlotQuery.Entries.Detail.VALUES)
                : scanned(keys, ScanCursor.START);
    }

    private static Source indexed(SlotQuery.Entries query) {
        return new Source(
                query.slot(),
                store -> store.read(query, SlotAnswer.Entries.class).thenApply(page -> {
                    Map<Bytes, VersionedValue> entries = new LinkedHashMap<>();
                    page.entries()
                            .forEach(entry ->
                                    entries.put(UnsafeBytes.wrap(entry.key()), ApiMapping.toApiValue(entry.value())));
                    return new EntryPage(
                            page.count(),
                            entries,
                            page.nextSlot() > query.lastSlot()
                                    ? null
                                    : indexed(new SlotQuery.Entries(
                                            page.nextSlot(),
                                            page.afterKey(),
                                            query.lastSlot(),
                                            query.prefix(),
                                            query.detail())));
                }));
    }

    private static Source scanned(KeySelector keys, ScanCursor cursor) {
        return new Source(
                ScanPosition.ofCursor(cursor.value()).slot(),
                store -> store.async().scan(cursor, SCAN_KEYS).thenApply(page -> {
                    List<Bytes> found = page.keys().stream()
                            .filter(key -> keys.matches(UnsafeBytes.array(key)))
                            .toList();
                    return emptyBefore(values(found, 1, page.next().isStart() ? null : scanned(keys, page.next())));
                }));
    }

    /**
     * Reads keys in scan order, {@code count} of them first. How large their values are is not known, so pages grow
     * while they are small, and shrink to one key after a failure.
     */
    private static @Nullable Source values(List<Bytes> keys, int count, @Nullable Source then) {
        if (keys.isEmpty()) {
            return then;
        }
        int end = Math.min(count, keys.size());
        return new Source(
                KeySlot.of(keys.get(0)),
                store -> store.async()
                        .getAll(keys.subList(0, end))
                        .thenApply(found -> {
                            long bytes = found.values().values().stream()
                                    .mapToLong(entry -> entry.value().length())
                                    .sum();
                            int fitting = (int) Math.min(GROWTH * end, 1 + end * PAGE_BYTES / (bytes + 1));
                            return new EntryPage(
                                    found.values().size(),
                                    found.values(),
                                    values(keys.subList(end, keys.size()), fitting, then));
                        })
                        .exceptionallyCompose(failure -> end == 1
                                ? CompletableFuture.failedFuture(failure)
                                : CompletableFuture.completedFuture(emptyBefore(values(keys, 1, then)))));
    }

    private static EntryPage emptyBefore(@Nullable Source next) {
        return new EntryPage(0, Map.of(), next);
    }
}
