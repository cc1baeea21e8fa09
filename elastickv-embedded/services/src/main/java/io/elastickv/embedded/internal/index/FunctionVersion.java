package io.elastickv.embedded.internal.index;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.Codec;
import io.elastickv.api.MapIndex;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.shared.Hashes;
import java.io.IOException;
import java.io.InputStream;
import java.io.ObjectOutputStream;
import java.io.OutputStream;
import java.io.Serializable;
import java.io.UncheckedIOException;
import java.lang.invoke.SerializedLambda;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.ByteBuffer;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.time.format.DateTimeFormatter;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Derives the version of an index's function from its code and its {@linkplain FunctionInputs inputs}. Two equal
 * functions may get different versions, which only costs speed. {@link PeerFunctions} looks for the differences that
 * the version misses.
 */
final class FunctionVersion extends ObjectOutputStream {

    private static final int MAX_CLASSES = 2_000;

    /**
     * The version of a function.
     *
     * @param number identifies the index on its node, and is the same for all values of the mutable inputs
     * @param doubt explains why an equal number on another node does not prove an equal function, or is null
     * @param proof covers all inputs with their values at the declaration, or is null if an input is unknown
     * @param hasInputs whether the terms may depend on more than the function's code and captured constants
     */
    record Version(
            long number, @Nullable String doubt, @Nullable Long proof, MutableInputs mutable, boolean hasInputs) {}

    private record Classes(
            byte[] hash, Set<String> names, @Nullable String unreadable) {}

    /** The hashes of classes by name, for each class of function. The values refer to no class of the application. */
    private static final ClassValue<Map<Set<String>, Classes>> HASHES = new ClassValue<>() {
        @Override
        protected Map<Set<String>, Classes> computeValue(Class<?> type) {
            return new ConcurrentHashMap<>();
        }
    };

    private final Set<String> roots = new TreeSet<>();
    private final List<SerializedLambda> lambdas = new ArrayList<>();

    private FunctionVersion(MessageDigest digest) throws IOException {
        super(new DigestOutputStream(OutputStream.nullOutputStream(), digest));
        enableReplaceObject(true);
    }

    static Version of(MapIndex.Extractor<?, ?> function, boolean multiple, Codec<?> values, Codec<?> terms) {
        MessageDigest digest = Hashes.sha256();
        digest.update((byte) (multiple ? 1 : 0));
        String stated = function.version();
        if (stated != null) {
            long number = numberOf(digest, stated);
            return new Version(number, null, number, new MutableInputs(), false);
        }
        try (FunctionVersion out = new FunctionVersion(digest)) {
            return out.derive(function, values, terms, digest);
        } catch (IOException | IllegalAccessException | RuntimeException e) {
            throw ApiMapping.invalid("The version of an index's function cannot be derived (" + e
                    + "). State a version with MapIndex.Extractor.versioned.");
        }
    }

    /** Completes and resets the digest. */
    private static long numberOf(MessageDigest digest, String lastPart) {
        return ByteBuffer.wrap(digest.digest(lastPart.getBytes(UTF_8))).getLong();
    }

    /** A function without further inputs keeps the version that it has in release 0.5.0. */
    private Version derive(MapIndex.Extractor<?, ?> function, Codec<?> values, Codec<?> terms, MessageDigest digest)
            throws IOException, IllegalAccessException {
        Class<?> type = function.getClass();
        List<Object> objects = new ArrayList<>(type.isHidden() ? List.of() : List.of(function));
        writeObject(function);
        writeCodec(values, objects);
        // A mapper cannot be inspected. Distrusting it for values would make most applications scan for each query.
        objects.removeIf(FunctionVersion::hasOwnMapper);
        writeCodec(terms, objects);
        writeChars(values.typeName() + " " + terms.typeName());
        Classes classes = HASHES.get(type).computeIfAbsent(roots, _ -> hashOfClasses(type.getClassLoader(), roots));
        write(classes.hash);
        flush();
        long ofCode = numberOf(digest, "");
        long unproven = numberOf(digest, ofCode + " unknown inputs"); // A node of 0.5.0 must not trust this index.
        try {
            if (classes.unreadable != null) {
                throw new FunctionInputs.Unknown(
                        "uses the class " + classes.unreadable + ", whose file is too new or malformed");
            }
            if (objects.stream().anyMatch(FunctionVersion::hasOwnMapper)) {
                throw new FunctionInputs.Unknown("has a codec for terms with the application's own ObjectMapper");
            }
            MutableInputs mutable = new MutableInputs();
            String inputs = FunctionInputs.of(type, lambdas, objects, classes.names, mutable).stream()
                    .map(input -> " " + input.length() + " " + input)
                    .collect(Collectors.joining());
            long proof = inputs.isEmpty() ? ofCode : numberOf(digest, ofCode + inputs);
            String doubt = mutable.example();
            return new Version(doubt == null ? proof : unproven, doubt, proof, mutable, !inputs.isEmpty());
        } catch (FunctionInputs.Unknown e) {
            return new Version(unproven, e.getMessage(), null, new MutableInputs(), true);
        }
    }

    /**
     * Describes a codec. The library's codecs are searched for the application's codecs, classes and lambdas.
     *
     * @param stateful receives the parts whose results may depend on settings
     */
    private void writeCodec(@Nullable Object part, List<Object> stateful) throws IOException, IllegalAccessException {
        if (part instanceof Object[] array) {
            writeCodec(Arrays.asList(array), stateful);
        } else if (part instanceof List<?> list) {
            for (Object element : list) {
                writeCodec(element, stateful);
            }
        } else if (part != null) {
            Class<?> type = part instanceof Class<?> named ? named : part.getClass();
            writeChars(addRoot(type));
            if ((part instanceof Codec<?> || part instanceof Record)
                    && type.getPackage().equals(Codec.class.getPackage())) {
                for (Field field : type.getDeclaredFields()) {
                    if (!Modifier.isStatic(field.getModifiers())
                            && !ClassLoader.class.isAssignableFrom(field.getType())
                            && field.trySetAccessible()) {
                        writeCodec(field.get(part), stateful);
                    }
                }
            } else if (mayHaveSettings(part)) {
                stateful.add(part);
            }
        }
    }

    private static boolean mayHaveSettings(Object part) {
        Class<?> type = part.getClass();
        if (Platform.contains(type) || type.getPackageName().equals("io.elastickv.codecs")) {
            return hasOwnMapper(part);
        }
        // The method of a lambda that is not serializable is unknown, so only its captured values can be detected.
        return type.isHidden()
                ? type.getDeclaredFields().length > 0
                : part instanceof Codec<?> || part instanceof Function<?, ?>;
    }

    private static boolean hasOwnMapper(Object codec) {
        return codec.getClass().getName().equals("io.elastickv.codecs.JsonCodec");
    }

    /** Includes a class in the hash, or the class that contains a lambda, and returns the name of that class. */
    private String addRoot(Class<?> type) {
        String name = (type.isHidden() ? type.getNestHost() : type).getName().replace('.', '/');
        if (!type.isArray()) {
            roots.add(name);
        }
        return name;
    }

    /** Keeps constants, and replaces each other object with the name of its class. */
    @Override
    protected Object replaceObject(Object object) {
        if (object instanceof SerializedLambda lambda) {
            lambdas.add(lambda);
            roots.add(lambda.getImplClass());
            ClassCode.addClassesOf(lambda.getInstantiatedMethodType(), roots);
            Object[] parts = new Object[lambda.getCapturedArgCount() + 1];
            Arrays.setAll(
                    parts,
                    i -> i > 0
                            ? lambda.getCapturedArg(i - 1)
                            : lambda.getImplClass() + "." + lambda.getImplMethodName()
                                    + lambda.getImplMethodSignature());
            return parts;
        }
        Class<?> type = object.getClass();
        // The name of a plain lambda differs between processes, which is safer than confusing two lambdas.
        String name = object instanceof DateTimeFormatter ? object.toString() : type.getName();
        addRoot(type);
        boolean isConstant = type.isArray()
                || type.isRecord()
                || object instanceof Enum<?>
                || object instanceof MapIndex.Extractor<?, ?>
                || (name.startsWith("java.") && !name.startsWith("java.util.concurrent."));
        return isConstant && object instanceof Serializable ? object : name;
    }

    /** Hashes the given classes, and the classes of the same organizations that they refer to, nearest first. */
    private static Classes hashOfClasses(ClassLoader loader, Set<String> roots) {
        Set<String> organizations =
                roots.stream().map(FunctionVersion::organizationOf).collect(Collectors.toSet());
        MessageDigest digest = Hashes.sha256();
        Set<String> seen = new HashSet<>();
        String unreadable = null;
        Queue<String> names = new ArrayDeque<>(roots);
        while (!names.isEmpty() && seen.size() < MAX_CLASSES) {
            String name = names.remove();
            boolean isLibrary = name.startsWith("java/") || name.startsWith("io/elastickv/");
            if (!isLibrary && organizations.contains(organizationOf(name)) && seen.add(name)) {
                try (InputStream in = loader.getResourceAsStream(name + ".class")) {
                    if (in != null) {
                        byte[] file = in.readAllBytes();
                        digest.update(file);
                        try {
                            names.addAll(ClassCode.classesOf(file));
                        } catch (IOException | RuntimeException e) {
                            unreadable = name.replace('/', '.');
                        }
                    }
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
        }
        return new Classes(digest.digest(), seen, unreadable);
    }

    /** Returns "com/example" for "com/example/shop/Order", and "tickets" for "tickets/web/Login". */
    private static String organizationOf(String className) {
        int first = className.indexOf('/');
        boolean isDomain = first == 2 || className.matches("(com|org|net|dev)/.*");
        return className.substring(0, Math.max(0, Math.max(first, isDomain ? className.indexOf('/', first + 1) : 0)));
    }
}
