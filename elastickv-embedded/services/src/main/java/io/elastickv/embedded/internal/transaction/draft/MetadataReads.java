package io.elastickv.embedded.internal.transaction.draft;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeyInfo;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.common.Futures;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Reads the metadata of keys, without their values, while cluster version 3 is not active yet. Earlier cluster versions
 * need a separate query for each key, so the results are not a consistent snapshot.
 */
final class MetadataReads {

    private static final int CONCURRENT_QUERIES = 64;
    private static final byte[] OMITTED = new byte[0];

    private MetadataReads() {}

    static CompletableFuture<List<RecordedRead.OfKey>> read(Store store, List<Bytes> keys) {
        long deadlineNanos = store.deadlineNanos();
        CompletableFuture<List<RecordedRead.OfKey>> all = CompletableFuture.completedFuture(new ArrayList<>());
        for (int from = 0; from < keys.size(); from += CONCURRENT_QUERIES) {
            List<Bytes> some = keys.subList(from, Math.min(keys.size(), from + CONCURRENT_QUERIES));
            all = all.thenCompose(earlier -> readConcurrently(store.until(deadlineNanos), some)
                    .thenApply(more -> {
                        earlier.addAll(more);
                        return earlier;
                    }));
        }
        return all;
    }

    private static CompletableFuture<List<RecordedRead.OfKey>> readConcurrently(Store store, List<Bytes> keys) {
        return Futures.all(keys.stream()
                .map(key -> store.async().metadata(key).thenApply(found -> toRead(key, found))));
    }

    private static RecordedRead.OfKey toRead(Bytes key, Optional<KeyInfo> found) {
        StoredValue value = found.map(info -> new StoredValue(
                        OMITTED,
                        info.version(),
                        info.expiresAt().map(Instant::toEpochMilli).orElse(0L)))
                .orElse(null);
        return new RecordedRead.OfKey(
                UnsafeBytes.array(key), value, found.map(KeyInfo::valueLength).orElse(0));
    }
}
