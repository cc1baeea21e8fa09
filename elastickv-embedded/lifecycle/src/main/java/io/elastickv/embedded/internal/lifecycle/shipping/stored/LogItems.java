package io.elastickv.embedded.internal.lifecycle.shipping.stored;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.codec.Writable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;

/** Encodes the contents of segments and tail records. A batch is any number of runs, followed by one cut. */
public final class LogItems {
    static final int VERSION = 1;

    /** The version of a head that has a {@link LogHistory}. */
    static final int HISTORY_VERSION = 2;

    private static final int RUN = 1;
    private static final int CUT = 2;
    private static final String TEXT_START = "elastickv-log ";

    /** Receives the items in their order. */
    interface Visitor {
        /** Receives consecutive entries of a group. An entry that is not a command is empty. */
        default void run(int group, long firstIndex, List<byte[]> commands) {}

        /** Receives the end of a batch, with the positions that have changed and the groups that have ended. */
        default void cut(long millis, Map<Integer, Position> changed, List<Integer> ended) {}
    }

    private LogItems() {}

    /** Returns the item for {@link Visitor#run}. */
    public static Writable run(int group, long firstIndex, List<byte[]> commands) {
        return out -> out.putByte(RUN)
                .putVarint(group)
                .putVarint(firstIndex)
                .putVarint(commands.size())
                .putEach(commands, out::putBytes);
    }

    static Writable cut(long millis, Map<Integer, Position> changed, Collection<Integer> ended) {
        return out -> {
            Position.write(out.putByte(CUT).putLong(millis), changed);
            out.putVarint(ended.size()).putEach(ended, group -> out.putVarint(group));
        };
    }

    static void read(byte[] items, Visitor visitor) throws DamagedLogException {
        try {
            read(ByteReader.from(ByteBuffer.wrap(items)), visitor);
        } catch (MalformedMessageException | BufferUnderflowException e) {
            throw new DamagedLogException("a batch is malformed", e);
        }
    }

    static void read(ByteReader in, Visitor visitor) {
        while (in.hasRemaining()) {
            switch (in.getByte()) {
                case RUN ->
                    visitor.run(
                            in.getVarint(Integer.MAX_VALUE),
                            in.getNonNegative(),
                            in.getList(in.getCount(1), () -> in.getBytes(Integer.MAX_VALUE)));
                case CUT ->
                    visitor.cut(
                            in.getLong(),
                            Position.read(in),
                            in.getList(in.getCount(1), () -> in.getVarint(Integer.MAX_VALUE)));
                default -> throw new MalformedMessageException("an item has an unknown type");
            }
        }
    }

    /** Adds the format version and a checksum. The checksum also covers the name of the record or stream. */
    static byte[] wrap(String name, int version, Writable content) {
        byte[] bytes = ByteWriter.encode(out -> out.putInt(0).putByte(version).put(content));
        ByteBuffer.wrap(bytes).putInt(checksum(name, bytes));
        return bytes;
    }

    static <T> T unwrap(String name, byte[] bytes, Function<ByteReader, T> content) throws DamagedLogException {
        ByteBuffer buffer = ByteBuffer.wrap(bytes);
        if (bytes.length < Integer.BYTES || buffer.getInt() != checksum(name, bytes)) {
            throw new DamagedLogException(name, "has a wrong checksum", null);
        }
        try {
            return ByteReader.decode(name, buffer, in -> {
                in.getVersion(VERSION, HISTORY_VERSION);
                return content.apply(in);
            });
        } catch (MalformedMessageException e) {
            throw new DamagedLogException(String.valueOf(e.getMessage()), e);
        }
    }

    /** Compares the checksum of a segment without holding the segment in memory. */
    static void verify(String name, InputStream data) throws IOException {
        byte[] stated = data.readNBytes(Integer.BYTES);
        CRC32C crc = checksumOf(name);
        if (new CheckedInputStream(data, crc).transferTo(OutputStream.nullOutputStream()) == 0
                || ByteBuffer.wrap(stated).getInt() != (int) crc.getValue()) {
            throw new DamagedLogException(name, "has a wrong checksum", null);
        }
    }

    private static CRC32C checksumOf(String name) {
        CRC32C crc = new CRC32C();
        crc.update(name.getBytes(StandardCharsets.US_ASCII));
        return crc;
    }

    private static int checksum(String name, byte[] bytes) {
        CRC32C crc = checksumOf(name);
        crc.update(bytes, Integer.BYTES, bytes.length - Integer.BYTES);
        return (int) crc.getValue();
    }

    /** Like {@link #wrap}, for a record. */
    static String toText(String name, int version, Writable content) {
        return TEXT_START + Base64.getEncoder().encodeToString(wrap(name, version, content));
    }

    static <T> T fromText(String name, String text, Function<ByteReader, T> content) throws DamagedLogException {
        try {
            return unwrap(
                    name,
                    Base64.getDecoder()
                            .decode(text.substring(text.indexOf(' ') + 1).strip()),
                    content);
        } catch (IllegalArgumentException e) {
            throw new DamagedLogException(name, "is not Base64", e);
        }
    }
}
