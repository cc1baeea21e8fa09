package io.elastickv.embedded.internal.backup;

import io.elastickv.embedded.internal.backup.file.BackupContents;
import io.elastickv.embedded.internal.backup.file.EntryBlock;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.storage.Timed;
import io.elastickv.embedded.internal.storage.engine.ByteKey;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Selects the entries of a captured state that belong in a backup, and packs them into blocks. Not thread-safe. */
final class BlockSource {

    /** Receives the blocks. */
    interface Sink {
        void add(EntryBlock block) throws IOException;
    }

    private final CapturedState state;
    private final List<byte[]> wanted;
    private final Set<ByteKey> keptWhenExpired;
    private final Set<ByteKey> ephemeralKeys;
    /** Null unless the state is being read, because an export has a source for every shard. */
    private EntryBlock.@Nullable Builder builder;

    /** See {@link ExportableShard} for the two sets of keys. */
    BlockSource(CapturedState state, byte[] prefix, Set<ByteKey> keptWhenExpired, Set<ByteKey> ephemeralKeys) {
        this.state = state;
        this.wanted = BackupContents.prefixesFor(prefix);
        this.keptWhenExpired = keptWhenExpired;
        this.ephemeralKeys = ephemeralKeys;
    }

    CapturedState state() {
        return state;
    }

    /** Reads a bounded number of entries, and passes on the finished blocks. Returns whether more entries remain. */
    boolean step(Sink sink) throws IOException {
        EntryBlock.Builder block = Objects.requireNonNullElseGet(builder, EntryBlock.Builder::new);
        long logTimeMillis = state.logTimeMillis();
        boolean more = state.step((key, value, version, expiresAtMillis) -> {
            boolean gone = Timed.isExpired(expiresAtMillis, logTimeMillis) && !contains(keptWhenExpired, key);
            if (gone || !isWanted(key) || contains(ephemeralKeys, key)) {
                return;
            }
            block.add(key, value, expiresAtMillis);
            if (block.isFull()) {
                sink.add(block.build());
            }
        });
        builder = more ? block : null;
        if (!more && !block.isEmpty()) {
            sink.add(block.build());
        }
        return more;
    }

    /** Starts again at the first block. */
    void rewind() {
        state.rewind();
        builder = null;
    }

    private static boolean contains(Set<ByteKey> keys, byte[] key) {
        return !keys.isEmpty() && keys.contains(new ByteKey(key));
    }

    private boolean isWanted(byte[] key) {
        for (byte[] start : wanted) {
            if (ReservedKeys.startsWith(key, start)) {
                return !ReservedKeys.isOfWatch(key, 0, key.length);
            }
        }
        return false;
    }
}
