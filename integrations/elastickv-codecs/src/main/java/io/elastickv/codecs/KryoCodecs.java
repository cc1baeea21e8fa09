package io.elastickv.codecs;

import static java.util.Objects.requireNonNull;

import com.esotericsoftware.kryo.Kryo;
import com.esotericsoftware.kryo.io.Input;
import com.esotericsoftware.kryo.io.Output;
import com.esotericsoftware.kryo.util.Pool;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.Codecs;
import java.util.List;
import java.util.function.Supplier;

/** Compact bytes by Kryo, which the application adds to its dependencies. */
public final class KryoCodecs {
    private static final int FIRST_BUFFER_BYTES = 256;

    private KryoCodecs() {}
    /** A thread-safe codec. Only these classes and primitives are read; all nodes must name them in the same order. */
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
     * With one's own settings. An instance serves one thread at a time, so the factory must make a new one each time.
     */
    public static <T> Codec<T> of(Class<T> type, Supplier<Kryo> factory) {
        Pool<Kryo> pool = new Pool<>(true, false, 2 * Runtime.getRuntime().availableProcessors()) {
            @Override
            protected Kryo create() {
                return factory.get();
            }
        };
        // An instance that has thrown is not given back, as it may be in the middle of an object.
        return Codecs.of(
                type.getName(),
                value -> {
                    Kryo kryo = pool.obtain();
                    Output out = new Output(FIRST_BUFFER_BYTES, -1);
                    kryo.writeClassAndObject(out, value);
                    pool.free(kryo);
                    return Bytes.copyOf(out.getBuffer(), 0, out.position());
                },
                bytes -> {
                    Kryo kryo = pool.obtain();
                    Object value = kryo.readClassAndObject(new Input(bytes.toByteArray()));
                    pool.free(kryo);
                    return type.cast(requireNonNull(value, "null is no value"));
                });
    }
}
