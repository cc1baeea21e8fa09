package io.elastickv.api;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The keys of one slot. Calls end as those of the {@link AsyncKeyValueStore} that gave it. Thread-safe. */
public interface AsyncSlotView {

    /** Counts them, linearizably. */
    CompletableFuture<Long> size();

    /** Returns up to {@code limit} of them, linearizably. */
    CompletableFuture<List<Bytes>> keys(int limit);
}
