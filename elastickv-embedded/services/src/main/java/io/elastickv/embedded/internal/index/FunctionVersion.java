package io.elastickv.embedded.internal.index;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.Codec;
import io.elastickv.api.MapIndex;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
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
import java.security.NoSuchAlgorithmException;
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
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Derives the version of an index's function from its code. Two equal functions may get different versions, which only
 * costs speed. {@link PeerFunctions} looks for the differences that the version misses.
 */
final class FunctionVersion extends ObjectOutputStream {

    private static final int MAX_CLASSES = 2_000;
    private static final Pattern CLASS_IN_SIGNATURE = Pattern.compile("L([\\p{javaJavaIdentifierPart}/]++)[;<]");

    /** The hashes of classes by name, for each class of function. The values do not refer to a class loader. */
    private static final ClassValue<Map<Set<String>, byte[]>> HASHES = new ClassValue<>() {
        @Override
        protected Map<Set<String>, byte[]> computeValue(Class<?> type) {
            return new ConcurrentHashMap<>();
        }
    };

    private final Set<String> roots = new TreeSet<>();

    private FunctionVersion(MessageDigest digest) throws IOException {
        super(new DigestOutputStream(OutputStream.nullOutputStream(), digest));
        enableReplaceObject(true);
    }

    static long of(MapIndex.Extractor<?, ?> function, boolean multiple, Codec<?> values, Codec<?> terms) {
        MessageDigest digest = newDigest();
        digest.update((byte) (multiple ? 1 : 0));
        String stated = function.version();
        if (stated != null) {
            digest.update(stated.getBytes(UTF_8));
        } else {
            try (FunctionVersion out = new FunctionVersion(digest)) {
                out.writeObject(function);
                out.writeCodec(List.of(values, terms));
                out.writeChars(values.typeName() + " " + terms.typeName());
                out.write(HASHES.get(function.getClass())
                        .computeIfAbsent(
                                out.roots,
                                roots -> hashOfClasses(function.getClass().getClassLoader(), roots)));
            } catch (IOException | IllegalAccessException | RuntimeException e) {
                throw ApiMapping.invalid("The version of an index's function cannot be derived (" + e
                        + "). State a version with MapIndex.Extractor.versioned.");
            }
        }
        return ByteBuffer.wrap(digest.digest()).getLong();
    }

    /** Describes a codec. The library's codecs are searched for the application's codecs, classes and lambdas. */
    private void writeCodec(@Nullable Object part) throws IOException, IllegalAccessException {
        if (part instanceof Object[] array) {
            writeCodec(Arrays.asList(array));
        } else if (part instanceof List<?> list) {
            for (Object element : list) {
                writeCodec(element);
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
                        writeCodec(field.get(part));
                    }
                }
            }
        }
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
            roots.add(lambda.getImplClass());
            addClassesOf(lambda.getInstantiatedMethodType(), roots);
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
    private static byte[] hashOfClasses(ClassLoader loader, Set<String> roots) {
        Set<String> organizations =
                roots.stream().map(FunctionVersion::organizationOf).collect(Collectors.toSet());
        MessageDigest digest = newDigest();
        Set<String> seen = new HashSet<>();
        Queue<String> names = new ArrayDeque<>(roots);
        while (!names.isEmpty() && seen.size() < MAX_CLASSES) {
            String name = names.remove();
            boolean isLibrary = name.startsWith("java/") || name.startsWith("io/elastickv/");
            if (!isLibrary && organizations.contains(organizationOf(name)) && seen.add(name)) {
                try (InputStream in = loader.getResourceAsStream(name + ".class")) {
                    if (in != null) {
                        byte[] file = in.readAllBytes();
                        digest.update(file);
                        names.addAll(referencesOf(file));
                    }
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
        }
        return digest.digest();
    }

    /** Returns "com/example" for "com/example/shop/Order", and "tickets" for "tickets/web/Login". */
    private static String organizationOf(String className) {
        int first = className.indexOf('/');
        boolean isDomain = first == 2 || className.matches("(com|org|net|dev)/.*");
        return className.substring(0, Math.max(0, Math.max(first, isDomain ? className.indexOf('/', first + 1) : 0)));
    }

    /** Returns the classes that a class file's constant pool names (JVM specification, section 4.4). */
    private static Set<String> referencesOf(byte[] file) throws IOException {
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(file));
        in.skipNBytes(8);
        String[] texts = new String[in.readUnsignedShort()];
        List<Integer> classes = new ArrayList<>();
        Set<String> names = new TreeSet<>();
        for (int i = 1; i < texts.length; i++) {
            switch (in.readUnsignedByte()) {
                case 1 -> {
                    texts[i] = in.readUTF();
                    addClassesOf(texts[i], names);
                }
                case 7 -> classes.add(in.readUnsignedShort());
                case 8, 16, 19, 20 -> in.skipNBytes(2);
                case 15 -> in.skipNBytes(3);
                case 3, 4, 9, 10, 11, 12, 17, 18 -> in.skipNBytes(4);
                case 5, 6 -> {
                    in.skipNBytes(8);
                    i++;
                }
                default -> throw new IOException("a class file has an unknown kind of constant");
            }
        }
        classes.forEach(index -> names.add(texts[index]));
        return names;
    }

    private static void addClassesOf(String signature, Set<String> names) {
        CLASS_IN_SIGNATURE.matcher(signature).results().forEach(found -> names.add(found.group(1)));
    }

    private static MessageDigest newDigest() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java platform must support SHA-256", e);
        }
    }
}
