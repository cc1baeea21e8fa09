package io.elastickv.spring.session;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.Codecs;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * Encodes a session for storage. The format consists of a version byte, the creation time, the last access time and the
 * maximum inactive interval (all in milliseconds), the attributes, and the indexes.
 */
final class SessionCodec implements Codec<SessionState> {
    private static final byte VERSION = 1;

    @Override
    public Bytes encode(SessionState state) {
        var bytes = new ByteArrayOutputStream();
        try (var out = new DataOutputStream(bytes)) {
            out.writeByte(VERSION);
            out.writeLong(state.created().toEpochMilli());
            out.writeLong(state.accessed().toEpochMilli());
            out.writeLong(state.maxInactive().toMillis());
            writeMap(out, state.attributes(), Codecs.bytes());
            writeMap(out, state.indexes(), Codecs.utf8());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return Bytes.copyOf(bytes.toByteArray());
    }

    @Override
    public SessionState decode(Bytes bytes) {
        ByteBuffer in = ByteBuffer.wrap(bytes.toByteArray());
        if (in.get() != VERSION) {
            throw new IllegalArgumentException("the stored value is not a session in format version " + VERSION);
        }
        return new SessionState(
                Instant.ofEpochMilli(in.getLong()),
                Instant.ofEpochMilli(in.getLong()),
                Duration.ofMillis(in.getLong()),
                readMap(in, Codecs.bytes()),
                readMap(in, Codecs.utf8()));
    }

    private static <V> void writeMap(DataOutputStream out, Map<String, V> map, Codec<V> values) throws IOException {
        out.writeInt(map.size());
        for (var entry : map.entrySet()) {
            write(out, Bytes.utf8(entry.getKey()));
            write(out, values.encode(entry.getValue()));
        }
    }

    private static void write(DataOutputStream out, Bytes bytes) throws IOException {
        out.writeInt(bytes.length());
        out.write(bytes.toByteArray());
    }

    private static <V> Map<String, V> readMap(ByteBuffer in, Codec<V> values) {
        Map<String, V> map = new HashMap<>();
        for (int left = in.getInt(); left > 0; left--) {
            map.put(read(in).toUtf8(), values.decode(read(in)));
        }
        return map;
    }

    private static Bytes read(ByteBuffer in) {
        int length = in.getInt();
        Objects.checkFromIndexSize(in.position(), length, in.limit());
        byte[] bytes = new byte[length];
        in.get(bytes);
        return Bytes.copyOf(bytes);
    }
}
