package io.elastickv.embedded.internal.watch;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.ScanCursor;
import io.elastickv.api.SlotRange;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.command.field.KeySelector;
import io.elastickv.embedded.internal.command.field.ScanPosition;
import io.elastickv.embedded.internal.command.query.SlotAnswer;
import io.elastickv.embedded.internal.command.query.SlotQuery;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * One page of the entries that match a key or a prefix.
 *
 * @param count the number of entries in the page, even if the query only counted them
 * @param entries the entries, which are absent if the query only counted them
 * @param next the source of the next page, or null after the last page
 */
public record EntryPage(
        long count,
        Map<Bytes, VersionedValue> entries,
        @Nullable Source next) {
    private static final int SCAN_KEYS = 500;
    private static final long PAGE_BYTES = 1 << 20;
    private static final long GROWTH = 32;
    private static final int SLOTS_LISTED_TOGETHER = 256;

    /** Reads one page. A read that has failed can be repeated. */
    public interface Source {
        /**
         * Returns the slot in which the page starts. Pages are read in slot order, so earlier pages have covered all
         * lower slots and have not reached any higher slot.
         */
        int slot();

        CompletableFuture<EntryPage> read(Store store);

        /**
         * Returns a source that continues this scan with a fresh list of keys for {@code firstSlot} and all higher
         * slots. A scan may list keys well before it reads their values. Keys that are created in between are missing
         * from the old list, but the fresh list includes them.
         *
         * @param firstSlot a result of {@link EntryPage#nextRelistableSlot} for this source's slot
         * @param random chooses the ID of the new scan
         */
        default Source relistedFrom(int firstSlot, RandomGenerator random) {
            return this;
        }
    }

    /** A source that has not listed any key in advance. */
    private record Unlisted(int slot, Function<Store, CompletableFuture<EntryPage>> reader) implements Source {
        @Override
        public CompletableFuture<EntryPage> read(Store store) {
            return reader.apply(store);
        }
    }

    /**
     * Reads the values of keys that a scan has already listed. The sizes of the values are not known in advance, so the
     * first page reads only one key. Later pages read more keys as long as the values that come back are small. After a
     * failed read, the next page again reads only one key.
     *
     * @param keys at least one key, in scan order
     * @param count the number of keys to read for the next page
     * @param then the source that follows the listed keys, or null at the end
     */
    private record Listed(
            KeySelector selector,
            List<Bytes> keys,
            int count,
            @Nullable Source then) implements Source {
        @Override
        public int slot() {
            return KeySlot.of(keys.get(0));
        }

        @Override
        public CompletableFuture<EntryPage> read(Store store) {
            int end = Math.min(count, keys.size());
            return store.async()
                    .getAll(keys.subList(0, end))
                    .thenApply(found -> {
                        long bytes = found.values().values().stream()
                                .mapToLong(entry -> entry.value().length())
                                .sum();
                        int fitting = (int) Math.min(GROWTH * end, 1 + end * PAGE_BYTES / (bytes + 1));
                        return new EntryPage(
                                found.values().size(),
                                found.values(),
                                listed(selector, keys.subList(end, keys.size()), fitting, then));
                    })
                    .exceptionallyCompose(failure -> end == 1
                            ? CompletableFuture.failedFuture(failure)
                            : CompletableFuture.completedFuture(emptyBefore(listed(selector, keys, 1, then))));
        }

        @Override
        public Source relistedFrom(int firstSlot, RandomGenerator random) {
            if (then != null && then.slot() < firstSlot) {
                return this;
            }
            int scanId = random.nextInt(1, ScanPosition.MAX_SCAN_ID + 1);
            return new Listed(
                    selector,
                    keys.stream().filter(key -> KeySlot.of(key) < firstSlot).toList(),
                    count,
                    scanned(selector, new ScanCursor(new ScanPosition(firstSlot, 0, scanId).toCursor())));
        }
    }

    /**
     * Returns the lowest slot whose keys a scan cannot have listed yet, given that the scan has reached {@code slot}. A
     * scan may list keys ahead of its position, but only up to the end of the current block of 256 slots. For example,
     * a scan at slot 300 may have listed the keys up to slot 511, so the result is 512.
     *
     * <p>A scan lists keys ahead of the page that it returns only during a rolling upgrade, when a node of the previous
     * release answers the scan. Such a node collects the keys of 256 slots ({@link #SLOTS_LISTED_TOGETHER}) in one
     * list, and serves the following pages from that list.
     */
    static int nextRelistableSlot(int slot) {
        return (slot / SLOTS_LISTED_TOGETHER + 1) * SLOTS_LISTED_TOGETHER;
    }

    /**
     * Returns a reader for the first page of a map's entries whose keys start with {@code prefix}. Each page comes from
     * a single shard. If the prefix contains a complete hash tag, only the slot of that tag is read.
     */
    public static Source ofMap(byte[] prefix, SlotQuery.Entries.Detail detail) {
        int slot = KeySlot.of(prefix);
        return ofMap(
                prefix,
                detail,
                ReservedKeys.hasHashTag(prefix) ? new SlotRange(slot, slot) : new SlotRange(0, KeySlot.COUNT - 1));
    }

    /** Returns a reader for the first page of those entries of a map that are in the given slots. */
    public static Source ofMap(byte[] prefix, SlotQuery.Entries.Detail detail, SlotRange slots) {
        return indexed(new SlotQuery.Entries(slots.first(), new byte[0], slots.last(), prefix, detail));
    }

    /**
     * Returns a reader for the first page of the entries that {@code keys} selects. If {@code keys} is a prefix that
     * does not belong to a named map, reading all pages scans the whole store.
     */
    static @Nullable Source of(KeySelector keys) {
        if (keys.exact()) {
            return listed(keys, List.of(UnsafeBytes.wrap(keys.bytes())), 1, null);
        }
        return ReservedKeys.isOfMap(keys.bytes()) || ReservedKeys.spaceOfPrefix(keys.bytes()) != HiddenKeys.VISIBLE
                ? ofMap(keys.bytes(), SlotQuery.Entries.Detail.VALUES)
                : scanned(keys, ScanCursor.START);
    }

    private static Source indexed(SlotQuery.Entries query) {
        return new Unlisted(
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
        return new Unlisted(
                ScanPosition.ofCursor(cursor.value()).slot(),
                store -> store.async().scan(cursor, SCAN_KEYS).thenApply(page -> {
                    List<Bytes> found = page.keys().stream()
                            .filter(key -> keys.matches(UnsafeBytes.array(key)))
                            .toList();
                    return emptyBefore(
                            listed(keys, found, 1, page.next().isStart() ? null : scanned(keys, page.next())));
                }));
    }

    private static @Nullable Source listed(KeySelector selector, List<Bytes> keys, int count, @Nullable Source then) {
        return keys.isEmpty() ? then : new Listed(selector, keys, count, then);
    }

    private static EntryPage emptyBefore(@Nullable Source next) {
        return new EntryPage(0, Map.of(), next);
    }
}
