package io.elastickv.api;

import java.time.DateTimeException;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * The base class of the codecs that {@link OrderedCodecs} returns. A reader can tell where the bytes from
 * {@link #write} end without a length prefix. The codecs can therefore be combined into a composite key by
 * concatenating their bytes.
 */
abstract class OrderedCodec<T> implements Codec<T> {
    private final String typeName;

    /** The class of the values, or {@code Object} if the class is not known. */
    final Class<?> valueClass;

    OrderedCodec(String typeName, Class<?> valueClass) {
        this.typeName = typeName;
        this.valueClass = valueClass;
    }

    /** Adapts a codec so that it can encode one component of a composite key. */
    static <T> OrderedCodec<T> asPart(Codec<T> codec) {
        if (codec instanceof CompositeCodec<T> composite && composite.isPartitioned()) {
            throw new IllegalArgumentException("The partitioned codec for " + codec.typeName()
                    + " cannot be a part of another codec. Apply OrderedCodecs.partitioned last.");
        }
        if (!codec.preservesOrder()) {
            throw new IllegalArgumentException(
                    "The codec for " + codec.typeName() + " does not preserve order. Use a codec from OrderedCodecs.");
        }
        return codec instanceof OrderedCodec<T> ordered ? ordered : new Escaped<>(codec, Object.class);
    }

    abstract void write(OrderedWriter out, T value);

    abstract T read(OrderedReader in);

    @Override
    public Bytes encode(T value) {
        OrderedWriter out = new OrderedWriter();
        write(out, Objects.requireNonNull(value, "value"));
        return out.toBytes();
    }

    @Override
    public T decode(Bytes bytes) {
        OrderedReader in = new OrderedReader(bytes, typeName);
        T value = read(in);
        in.expectEnd();
        return value;
    }

    @Override
    public final boolean preservesOrder() {
        return true;
    }

    @Override
    public final String typeName() {
        return typeName;
    }

    /** Encodes values as a fixed sequence of numbers. */
    static final class Fixed<T> extends OrderedCodec<T> {
        private final BiConsumer<OrderedWriter, T> writer;
        private final Function<OrderedReader, T> reader;

        Fixed(Class<T> type, BiConsumer<OrderedWriter, T> writer, Function<OrderedReader, T> reader) {
            super(type.getSimpleName(), type);
            this.writer = writer;
            this.reader = reader;
        }

        @Override
        void write(OrderedWriter out, T value) {
            writer.accept(out, value);
        }

        @Override
        T read(OrderedReader in) {
            try {
                return reader.apply(in);
            } catch (DateTimeException e) {
                // The message of the exception would reveal the stored value.
                throw in.malformed("the date or time is out of range");
            }
        }
    }

    /**
     * Wraps another codec so that its variable-length values can be parts of a composite key. A terminator byte marks
     * the end of each value, and reserved bytes inside the value are escaped.
     *
     * <p>A value that forms the whole key is written without a terminator, so that keys can be searched by prefix. For
     * example, the encoding of "abc" then starts with the encoding of "ab".
     */
    static final class Escaped<T> extends OrderedCodec<T> {
        private final Codec<T> codec;

        Escaped(Codec<T> codec, Class<?> valueClass) {
            super(codec.typeName(), valueClass);
            this.codec = codec;
        }

        @Override
        void write(OrderedWriter out, T value) {
            out.writeEscaped(codec.encode(value).array);
            out.writeByte(OrderedWriter.TERMINATOR);
        }

        @Override
        T read(OrderedReader in) {
            return codec.decode(in.readEscaped(true));
        }

        @Override
        public Bytes encode(T value) {
            return escaped(codec.encode(Objects.requireNonNull(value, "value")));
        }

        @Override
        public Bytes encodeStart(T start) {
            return escaped(codec.encodeStart(Objects.requireNonNull(start, "start")));
        }

        private static Bytes escaped(Bytes bytes) {
            OrderedWriter out = new OrderedWriter();
            out.writeEscaped(bytes.array);
            return out.toBytes();
        }

        @Override
        public T decode(Bytes bytes) {
            return codec.decode(new OrderedReader(bytes, typeName()).readEscaped(false));
        }
    }

    /** Reverses the order of another codec. */
    static final class Descending<T> extends OrderedCodec<T> {
        private final OrderedCodec<T> codec;

        Descending(OrderedCodec<T> codec) {
            super(codec.typeName(), codec.valueClass);
            this.codec = codec;
        }

        @Override
        void write(OrderedWriter out, T value) {
            out.reverse();
            codec.write(out, value);
            out.reverse();
        }

        @Override
        T read(OrderedReader in) {
            in.reverse();
            T value = codec.read(in);
            in.reverse();
            return value;
        }

        @Override
        public Bytes encodePrefix(Object... components) {
            return mirrored(codec.encodePrefix(components));
        }

        @Override
        public Bytes encodeStart(T start) {
            return mirrored(codec.encodeStart(start));
        }

        private static Bytes mirrored(Bytes bytes) {
            OrderedWriter out = new OrderedWriter();
            out.reverse();
            for (byte b : bytes.array) {
                out.writeByte(b & 0xff);
            }
            return out.toBytes();
        }
    }

    /**
     * A codec that converts each value to another type, and then encodes the converted value with the codec of that
     * type.
     */
    static final class Mapped<T, S> extends OrderedCodec<T> {
        private final OrderedCodec<S> codec;
        private final Function<? super T, ? extends S> toStored;
        private final Function<? super S, ? extends T> fromStored;

        Mapped(
                Class<T> type,
                OrderedCodec<S> codec,
                Function<? super T, ? extends S> toStored,
                Function<? super S, ? extends T> fromStored) {
            super(type.getSimpleName(), type);
            this.codec = codec;
            this.toStored = Objects.requireNonNull(toStored, "toStored");
            this.fromStored = Objects.requireNonNull(fromStored, "fromStored");
        }

        @Override
        void write(OrderedWriter out, T value) {
            codec.write(out, toStored.apply(value));
        }

        @Override
        T read(OrderedReader in) {
            return fromStored.apply(codec.read(in));
        }

        @Override
        public Bytes encode(T value) {
            return codec.encode(toStored.apply(Objects.requireNonNull(value, "value")));
        }

        @Override
        public T decode(Bytes bytes) {
            return fromStored.apply(codec.decode(bytes));
        }

        @Override
        public Bytes encodePrefix(Object... components) {
            return codec.encodePrefix(components);
        }

        @Override
        public Bytes encodeStart(T start) {
            return codec.encodeStart(toStored.apply(Objects.requireNonNull(start, "start")));
        }
    }
}
