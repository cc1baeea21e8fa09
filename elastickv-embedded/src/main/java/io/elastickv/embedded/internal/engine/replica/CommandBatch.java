package io.elastickv.embedded.internal.engine.replica;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Encodes the commands that share one entry of the protocol's log. The format is big-endian:
 *
 * <pre>
 * u32     magic number (0xE1 'K' 'V' 'B')
 * u8      format (1)
 * varint  number of commands, at least 1
 * for each command: varint length, at least 1, and the command's bytes
 * </pre>
 */
final class CommandBatch {

    private static final int MAGIC = 0xE14B5642;
    private static final int FORMAT = 1;

    private CommandBatch() {}

    /** Returns the log entry that contains {@code commands}. */
    static byte[] encode(List<byte[]> commands) {
        return ByteWriter.encode(out -> {
            out.putInt(MAGIC).putByte(FORMAT).putVarint(commands.size());
            out.putEach(commands, out::putBytes);
        });
    }

    /**
     * Returns the commands in a log entry. Returns an empty list if the entry is not a well-formed batch, for example
     * because an application wrote to the protocol directly. The result depends only on the bytes, so all replicas skip
     * the same entries.
     *
     * @throws IllegalStateException if a newer release wrote the entry. Such an entry must not be skipped, because the
     *     replicas of the newer release apply it.
     */
    static List<byte[]> decode(byte[] entry) {
        ByteBuffer bytes = ByteBuffer.wrap(entry);
        if (bytes.remaining() <= Integer.BYTES || bytes.getInt() != MAGIC) {
            return List.of();
        }
        int format = Byte.toUnsignedInt(bytes.get());
        if (format > FORMAT) {
            throw new IllegalStateException("a log entry has format " + format + ", but this release reads only format "
                    + FORMAT + ". Upgrade this node to the release that the other nodes run.");
        }
        if (format < FORMAT) {
            return List.of();
        }
        try {
            return ByteReader.decode("batch", bytes, in -> in.getList(in.getCount(2), () -> command(in)));
        } catch (MalformedMessageException e) {
            return List.of();
        }
    }

    private static byte[] command(ByteReader in) {
        byte[] command = in.getBytes(Integer.MAX_VALUE);
        if (command.length == 0) {
            throw new MalformedMessageException("a batch contains an empty command");
        }
        return command;
    }
}
