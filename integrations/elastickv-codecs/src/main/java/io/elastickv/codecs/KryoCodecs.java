package io.elastickv.codecs;

import static java.util.Objects.requireNonNull;

import com.esotericsoftware.kryo.Kryo;
import com.esotericsoftware.kryo.io.Input;
import com.esotericsoftware.kryo.io.Output;
import com.esotericsoftware.kryo.util.Pool;
import io.elastickv.api.Codec;
import java.util.List;
import java.util.function.Supplier;

/**
 * Creates thread-safe codecs that store objects in the compact binary format of Kryo. The application must add
 * {@code com.esotericsoftware:kryo} to its dependencies.
 *
 * <pre>{@code
 * Codec<User> users = KryoCodecs.of(User.class, Address.class);
 * }</pre>
 *
 * <p>After encoding a value, a codec decodes it as a check, and throws {@link IllegalArgumentException} if that fails.
 *
 * <p>To use a Kryo codec for the keys of a new map, wrap the codec in {@link io.elastickv.api.Codecs#withoutHashTag}.
 * Kryo's bytes can contain braces by chance. Without the wrapper, only the bytes between the braces (the hash tag)
 * determine the key's slot. Many keys can then end up in one slot.
 *
 * <p>Do not add the wrapper for an existing map. The wrapped codec cannot find the keys that were written without the
 * wrapper.
 */
public final class KryoCodecs {
    private static final int FIRST_BUFFER_BYTES = 256;

    private KryoCodecs() {}
    /**
     * Returns a codec that accepts only the given classes, strings and primitives. All nodes must list the same classes
     * in the same order.
     *
     * @param <T> the type of the objects
     * @param type the class of the objects
     * @param contained the other classes that occur inside the objects
     * @return a Kryo codec
     */
    public static <T> Codec<T> of(Class<T> type, Class<?>... contained) {
        List<Class<?>> others = List.of(contained);
        return of(type, () -> {
            Kryo kryo = new Kryo();
            kryo.register(type);
            others.forEach(kryo::register);
            return kryo;
        });
    }
    /**
     * Returns a codec that uses custom Kryo settings.
     *
     * @param <T> the type of the objects
     * @param type the class of the objects
     * @param factory creates a new Kryo instance on each call, because an instance is not thread-safe
     * @return a Kryo codec
     */
    public static <T> Codec<T> of(Class<T> type, Supplier<Kryo> factory) {
        Pool<Kryo> pool = new Pool<>(true, false, 2 * Runtime.getRuntime().availableProcessors()) {
            @Override
            protected Kryo create() {
                return factory.get();
            }
        };
        // A Kryo instance that has thrown an exception is not returned to the pool. The instance may still hold the
        // state of an unfinished object.
        return new BinaryCodec<>(
                type.getName(),
                value -> {
                    Kryo kryo = pool.obtain();
                    Output out = new Output(FIRST_BUFFER_BYTES, -1);
                    kryo.writeClassAndObject(out, value);
                    pool.free(kryo);
                    return out.toBytes();
                },
                bytes -> {
                    Kryo kryo = pool.obtain();
                    Object value = kryo.readClassAndObject(new Input(bytes));
                    pool.free(kryo);
                    return type.cast(requireNonNull(value, "The stored object is null."));
                });
    }
}
