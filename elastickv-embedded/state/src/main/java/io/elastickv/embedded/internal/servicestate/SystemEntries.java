package io.elastickv.embedded.internal.servicestate;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.command.MergeChunk;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Reads and writes the system entries of a range of slots on behalf of the command that is being applied. */
public final class SystemEntries {

    public final int firstSlot;
    public final int lastSlot;
    private final ShardStore store;
    private long version;
    private long nowMillis;

    public SystemEntries(ShardStore store, int firstSlot, int lastSlot) {
        this.store = store;
        this.firstSlot = firstSlot;
        this.lastSlot = lastSlot;
    }

    /** Sets the version and the log time of the next command. */
    public void begin(long commandVersion, long logMillis) {
        version = commandVersion;
        nowMillis = logMillis;
    }

    public long version() {
        return version;
    }

    public long now() {
        return nowMillis;
    }

    /** Returns the version of an ordinary key, even if the key has expired, or 0 if there is no such key. */
    public long versionOf(byte[] key) {
        EntryInfo entry = store.describe(KeySlot.of(key), key);
        return entry == null ? 0 : entry.version();
    }

    /** Reads a system entry, even if the entry has expired. Returns null if there is no such entry. */
    public <T> @Nullable T find(byte[] key, Function<ByteReader, T> fields) {
        StoredValue entry = store.get(KeySlot.of(key), key);
        return entry == null ? null : decode(entry.value(), fields);
    }

    public <T> T get(byte[] key, Function<ByteReader, T> fields) {
        return Objects.requireNonNull(find(key, fields), "an indexed entry is missing");
    }

    /** Reads the value of a system entry, which begins with its format. */
    public static <T> T decode(byte[] value, Function<ByteReader, T> fields) {
        return ByteReader.decode("a system entry", value, in -> fields.apply(in.expectVersion(1)));
    }

    public void put(byte[] key, Writable fields, long expiresAtMillis) {
        put(key, fields, version, expiresAtMillis);
    }

    /** Writes an entry on behalf of an earlier command, which had the given version. */
    public void put(byte[] key, Writable fields, long entryVersion, long expiresAtMillis) {
        write(
                key,
                new StoredValue(ByteWriter.encode(out -> out.putByte(1).put(fields)), entryVersion, expiresAtMillis));
    }

    private void write(byte[] key, StoredValue entry) {
        int slot = KeySlot.of(key);
        store.beginWrite(slot);
        store.put(slot, key, entry.value(), entry.version(), entry.expiresAtMillis());
        store.endWrite(slot);
    }

    public void remove(byte[] key) {
        int slot = KeySlot.of(key);
        store.beginWrite(slot);
        store.remove(slot, key);
        store.endWrite(slot);
    }

    /** Returns the keys of the given kinds, ordered by kind and then by slot. */
    public List<byte[]> keys(byte... kinds) {
        List<byte[]> keys = new ArrayList<>();
        for (byte kind : kinds) {
            keys.addAll(keysFrom(firstSlot, kind));
        }
        return keys;
    }

    public List<byte[]> keysFrom(int slot, byte kind) {
        if (slot > lastSlot) {
            return List.of();
        }
        // An application's key may have the same prefix. Only a system key also has a valid checksum.
        return store.keys(slot, lastSlot, ReservedKeys.systemPrefix(kind), Integer.MAX_VALUE).stream()
                .filter(ReservedKeys::isSystem)
                .toList();
    }

    /**
     * Removes the application's entries and the history of watches. The caller must ensure that the shard has no
     * prepared transaction.
     */
    public void clearOthers() {
        List<MergeChunk.Entry> kept = keys(
                        ReservedKeys.FEED,
                        ReservedKeys.HISTORY_LIMITS,
                        ReservedKeys.QUEUE,
                        ReservedKeys.SESSION,
                        ReservedKeys.TICKET,
                        ReservedKeys.COMMIT,
                        ReservedKeys.ABORT,
                        ReservedKeys.FUNCTION_RESULTS)
                .stream()
                .map(key -> new MergeChunk.Entry(key, Objects.requireNonNull(store.get(KeySlot.of(key), key))))
                .toList();
        store.clear();
        kept.forEach(entry -> write(entry.key(), entry.value()));
    }
}
