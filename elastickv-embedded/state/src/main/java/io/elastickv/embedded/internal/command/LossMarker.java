package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteWriter;

/**
 * A log entry which records that earlier committed entries may have been lost (ADR 0019). The result is
 * {@link CommandResult.Done}. Applying the entry has two effects:
 *
 * <ul>
 *   <li>The shard skips ahead in its version numbers, so that no new write reuses the version of a write that was in a
 *       lost log entry. The numbers continue from the time {@code millis}, expressed in microseconds since 1970. All
 *       earlier versions are lower than that, because a log gets fewer than one entry per microsecond.
 *   <li>All watches are told to reload the current state, because they may have seen changes that are now lost.
 * </ul>
 */
public record LossMarker(long millis) implements Command.OnShard, KeyUse.None {
    @Override
    public CommandResult applyTo(Handler handler) {
        return handler.apply(this);
    }

    @Override
    public void writeTo(ByteWriter out) {
        out.putType(47);
        out.putZigzag(millis);
    }
}
