package io.elastickv.cli.internal.jsonl;

import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.backup.file.BackupContents;
import io.elastickv.embedded.internal.collection.Head;
import io.elastickv.embedded.internal.collection.ValueType;
import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Converts a backup to JSON Lines. Unlike a scan, a backup is a consistent snapshot and has no ephemeral entries, which
 * an import would make permanent. Not thread-safe.
 */
public final class JsonLinesExport {

    private static final int ENTRIES_PER_REPORT = 10_000;

    /**
     * The result of an export.
     *
     * @param skipped the number of entries that the format cannot hold, by their kind
     * @param emptyMaps the selected maps that have no entries
     */
    public record Totals(long exported, Map<String, Long> skipped, List<String> emptyMaps) {}

    private final Set<String> maps;
    private final Set<String> emptyMaps;
    private final LongConsumer progress;
    private final Map<String, Long> skipped = new TreeMap<>();
    private long exported;

    /**
     * Creates an export.
     *
     * @param maps the maps to export, or an empty collection for all keys and maps
     * @param progress occasionally receives the number of entries written so far
     */
    public JsonLinesExport(Collection<String> maps, LongConsumer progress) {
        this.maps = Set.copyOf(maps);
        this.emptyMaps = new TreeSet<>(maps);
        this.progress = progress;
    }

    /** Verifies a backup and writes its entries. The stream is flushed, but not closed. */
    public Totals run(Path backup, OutputStream out) throws IOException {
        EntryWriter writer = new EntryWriter(out);
        new BackupContents(NodeFiles.system(), backup).forEach((key, value, expiresAtMillis) -> {
            if (isSelected(key)) {
                Instant expiresAt = expiresAtMillis == 0 ? null : Instant.ofEpochMilli(expiresAtMillis);
                export(new Entry(UnsafeBytes.wrap(key), UnsafeBytes.wrap(value), expiresAt), writer);
            }
        });
        writer.flush();
        return new Totals(exported, skipped, List.copyOf(emptyMaps));
    }

    private boolean isSelected(byte[] key) {
        if (maps.isEmpty()) {
            return true;
        }
        String map = EntryWriter.mapOf(key);
        if (map == null) {
            return false;
        }
        emptyMaps.remove(map);
        return maps.contains(map);
    }

    private void export(Entry entry, EntryWriter writer) {
        String kind = unsupportedKind(entry);
        if (kind != null) {
            skipped.merge(kind, 1L, Long::sum);
        } else if (!HiddenKeys.isHidden(entry.key())) {
            try {
                writer.write(entry);
            } catch (IOException e) {
                throw new UncheckedIOException("cannot write the entries: " + e.getMessage(), e);
            }
            if (++exported % ENTRIES_PER_REPORT == 0) {
                progress.accept(exported);
            }
        }
    }

    /** Returns the kind of an entry that holds the application's data, but not as a key with a value. */
    private static @Nullable String unsupportedKind(Entry entry) {
        byte space = HiddenKeys.spaceOf(entry.key());
        if (HiddenKeys.isDatabase(space)) {
            return "keys of the Redis databases 1 to 15";
        }
        return switch (space) {
            case HiddenKeys.QUEUE -> "records of queues";
            case HiddenKeys.ID_COUNTER -> "ID generators";
            case HiddenKeys.VISIBLE ->
                Head.typeOf(entry.key(), entry.value()) == ValueType.STRING ? null : "collections and paged bitmaps";
            default -> null;
        };
    }
}
