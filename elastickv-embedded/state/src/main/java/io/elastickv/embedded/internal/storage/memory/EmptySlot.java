package io.elastickv.embedded.internal.storage.memory;

import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.storage.SlotReader;
import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The view of a slot to which nothing has been written. */
record EmptySlot(long logTimeMillis) implements SlotReader {

    @Override
    public long changeCount() {
        return 0;
    }

    @Override
    public @Nullable StoredValue get(byte[] key) {
        return null;
    }

    @Override
    public @Nullable EntryInfo describe(byte[] key) {
        return null;
    }

    @Override
    public List<byte[]> keys(KeyInterval interval, boolean reverse, int limit) {
        return List.of();
    }

    @Override
    public long count(KeyInterval interval) {
        return 0;
    }

    @Override
    public long countExpired(KeyInterval interval, long nowMillis) {
        return 0;
    }

    @Override
    public List<KeyInterval> intervalsOf(byte space) {
        return List.of();
    }

    @Override
    public boolean mayHaveExpired(long nowMillis) {
        return false;
    }
}
