package io.elastickv.codecs;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Executable;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A major version of Jackson, with methods that find the annotations that this version would ignore. This class loads
 * no Jackson class, so either version may be missing from the class path.
 *
 * <p>Jackson 2 and Jackson 3 share the annotations in {@code com.fasterxml.jackson.annotation}. Other annotations, such
 * as {@code JsonSerialize}, exist once for each version. Each version ignores the annotations of the other version.
 */
enum JacksonVersion {
    TWO(
            "Jackson 2",
            "com.fasterxml.jackson.",
            "databind.ObjectMapper",
            "datatype.jdk8.Jdk8Module",
            "datatype.jsr310.JavaTimeModule"),
    THREE("Jackson 3", "tools.jackson.", "databind.ObjectMapper");

    /** The annotation that can mask a value. */
    static final String SERIALIZE = "JsonSerialize";

    static final String DEPENDENCIES = "Jackson 3 requires tools.jackson.core:jackson-databind. Jackson 2 requires"
            + " com.fasterxml.jackson.core:jackson-databind, jackson-datatype-jdk8 and jackson-datatype-jsr310.";

    private final String label;
    private final String root;
    private final boolean available;

    @SuppressWarnings("ImmutableEnumChecker") // The cache does not change any result.
    private final ClassValue<Set<String>> ignored = new ClassValue<>() {
        @Override
        protected Set<String> computeValue(Class<?> type) {
            return findIgnored(type);
        }
    };

    JacksonVersion(String label, String root, String... requiredClasses) {
        this.label = label;
        this.root = root;
        this.available = Stream.of(requiredClasses).allMatch(name -> exists(root + name));
    }

    boolean isAvailable() {
        return available;
    }

    JacksonVersion other() {
        return this == TWO ? THREE : TWO;
    }

    /**
     * Returns the simple names of the annotations that this Jackson version would ignore because they belong to the
     * other version. The search covers the class, its members and its supertypes. If a class or member has the same
     * annotation for both versions, that annotation is not reported.
     */
    Set<String> ignoredIn(Class<?> type) {
        return ignored.get(type);
    }

    /**
     * Throws {@link WrongJacksonException} if the class was written for the other Jackson version, so that this version
     * would not serialize the class as intended.
     */
    void requireSupport(Class<?> type) {
        if (belongsToOther(type) || !ignoredIn(type).isEmpty()) {
            throw new WrongJacksonException(this, type);
        }
    }

    /**
     * Like {@link #requireSupport}, but less strict. An annotation of the other Jackson version causes an exception
     * only if the annotation could mask (hide) a sensitive value.
     */
    void requireSupportForMasks(Class<?> type) {
        if (belongsToOther(type) || ignoredIn(type).contains(SERIALIZE)) {
            throw new WrongJacksonException(this, type);
        }
    }

    private boolean belongsToOther(Class<?> type) {
        return type.getName().startsWith(other().root + "databind.");
    }

    @Override
    public String toString() {
        return label;
    }

    private Set<String> findIgnored(Class<?> type) {
        Set<String> names = new TreeSet<>();
        if (JsonClasses.isJdk(type) || type.isArray() || type.getName().startsWith(root + "databind.")) {
            return names;
        }
        for (AnnotatedElement element : elementsOf(type)) {
            Set<String> found = other().annotationsOn(element, new HashSet<>());
            found.removeAll(annotationsOn(element, new HashSet<>()));
            names.addAll(found);
        }
        if (!available || !other().available) {
            // Reflection does not report an annotation whose class is missing from the class path. The class file still
            // contains the annotation's name, so search the class file.
            String file = classFile(type);
            Set<String> own = annotationsIn(file);
            if (other().available) {
                names.removeAll(own);
            } else {
                other().annotationsIn(file).stream()
                        .filter(name -> !own.contains(name))
                        .forEach(names::add);
            }
        }
        Stream.concat(Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()))
                .forEach(parent -> names.addAll(ignoredIn(parent)));
        return names;
    }

    private Set<String> annotationsOn(AnnotatedElement element, Set<Class<?>> visited) {
        Set<String> names = new HashSet<>();
        for (Annotation annotation : element.getDeclaredAnnotations()) {
            Class<?> kind = annotation.annotationType();
            if (kind.getPackageName().equals(root + "databind.annotation")) {
                names.add(kind.getSimpleName());
            } else if (!JsonClasses.isJdk(kind) && visited.add(kind)) {
                // The application's own annotation can bundle Jackson annotations.
                names.addAll(annotationsOn(kind, visited));
                if (!available) {
                    names.addAll(annotationsIn(classFile(kind)));
                }
            }
        }
        return names;
    }

    private Set<String> annotationsIn(String classFile) {
        Set<String> names = new HashSet<>();
        Pattern.compile("L" + root.replace('.', '/') + "databind/annotation/(\\w+);")
                .matcher(classFile)
                .results()
                .forEach(match -> names.add(match.group(1)));
        return names;
    }

    private static List<AnnotatedElement> elementsOf(Class<?> type) {
        List<AnnotatedElement> elements = new ArrayList<>(List.of(type));
        elements.addAll(List.of(type.getDeclaredFields()));
        for (Executable[] group : List.<Executable[]>of(type.getDeclaredMethods(), type.getDeclaredConstructors())) {
            for (Executable executable : group) {
                elements.add(executable);
                elements.addAll(List.of(executable.getParameters()));
            }
        }
        return elements;
    }

    /** Returns the bytes of a class as text, or an empty string for a generated class that has no file. */
    private static String classFile(Class<?> type) {
        try (InputStream in = type.getResourceAsStream("/" + type.getName().replace('.', '/') + ".class")) {
            return in == null ? "" : new String(in.readAllBytes(), ISO_8859_1);
        } catch (IOException e) {
            throw new UncheckedIOException("Cannot read the class file of " + type.getName(), e);
        }
    }

    private static boolean exists(String className) {
        try {
            Class.forName(className, false, JacksonVersion.class.getClassLoader());
            return true;
        } catch (ClassNotFoundException | LinkageError e) {
            return false;
        }
    }
}
