package io.elastickv.embedded.internal.index;

import io.elastickv.embedded.internal.index.ClassCode.Reference;
import io.elastickv.embedded.internal.index.ClassCode.Use;
import io.elastickv.embedded.internal.shared.Hashes;
import java.io.IOException;
import java.io.InputStream;
import java.io.Serializable;
import java.lang.invoke.MethodType;
import java.lang.invoke.SerializedLambda;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Finds what an index's function depends on, apart from its argument, without running the function.
 *
 * <p>The search follows the calls from the function's method. A virtual call continues in every class that the function
 * can have an instance of. Each field that the reached code reads from a captured object or a class becomes an input.
 * The inputs that can change later are also added to {@link MutableInputs}.
 */
final class FunctionInputs {

    private static final int MAX_STEPS = 5_000;
    private static final Reference INITIALIZER = new Reference(Use.SPECIAL, "", "<clinit>", "()V");

    /** Reports an input that two nodes cannot compare. The message continues the words "the function". */
    static final class Unknown extends Exception {
        private static final long serialVersionUID = 1;

        Unknown(String reason) {
            super(reason, null, false, false);
        }
    }

    private record Code(String hash, Map<String, List<Reference>> methods) {}

    private record Member(Class<?> owner, Reference reference) {}

    private record Instance(String path, Object object) {}

    /** The code of classes by name, for each class of function. An application may declare an index per request. */
    private static final ClassValue<Map<String, Code>> CODE = new ClassValue<>() {
        @Override
        protected Map<String, Code> computeValue(Class<?> type) {
            return new ConcurrentHashMap<>();
        }
    };

    private final Class<?> functionClass;
    private final Set<String> hashedClasses;
    private final MutableInputs mutable;
    private final boolean acceptsMutable;
    private final SortedSet<String> inputs = new TreeSet<>();
    private final Set<Member> seen = new HashSet<>();
    private final Queue<Member> pending = new ArrayDeque<>();
    private final Set<Class<?>> receivers = new LinkedHashSet<>();
    private final List<Member> virtualCalls = new ArrayList<>();
    private final Set<Field> readFields = new LinkedHashSet<>();
    private final List<Instance> instances = new ArrayList<>();
    private final IdentityHashMap<Object, String> paths = new IdentityHashMap<>();

    private final Set<String> declaringClasses = new HashSet<>();

    /** The static fields that wait for the inspection of their classes' initializers, with the newest first. */
    private final Deque<Field> unread = new ArrayDeque<>();

    /** The enum whose initializer this search inspects. Reading a field of that enum would run the initializer. */
    private @Nullable Class<?> uninitializedEnum;

    private FunctionInputs(
            Class<?> functionClass, Set<String> hashedClasses, MutableInputs mutable, boolean acceptsMutable) {
        this.mutable = mutable;
        this.acceptsMutable = acceptsMutable;
        this.functionClass = functionClass;
        this.hashedClasses = hashedClasses;
    }

    /**
     * Returns descriptions of the inputs, apart from captured literals and the classes that are hashed already.
     *
     * @param lambdas the function if it is a lambda, and the serializable lambdas that it captures
     * @param objects the other objects whose methods compute the terms
     * @param mutable receives the inputs that can change
     */
    static SortedSet<String> of(
            Class<?> functionClass,
            List<SerializedLambda> lambdas,
            List<Object> objects,
            Set<String> hashedClasses,
            MutableInputs mutable)
            throws Unknown {
        FunctionInputs search = new FunctionInputs(functionClass, hashedClasses, mutable, true);
        try {
            for (int i = 0; i < lambdas.size(); i++) {
                search.addLambda("lambda " + i, lambdas.get(i));
            }
            for (int i = 0; i < objects.size(); i++) {
                Class<?> type = objects.get(i).getClass();
                search.addValue("object " + i, objects.get(i));
                search.addInstanceOf(type);
                search.inputs.remove("object " + i + " = " + type.getName()); // The caller has hashed the class.
            }
            search.run();
        } catch (IOException | ReflectiveOperationException | RuntimeException | LinkageError e) {
            throw new Unknown("cannot be inspected (" + e.getClass().getName() + ")");
        }
        return search.inputs;
    }

    private void addLambda(String path, SerializedLambda lambda) throws Unknown, ReflectiveOperationException {
        declaringClasses.add(lambda.getCapturingClass().replace('/', '.'));
        for (int i = 0; i < lambda.getCapturedArgCount(); i++) {
            Object captured = lambda.getCapturedArg(i);
            if (captured != null
                    && !Platform.isLiteral(captured)
                    && !(captured.getClass().isHidden() && captured instanceof Serializable)) {
                addValue(path + "." + i, captured);
            }
        }
        add(
                functionClass,
                new Reference(
                        Use.ofHandle(lambda.getImplMethodKind()),
                        lambda.getImplClass(),
                        lambda.getImplMethodName(),
                        lambda.getImplMethodSignature()));
        MethodType type = MethodType.fromMethodDescriptorString(
                lambda.getInstantiatedMethodType(), functionClass.getClassLoader());
        type.parameterList().forEach(this::addReceiver);
    }

    private void add(Class<?> from, Reference reference) throws ClassNotFoundException {
        if (!Platform.hasNoInputs(reference)) {
            add(new Member(
                    Class.forName(reference.owner().replace('/', '.'), false, from.getClassLoader()), reference));
        }
    }

    private void add(Member member) {
        if (seen.add(member)) {
            pending.add(member);
        }
    }

    private void run() throws Unknown, IOException, ReflectiveOperationException {
        while (!pending.isEmpty()) {
            if (seen.size() + instances.size() > MAX_STEPS) {
                throw new Unknown("calls too much code");
            }
            follow(pending.remove());
            while (pending.isEmpty() && !unread.isEmpty()) {
                Field field = unread.pop();
                if (mutable.example() != null) {
                    checkInitializer(field.getDeclaringClass());
                }
                read(field, field.getDeclaringClass().getName(), null);
            }
            if (pending.isEmpty()) {
                instances.stream()
                        .map(instance -> instance.object.getClass())
                        .filter(this::mayReachPlatform)
                        .forEach(this::addInstanceOf);
            }
        }
        for (Member call : virtualCalls) {
            if (!Platform.contains(call.owner)
                    && Modifier.isAbstract(call.owner.getModifiers())
                    && receivers.stream()
                            .noneMatch(type ->
                                    call.owner.isAssignableFrom(type) && !Modifier.isAbstract(type.getModifiers()))) {
                throw new Unknown("calls an unknown implementation of " + call.owner.getName());
            }
        }
    }

    /** Searches a class's initializer on its own, to find out whether the initializer reads a mutable input. */
    private void checkInitializer(Class<?> type) throws Unknown, IOException, ReflectiveOperationException {
        FunctionInputs search = new FunctionInputs(functionClass, hashedClasses, new MutableInputs(), false);
        search.declaringClasses.addAll(declaringClasses);
        search.uninitializedEnum = type.isEnum() ? type : null;
        search.add(new Member(type, INITIALIZER));
        search.run();
    }

    /** The platform can call an object's methods only if a method of the platform accepts the object. */
    private boolean mayReachPlatform(Class<?> type) {
        List<Class<?>> supertypes = supertypesOf(type);
        return seen.stream()
                .filter(member -> Platform.contains(member.owner))
                .map(member -> member.reference.descriptor())
                .map(descriptor -> descriptor.substring(0, descriptor.indexOf(')') + 1))
                .anyMatch(parameters ->
                        supertypes.stream().map(Class::descriptorString).anyMatch(parameters::contains));
    }

    private void follow(Member member) throws Unknown, IOException, ReflectiveOperationException {
        Reference reference = member.reference;
        Use use = reference.use();
        if (use == Use.VIRTUAL || use == Use.INTERFACE) {
            addReceiver(member.owner);
            virtualCalls.add(member);
            receivers.forEach(type -> dispatch(member, type));
        }
        if (Platform.contains(member.owner)) {
            String defaults = Platform.defaultsOf(member.owner, reference);
            if (defaults == null) {
                throw new Unknown("uses " + member.owner.getName() + " " + reference.name());
            } else if (!defaults.isEmpty()) {
                inputs.add("default " + defaults);
            }
        } else if (use == Use.GET_FIELD || use == Use.GET_STATIC) {
            addField(member);
        } else {
            if (use == Use.CONSTRUCT) {
                addInstanceOf(member.owner);
            }
            addBodies(member.owner, reference.signature());
        }
    }

    /** Follows the method that a class declares or inherits, and also default methods with the same signature. */
    private void addBodies(Class<?> owner, String signature) throws Unknown, IOException, ClassNotFoundException {
        for (Class<?> type : supertypesOf(owner)) {
            List<Reference> body =
                    Platform.contains(type) ? null : codeOf(type).methods.get(signature);
            if (body != null) {
                for (Reference reference : body) {
                    add(type, reference);
                }
                if (!type.isInterface()) {
                    return;
                }
            }
        }
    }

    private void dispatch(Member call, Class<?> receiver) {
        if (call.owner.isAssignableFrom(receiver)) {
            add(new Member(
                    receiver, new Reference(Use.SPECIAL, "", call.reference.name(), call.reference.descriptor())));
        }
    }

    private void addReceiver(Class<?> type) {
        if (!Platform.contains(type) && receivers.add(type)) {
            virtualCalls.forEach(call -> dispatch(call, type));
            if (type.isSealed()) {
                List.of(type.getPermittedSubclasses()).forEach(this::addReceiver);
            }
        }
    }

    /** Adds a class together with the methods that the platform may call, such as {@code Comparator.compare}. */
    private void addInstanceOf(Class<?> type) {
        addReceiver(type);
        Set<String> callbacks = new TreeSet<>();
        for (Class<?> supertype : supertypesOf(type)) {
            for (Method method : Platform.contains(supertype) ? supertype.getMethods() : new Method[0]) {
                callbacks.add(method.getName()
                        + MethodType.methodType(method.getReturnType(), method.getParameterTypes())
                                .toMethodDescriptorString());
            }
        }
        callbacks.remove("close()V");
        callbacks.forEach(signature -> add(new Member(type, new Reference(Use.SPECIAL, "", signature, ""))));
    }

    private void addField(Member member) throws Unknown, IOException, ReflectiveOperationException {
        for (Class<?> type : supertypesOf(member.owner)) {
            for (Field field : type.getDeclaredFields()) {
                if (field.getName().equals(member.reference.name())) {
                    addField(field);
                    return;
                }
            }
        }
        throw new NoSuchFieldException(member.reference.name());
    }

    private void addField(Field field) throws Unknown, IOException, ReflectiveOperationException {
        if (field.getDeclaringClass() == uninitializedEnum) {
            return;
        }
        if (Modifier.isStatic(field.getModifiers())) {
            // The compiler's own fields, such as the table of a switch, follow from the code.
            // So does the empty message in the code that Protocol Buffers generates.
            boolean isEmptyMessage = field.getName().equals("DEFAULT_INSTANCE")
                    && supertypesOf(field.getType()).stream()
                            .anyMatch(type -> type.getName().equals("com.google.protobuf.MessageLite"));
            if (!field.isSynthetic() && !isEmptyMessage) {
                addStaticField(field);
            }
        } else if (readFields.add(field)) {
            for (Instance instance : List.copyOf(instances)) {
                read(field, instance.path, instance.object);
            }
            if (acceptsMutable && field.getDeclaringClass().isEnum()) {
                addConstants(field.getDeclaringClass());
            }
        }
    }

    /** The function can get any constant from its argument or from {@code values()}, and each may hold a setting. */
    private void addConstants(Class<?> type) throws Unknown, IOException, ReflectiveOperationException {
        if (instances.stream().noneMatch(instance -> type.isInstance(instance.object))) {
            checkInitializer(type); // Reading the constants initializes the enum.
        }
        for (Object constant : type.getEnumConstants()) {
            addValue(type.getName() + "." + ((Enum<?>) constant).name(), constant);
        }
    }

    /** Reading a field initializes its class, which must not happen early if the initializer reads other state. */
    private void addStaticField(Field field) throws Unknown, IllegalAccessException {
        Class<?> owner = field.getDeclaringClass();
        boolean isInitialized = declaringClasses.contains(owner.getName())
                || instances.stream().anyMatch(instance -> owner.isInstance(instance.object));
        if (isInitialized || owner.isEnum() || (!acceptsMutable && !Modifier.isFinal(field.getModifiers()))) {
            read(field, owner.getName(), null);
        } else {
            add(new Member(owner, INITIALIZER));
            unread.push(field);
        }
    }

    private void read(Field field, String path, @Nullable Object holder) throws Unknown, IllegalAccessException {
        if (holder != null && !field.getDeclaringClass().isInstance(holder)) {
            return;
        }
        String name = field.getDeclaringClass().getName() + "." + field.getName();
        if (!Modifier.isFinal(field.getModifiers())) {
            if (!acceptsMutable || !field.trySetAccessible()) {
                throw new Unknown("reads the field " + name + ", which is not final");
            }
            Object present = mutable.addField(field, holder);
            if (present == null) {
                inputs.add(path + " " + name + " = null");
            } else {
                addValue(path + " " + name, present);
            }
            return;
        }
        Class<?> owner = field.getDeclaringClass();
        // A final field is null while the constructor that declares the index has not set it.
        Object value = field.trySetAccessible() ? field.get(holder) : null;
        if (value == null && owner.isEnum() && holder != null && field.trySetAccessible()) {
            inputs.add(path + " " + name + " = null");
            return;
        }
        if (value == null) {
            throw new Unknown("reads the field " + name + ", which is null or inaccessible");
        }
        if (value.equals(Array.get(Array.newInstance(field.getType(), 1), 0))
                && isRunning(owner, holder == null ? "<clinit>" : "<init>")) {
            throw new Unknown("reads the field " + name + ", which its constructor may not have set yet");
        }
        addValue(path + " " + name, value);
    }

    private static boolean isRunning(Class<?> type, String method) {
        return StackWalker.getInstance()
                .walk(frames -> frames.anyMatch(frame -> frame.getClassName().equals(type.getName())
                        && frame.getMethodName().equals(method)));
    }

    private void addValue(String path, Object value) throws Unknown, IllegalAccessException {
        Class<?> type = value.getClass();
        String content = Platform.describe(value);
        if (content == null && acceptsMutable) {
            content = mutable.addCollection(value);
        }
        boolean hasPlatformState = supertypesOf(type).stream()
                .anyMatch(supertype -> Platform.contains(supertype)
                        && !supertype.isInterface()
                        && !List.of(Object.class, Record.class, Enum.class).contains(supertype));
        if (content == null && (type.isHidden() || hasPlatformState)) {
            throw new Unknown("uses " + (type.isHidden() ? "another lambda" : "an instance of " + type.getTypeName()));
        }
        inputs.add(path + " = " + (content != null ? content : type.getName()));
        if (Platform.contains(type)) {
            return;
        }
        String firstPath = paths.putIfAbsent(value, path);
        if (firstPath != null) {
            inputs.add(path + " is " + firstPath);
            return;
        }
        instances.add(new Instance(path, value));
        addReceiver(type);
        for (Field field : List.copyOf(readFields)) {
            read(field, path, value);
        }
    }

    /** Returns a class, then its superclasses, and then all their interfaces. */
    private static List<Class<?>> supertypesOf(Class<?> type) {
        List<Class<?>> all = new ArrayList<>();
        for (Class<?> next = type; next != null; next = next.getSuperclass()) {
            all.add(next);
        }
        for (int i = 0; i < all.size(); i++) {
            all.addAll(List.of(all.get(i).getInterfaces()));
        }
        return all;
    }

    private Code codeOf(Class<?> type) throws Unknown, IOException {
        String name = type.getName().replace('.', '/');
        Code code = CODE.get(functionClass).get(name);
        if (code == null) {
            try (InputStream in = type.getResourceAsStream("/" + name + ".class")) {
                if (in == null) {
                    throw new Unknown("calls the generated class " + type.getName());
                }
                byte[] file = in.readAllBytes();
                code = new Code(HexFormat.of().formatHex(Hashes.sha256().digest(file)), ClassCode.methodsOf(file));
            }
            CODE.get(functionClass).put(name, code);
        }
        if (!hashedClasses.contains(name)) {
            inputs.add("class " + code.hash);
        }
        return code;
    }
}
