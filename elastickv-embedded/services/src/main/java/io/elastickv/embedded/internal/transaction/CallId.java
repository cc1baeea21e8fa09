package io.elastickv.embedded.internal.transaction;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import java.time.Duration;

/**
 * Identifies a function call that its node may send more than once.
 *
 * <p>The calling node assigns each function call to a numbered group, called a <em>channel</em>. The results of a
 * channel's calls are stored in one {@link ResultRecord}, in case a call is retried. Later calls reuse the channels, so
 * the number of records does not grow with the number of calls.
 *
 * <p>Each slot has its own channels, which are groups of calls. A call uses a channel in the slot of its first key.
 *
 * @param caller a random number that identifies the calling node until it restarts
 * @param sequence a number that grows with each call of the caller
 * @param endedBelow a sequence number below which all calls on this channel have ended. The caller no longer needs the
 *     results of those calls.
 * @param repeated whether an earlier copy of the call has been sent
 */
public record CallId(long caller, int channel, long sequence, long endedBelow, boolean repeated) implements Writable {

    /** The time after a call's start during which the caller may repeat it. */
    public static final Duration REPEAT_WINDOW = Duration.ofMinutes(2);

    public CallId asRepeated() {
        return new CallId(caller, channel, sequence, endedBelow, true);
    }

    @Override
    public void writeTo(ByteWriter out) {
        out.putLong(caller)
                .putVarint(channel)
                .putVarint(sequence)
                .putVarint(endedBelow)
                .putBoolean(repeated);
    }

    public static CallId read(ByteReader in) {
        return new CallId(
                in.getLong(), in.getVarint(Integer.MAX_VALUE), in.getVarint(), in.getVarint(), in.getBoolean());
    }
}
