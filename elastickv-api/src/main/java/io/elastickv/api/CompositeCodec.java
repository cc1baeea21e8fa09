package io.elastickv.api;

import java.lang.invoke.MethodType;
import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;

/** Encodes a record or a tuple by concatenating the encodings of its components. */
final class CompositeCodec<T> extends OrderedCodec<T> {
    private record Component(String name, OrderedCodec<?> codec) {}

    private final List<Component> components;
    private final Function<T, Object[]> split;
    private final Function<Object[], T> join;

    /** Whether the first component is enclosed in braces, which makes it the hash tag of the key. */
    private final boolean partitioned;

    private CompositeCodec(
            String typeName,
            Class<?> valueClass,
            List<Component> components,
            Function<T, Object[]> split,
            Function<Object[], T> join,
            boolean partitioned) {
        super(typeName, valueClass);
        if (components.isEmpty()) {
            throw new IllegalArgumentException("The key type " + typeName + " needs at least one component.");
        }
        this.components = List.copyOf(components);
        this.split = split;
        this.join = join;
        this.partitioned = partitioned;
    }

    static CompositeCodec<List<?>> ofTuple(List<Codec<?>> codecs) {
        List<Component> components = new ArrayList<>();
        for (Codec<?> codec : codecs) {
            components.add(new Component(String.valueOf(components.size() + 1), asPart(codec)));
        }
        List<String> names = codecs.stream().map(Codec::typeName).toList();
        String typeName = "Tuple<" + String.join(", ", names) + ">";
        return new CompositeCodec<>(typeName, List.class, components, List::toArray, List::of, false);
    }

    static <R> CompositeCodec<R> ofRecord(Class<R> type, List<Codec<?>> codecs) {
        RecordComponent[] declared = componentsOf(type);
        if (codecs.size() != declared.length) {
            throw new IllegalArgumentException("The record " + type.getSimpleName() + " has " + declared.length
                    + " components, but " + codecs.size() + " codecs were given. Pass one codec for each component.");
        }
        List<Component> components = new ArrayList<>();
        List<Method> accessors = new ArrayList<>();
        for (int i = 0; i < declared.length; i++) {
            OrderedCodec<?> codec = asPart(codecs.get(i));
            Class<?> componentClass = boxed(declared[i].getType());
            if (!codec.valueClass.isAssignableFrom(componentClass)
                    && !componentClass.isAssignableFrom(codec.valueClass)) {
                throw new IllegalArgumentException("Component " + declared[i].getName() + " of "
                        + type.getSimpleName() + " has the type " + componentClass.getSimpleName()
                        + ", but its codec encodes " + codec.typeName()
                        + ". Pass the codecs in the order of the components.");
            }
            components.add(new Component(declared[i].getName(), codec));
            accessors.add(accessible(type, declared[i].getAccessor()));
        }
        Constructor<R> constructor = accessible(type, canonicalConstructor(type));
        return new CompositeCodec<>(
                type.getSimpleName(),
                type,
                components,
                value -> accessors.stream()
                        .map(accessor -> call(() -> accessor.invoke(value)))
                        .toArray(),
                values -> call(() -> constructor.newInstance(values)),
                false);
    }

    static RecordComponent[] componentsOf(Class<?> type) {
        if (!type.isRecord()) {
            throw new IllegalArgumentException("The class " + type.getName() + " is not a record.");
        }
        return type.getRecordComponents();
    }

    static Class<?> boxed(Class<?> type) {
        return MethodType.methodType(type).wrap().returnType();
    }

    CompositeCodec<T> partitioned() {
        return new CompositeCodec<>(typeName(), valueClass, components, split, join, true);
    }

    boolean isPartitioned() {
        return partitioned;
    }

    @Override
    void write(OrderedWriter out, T value) {
        Object[] values = split.apply(value);
        if (values.length != components.size()) {
            throw wrongCount(values.length);
        }
        writeComponents(out, values);
    }

    @Override
    public Bytes encodePrefix(Object... values) {
        if (values.length > components.size()) {
            throw wrongCount(values.length);
        }
        OrderedWriter out = new OrderedWriter();
        writeComponents(out, values);
        return out.toBytes();
    }

    private IllegalArgumentException wrongCount(int count) {
        return new IllegalArgumentException("A key of type " + typeName() + " has " + components.size()
                + " components, but " + count + " were given.");
    }

    private void writeComponents(OrderedWriter out, Object[] values) {
        for (int i = 0; i < values.length; i++) {
            boolean isTag = partitioned && i == 0;
            if (isTag) {
                out.writeByte('{');
            }
            writeComponent(out, components.get(i), values[i]);
            if (isTag) {
                out.writeByte('}');
            }
        }
    }

    @SuppressWarnings("unchecked") // The class of the value is checked as far as the codec knows it.
    private void writeComponent(OrderedWriter out, Component component, Object value) {
        Objects.requireNonNull(
                value,
                () -> describe(component) + " is null. The components of an ordered key must not be null."
                        + " For values, use Codecs.serializable or Codecs.json.");
        OrderedCodec<Object> codec = (OrderedCodec<Object>) component.codec();
        // Java boxes a literal such as 42 as an Integer, even if the caller passes the literal for a long component.
        Object widened = codec.valueClass == Long.class && value instanceof Integer n ? (Object) n.longValue() : value;
        if (!codec.valueClass.isInstance(widened)) {
            throw new IllegalArgumentException(describe(component) + " must have the type " + codec.typeName()
                    + ", not " + value.getClass().getSimpleName() + ".");
        }
        codec.write(out, widened);
    }

    private String describe(Component component) {
        return "Component " + component.name() + " of " + typeName();
    }

    @Override
    T read(OrderedReader in) {
        Object[] values = new Object[components.size()];
        for (int i = 0; i < values.length; i++) {
            boolean isTag = partitioned && i == 0;
            if (isTag && in.readByte() != '{') {
                throw in.malformed("the hash tag is missing");
            }
            values[i] = components.get(i).codec().read(in);
            if (isTag && in.readByte() != '}') {
                throw in.malformed("the hash tag does not end after the first component");
            }
        }
        return join.apply(values);
    }

    private static <R> Constructor<R> canonicalConstructor(Class<R> type) {
        Class<?>[] parameters =
                Arrays.stream(componentsOf(type)).map(RecordComponent::getType).toArray(Class<?>[]::new);
        return call(() -> type.getDeclaredConstructor(parameters));
    }

    private static <M extends AccessibleObject> M accessible(Class<?> type, M member) {
        if (!member.trySetAccessible()) {
            throw new IllegalArgumentException("The record " + type.getName() + " is not accessible. Open the package "
                    + type.getPackageName() + " to the module io.elastickv.api.");
        }
        return member;
    }

    private interface ReflectiveCall<V> {
        V run() throws ReflectiveOperationException;
    }

    /**
     * Runs a reflective call to a record's constructor or accessor, and rethrows any exception from the record's own
     * code.
     */
    private static <V> V call(ReflectiveCall<V> call) {
        try {
            return call.run();
        } catch (ReflectiveOperationException e) {
            if (e instanceof InvocationTargetException && e.getCause() instanceof RuntimeException thrown) {
                throw thrown;
            }
            throw new IllegalStateException("Cannot call the constructor or an accessor of a record.", e);
        }
    }
}
