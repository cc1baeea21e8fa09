package io.elastickv.api;

import io.elastickv.api.internal.ObjectStreams;
import java.io.IOException;
import java.io.NotSerializableException;
import java.io.ObjectInputFilter;
import java.io.ObjectInputFilter.FilterInfo;
import java.io.ObjectInputFilter.Status;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Implements {@link Codecs#serializable}. */
record SerializableCodec<T>(
        Class<T> type, AllowedClasses allowed, @Nullable ClassLoader loader) implements Codec<T> {
    private static final int MAX_DEPTH = 200;

    /** Returns the context class loader if it sees the type, because a library's type may hold application classes. */
    static @Nullable ClassLoader loaderFor(Class<?> type) {
        ClassLoader context = Thread.currentThread().getContextClassLoader();
        try {
            return Class.forName(type.getName(), false, context) == type ? context : type.getClassLoader();
        } catch (ClassNotFoundException e) {
            return type.getClassLoader();
        }
    }

    @Override
    public Bytes encode(T value) {
        String failure = "Cannot store a " + value.getClass().getName() + ". ";
        try {
            Bytes bytes = new Bytes(ObjectStreams.write(value));
            var _ = read(bytes, failure);
            return bytes;
        } catch (NotSerializableException e) {
            throw new IllegalArgumentException(
                    failure + "Make " + e.getMessage() + " Serializable, or its field transient.", e);
        } catch (IOException | StackOverflowError e) {
            throw new IllegalArgumentException(failure + "Serialization failed; see the cause.", e);
        }
    }

    @Override
    public Bytes encodeKey(T key) {
        Bytes bytes = encode(key);
        List<Object> parts = new ArrayList<>();
        try {
            ObjectStreams.write(key, part -> {
                parts.add(part);
                return part;
            });
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        // The bytes depend on a collection's class and capacity, and on which other parts are the same instance.
        if (key instanceof Collection
                || key instanceof Map
                || !parts.stream().skip(1).allMatch(ObjectStreams::isShared)) {
            throw new IllegalArgumentException("Cannot use a " + key.getClass().getName() + " as a key or set member,"
                    + " because equal objects could have different bytes. Use OrderedCodecs.record or Codecs.jsonKey.");
        }
        return bytes;
    }

    @Override
    public T decode(Bytes bytes) {
        return read(bytes, "Cannot read a " + typeName() + ". ");
    }

    @Override
    public String typeName() {
        return type.getTypeName();
    }

    private T read(Bytes bytes, String failure) {
        Guard guard = new Guard(bytes.length());
        try (var in = ObjectStreams.open(bytes.array, loader)) {
            guard.jvmFilter = in.getObjectInputFilter();
            in.setObjectInputFilter(guard);
            return type.cast(Objects.requireNonNull(in.readObject()));
        } catch (IOException | ClassNotFoundException | RuntimeException | InternalError | StackOverflowError e) {
            // A damaged back reference can make a class its own superclass (InternalError), or a set its own member.
            throw new IllegalArgumentException(failure + guard.reason, e);
        }
    }

    /** The filter of one stream. A stream's filter replaces the JVM-wide filter, so this filter has to call it. */
    private final class Guard implements ObjectInputFilter {
        private @Nullable ObjectInputFilter jvmFilter;
        private String reason = "Deserialization failed; see the cause.";
        private long arrayBudget;

        Guard(int streamBytes) {
            // Every array element occupies the stream, except for the empty buckets of hash tables.
            this.arrayBudget = 2L * streamBytes + 65_536;
        }

        @Override
        public Status checkInput(FilterInfo info) {
            Class<?> found = info.serialClass();
            String name = found == null ? typeName() : found.getTypeName();
            arrayBudget -= Math.max(0, info.arrayLength()) * (found == long[].class || found == double[].class ? 8 : 1);
            if (info.depth() > MAX_DEPTH) {
                reason = "Objects may be nested at most " + MAX_DEPTH + " levels deep.";
            } else if (arrayBudget < 0) {
                reason = "An array or collection declares more elements than the bytes contain.";
            } else if (jvmFilter != null && Objects.requireNonNull(jvmFilter.checkInput(info)) == Status.REJECTED) {
                reason = "The JVM-wide filter rejects " + name + ". Change jdk.serialFilter to allow it.";
            } else if (!allowed.allows(info)) {
                reason = "The class \"" + name
                        + "\" is not allowed. Pass its name to Codecs.serializable on every node.";
            } else {
                return Status.ALLOWED;
            }
            return Status.REJECTED;
        }
    }
}
