package io.elastickv.vertx;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.shareddata.ClusterSerializable;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the keys and values of shared maps. The first byte tells the format of the rest: UTF-8, the bytes of a
 * buffer, a class name with its 4-byte length and the object's own encoding, or the format of {@code objects}.
 */
record SharedDataCodec(Codec<Object> objects, @Nullable ClassLoader loader) implements Codec<Object> {
    private static final byte STRING = 's';
    private static final byte BUFFER = 'b';
    private static final byte CLUSTER_SERIALIZABLE = 'c';
    private static final byte OTHER = 'o';

    @Override
    public Bytes encode(Object value) {
        return write(value, objects::encode);
    }

    @Override
    public Bytes encodeKey(Object key) {
        return write(key, objects::encodeKey);
    }

    private Bytes write(Object value, Function<Object, Bytes> otherwise) {
        Buffer out = Buffer.buffer();
        if (value instanceof String text) {
            out.appendByte(STRING).appendString(text);
        } else if (value instanceof Buffer buffer) {
            out.appendByte(BUFFER).appendBuffer(buffer);
        } else if (value instanceof ClusterSerializable object) {
            Buffer name = Buffer.buffer(value.getClass().getName());
            create(name.toString()); // Refuses a value that could not be read.
            Buffer body = Buffer.buffer();
            object.writeToBuffer(body);
            out.appendByte(CLUSTER_SERIALIZABLE)
                    .appendInt(name.length())
                    .appendBuffer(name)
                    .appendBuffer(body);
        } else {
            out.appendByte(OTHER).appendBytes(otherwise.apply(value).toByteArray());
        }
        return Bytes.copyOf(out.getBytes());
    }

    @Override
    public Object decode(Bytes bytes) {
        byte[] all = bytes.toByteArray();
        Buffer in = Buffer.buffer().appendBytes(all, 1, all.length - 1);
        return switch (all[0]) {
            case STRING -> in.toString();
            case BUFFER -> in;
            case CLUSTER_SERIALIZABLE -> {
                int end = Integer.BYTES + Objects.checkIndex(in.getInt(0), in.length());
                ClusterSerializable object = create(in.getString(Integer.BYTES, end));
                object.readFromBuffer(0, in.getBuffer(end, in.length()));
                yield object;
            }
            case OTHER -> objects.decode(Bytes.copyOf(in.getBytes()));
            default -> throw new IllegalArgumentException("The bytes were not written by the Vert.x cluster manager.");
        };
    }

    /** Checks the type before any code of the class runs. */
    private ClusterSerializable create(String type) {
        try {
            return Class.forName(
                            type, false, type.startsWith("io.vertx.core.") ? Buffer.class.getClassLoader() : loader)
                    .asSubclass(ClusterSerializable.class)
                    .getConstructor()
                    .newInstance();
        } catch (ReflectiveOperationException e) {
            throw new IllegalArgumentException(
                    "Cannot create a " + type
                            + ". Every instance needs this class, with a public no-argument constructor.",
                    e);
        }
    }

    @Override
    public String typeName() {
        return "Vert.x shared data";
    }
}
