package io.elastickv.api;

import java.util.List;

/** The keys of one slot. Calls end as those of the {@link KeyValueStore} that gave it. Thread-safe. */
public interface SlotView {

    /** Counts them, linearizably. */
    long size();

    /** Returns up to {@code limit} of them, linearizably. */
    List<Bytes> keys(int limit);
}
