package io.elastickv.embedded.internal.client.txn;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import java.time.Duration;

/**
 * Identifies a function call that its node may send more than once.
 *
 * <p>The calling node assigns each call to a numbered <em>channel</em> in the slot of the call's first key. Each
 * channel has one {@link ResultRecord}, which stores the results of the channel's calls. Later calls reuse the
 * channels, so the number of records does not grow with the number of calls.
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
