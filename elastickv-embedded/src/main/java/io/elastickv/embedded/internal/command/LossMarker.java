package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteWriter;

/**
 * A log entry which records that earlier committed entries may have been lost (ADR 0033). The result is
 * {@link CommandResult.Done}. Applying the entry has two effects:
 *
 * <ul>
 *   <li>The shard's counter for key versions jumps ahead to a value that is derived from the time {@code millis}. No
 *       new write can then get the version of a lost write.
 *   <li>All watches are told to reload the current state, because they may have seen changes that are now lost.
 * </ul>
 */
public record LossMarker(long millis) implements Command.OnShard {
    @Override
    public int type() {
        return 47;
    }

    @Override
    public void writeBody(ByteWriter out) {
        out.putZigzag(millis);
    }
}
