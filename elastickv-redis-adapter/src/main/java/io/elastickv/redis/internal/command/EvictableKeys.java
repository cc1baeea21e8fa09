package io.elastickv.redis.internal.command;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Batch;
import io.elastickv.api.Bytes;
import io.elastickv.api.Limits;
import io.elastickv.api.PutOptions;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.api.WriteResult;
import io.elastickv.embedded.internal.collection.EvictionMarks;
import io.elastickv.embedded.internal.shared.KeyEviction;
import java.util.concurrent.CompletableFuture;

/** Tells the node's {@link KeyEviction} which keys the clients use, for commands that run without a transaction. */
public final class EvictableKeys {
    private EvictableKeys() {}

    /** Records that a command uses keys. As in Redis, commands that only inspect a key, such as TTL, do not count. */
    public static void touch(KeyEviction eviction, CommandSpec spec, Bytes[] keys) {
        if (eviction.policy().isLru() && !onlyInspects(spec)) {
            for (Bytes key : keys) {
                eviction.touch(key);
            }
        }
    }

    private static boolean onlyInspects(CommandSpec spec) {
        return !spec.writes()
                && (spec.group().equals("generic") || spec.group().equals("server"))
                && !spec.name().equals("touch");
    }

    /** Writes a string like {@link AsyncKeyValueStore#put}, together with the key's mark if the key needs a mark. */
    public static CompletableFuture<WriteResult> put(
            KeyEviction eviction, AsyncKeyValueStore store, Bytes key, Bytes value, PutOptions options) {
        if (EvictionMarks.isNeeded(key, value, eviction.minMarkedBytes())) {
            Bytes mark = UnsafeBytes.wrap(EvictionMarks.markOf(UnsafeBytes.array(key)));
            if ((long) key.length() + value.length() + mark.length() <= Limits.MAX_BATCH_BYTES + Limits.MAX_KEY_BYTES) {
                return store.execute(Batch.builder()
                                .put(key, value, options)
                                .put(mark, Bytes.empty())
                                .build())
                        .thenApply(done -> done.results().get(0));
            }
        }
        return store.put(key, value, options);
    }
}
