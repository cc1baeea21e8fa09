package io.elastickv.embedded.internal.watch;

import io.elastickv.api.SlotRange;
import io.elastickv.api.WatchCursor;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.command.field.CursorRange;
import io.elastickv.embedded.internal.command.field.KeySelector;
import java.util.concurrent.CompletableFuture;

/** The position after the latest changes of a prefix watch in a range of slots. Immutable. */
public final class WatchPosition {
    private final Cursor cursor;

    private WatchPosition(Cursor cursor) {
        this.cursor = cursor;
    }

    /** Reads the current position, and registers the watch on the shards that do not record its changes yet. */
    public static CompletableFuture<WatchPosition> read(
            ChangePolls polls, Store store, byte[] prefix, SlotRange slots) {
        return polls.now(store, new KeySelector(prefix, false), slots).thenApply(WatchPosition::new);
    }

    /** Returns the position as a cursor, which is valid only if the position covers all slots. */
    public WatchCursor cursor() {
        return cursor;
    }

    /** Returns whether the change with the given slot and version had happened when this position was read. */
    public boolean includes(int slot, long version) {
        for (CursorRange range : cursor.ranges()) {
            if (range.first() <= slot && slot <= range.last()) {
                return version <= range.position().version();
            }
        }
        return false;
    }
}
