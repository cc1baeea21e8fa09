package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import java.nio.ByteBuffer;

/**
 * The bytes of an {@link Envelope}: version (1 byte), time (8 bytes), session, sequence and sequence - ackedBelow
 * (varints), type of the command (1 byte), its fields. Version 2 is that of the few with a session of another shard: in
 * it the session is followed by when it was opened (varint). The time stands at a fixed offset because the leader
 * stamps it into bytes that another node encoded.
 */
public final class CommandCodec {

    private static final int VERSION = 1;
    private static final int FOREIGN_SESSION_VERSION = 2;
    private static final int TIME_OFFSET = 1;

    private CommandCodec() {}

    /** Encodes into an array of the exact size, which passes to the caller. */
    public static byte[] encode(Envelope envelope) {
        boolean foreign = envelope.openedMillis() != 0;
        return ByteWriter.encode(out -> {
            out.putByte(foreign ? FOREIGN_SESSION_VERSION : VERSION);
            out.putLong(envelope.timeMillis()).putVarint(envelope.sessionId());
            if (foreign) {
                out.putVarint(envelope.openedMillis());
            }
            out.putVarint(envelope.sequence()).putVarint(envelope.sequence() - envelope.ackedBelow());
            out.put(envelope.command());
        });
    }

    /**
     * Overwrites the time in place, before the bytes are shared with anyone.
     *
     * @throws MalformedMessageException if these are no bytes of this codec
     */
    public static void stampTime(byte[] encoded, long timeMillis) {
        if (encoded.length < TIME_OFFSET + Long.BYTES || !isKnown(encoded[0])) {
            throw new MalformedMessageException("no envelope of a version that is known");
        }
        ByteBuffer.wrap(encoded).putLong(TIME_OFFSET, timeMillis);
    }

    private static boolean isKnown(int version) {
        return version == VERSION || version == FOREIGN_SESSION_VERSION;
    }

    /**
     * Decodes; the result shares nothing with {@code encoded}.
     *
     * @throws MalformedMessageException if these are no bytes of this codec
     */
    public static Envelope decode(byte[] encoded) {
        return ByteReader.decode("envelope", encoded, in -> {
            int version = in.getVersion(VERSION, FOREIGN_SESSION_VERSION);
            long timeMillis = in.getLong();
            long sessionId = in.getVarint();
            long openedMillis = version == FOREIGN_SESSION_VERSION ? in.getVarint() : 0;
            long sequence = in.getVarint();
            long ackedBelow = sequence - in.getVarint();
            return new Envelope(sessionId, openedMillis, sequence, ackedBelow, timeMillis, Command.read(in));
        });
    }
}
