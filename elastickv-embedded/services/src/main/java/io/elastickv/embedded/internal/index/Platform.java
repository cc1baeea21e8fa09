package io.elastickv.embedded.internal.index;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.embedded.internal.index.ClassCode.Reference;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.MathContext;
import java.nio.charset.Charset;
import java.time.Clock;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Currency;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Describes the classes whose code {@link FunctionInputs} does not read: those of the JDK and of our own API. */
final class Platform {

    private static final Set<Class<?>> LITERALS = Set.of(
            String.class,
            Boolean.class,
            Character.class,
            Byte.class,
            Short.class,
            Integer.class,
            Long.class,
            Float.class,
            Double.class,
            BigInteger.class,
            BigDecimal.class,
            UUID.class,
            Locale.class);

    // The following patterns match the start of texts such as "java/lang/String.trim()Ljava/lang/String;".
    private static final Pattern COMPUTES = Pattern.compile("io/elastickv/api/(Bytes|Codec|OrderedCodecs|MapIndex)"
            + "|java/(lang|util)/(\\w|\\$)+\\.|java/(math|text|time|nio/charset|lang/runtime)/"
            + "|java/util/(function|regex|stream|zip)/|java/lang/invoke/(LambdaMetafactory|StringConcatFactory)"
            + "|java/nio/\\w+\\.|java/net/(URI|URL..coder|IDN)|java/security/MessageDigest"
            + "|java/util/concurrent/TimeUnit\\.|java/net/URL\\.get(Host|Path|Port|Protocol|Query)"
            + "|java/sql/\\w+\\.(getTime\\(\\)|toInstant)"
            + "|java/io/(ByteArray|Data|String|\\w*Exception)");
    private static final Pattern READS_SETTINGS = Pattern.compile("java/lang/(System\\.(?!arraycopy)|\\w*Thread"
            + "|Runtime\\.|Process|ClassLoader|Module|Package|ScopedValue|Class\\.(forName|getResource|newInstance)"
            + "|Boolean\\.getBoolean|Integer\\.getInteger|Long\\.getLong)|java/util/(ServiceLoader|ResourceBundle)");
    private static final Pattern READS_LOCALE = Pattern.compile("java/lang/String\\.(to\\w+Case\\(\\)|formatted"
            + "|format\\(Ljava/lang/String)|java/text/(?!Normalizer)|java/time/format/DateTimeFormatter\\w*\\.(of|to)"
            + "|java/util/(Locale\\.getDefault|\\w*Calendar|Formatter|Scanner)");
    private static final Pattern READS_ZONE = Pattern.compile("java/time/\\w+\\.(systemDefault|now)"
            + "|java/text/\\w*DateFormat"
            + "|java/util/(TimeZone\\.getDefault|\\w*Calendar|Date\\.(?!getTime\\(|toInstant))");
    private static final Pattern READS_CHARSET = Pattern.compile(
            "java/nio/charset/Charset\\.defaultCharset" + "|java/lang/String\\.(getBytes\\(\\)|<init>\\(\\[BI*\\))");

    /** Loggers, Kotlin's null checks, and the accessors of libraries whose objects are values. */
    private static final Pattern NO_INPUTS = Pattern.compile("org/slf4j/|kotlin/jvm/internal/Intrinsics\\.(check|throw)"
            + "|com/google/protobuf/ByteString\\.|(com/fasterxml|tools)/jackson/databind/JsonNode\\.");

    private Platform() {}

    /** Returns whether a member is known to make the terms depend on nothing but the function's argument. */
    static boolean hasNoInputs(Reference reference) {
        return NO_INPUTS.matcher(reference.owner() + "." + reference.name()).lookingAt()
                || reference.descriptor().startsWith("Lorg/slf4j/");
    }

    static boolean contains(Class<?> type) {
        ClassLoader loader = type.getClassLoader();
        return loader == null
                || type.isArray()
                || loader.equals(ClassLoader.getPlatformClassLoader())
                || type.getPackageName().equals(Codec.class.getPackageName());
    }

    /** Returns the defaults of the JVM that a member depends on, or null if the member may read other settings. */
    static @Nullable String defaultsOf(Class<?> owner, Reference reference) {
        String member =
                (owner.isArray() ? Object.class : owner).getName().replace('.', '/') + "." + reference.signature();
        if (!COMPUTES.matcher(member).lookingAt()
                || READS_SETTINGS.matcher(member).lookingAt()) {
            return null;
        }
        return (READS_LOCALE.matcher(member).lookingAt()
                        ? Locale.getDefault() + " " + Locale.getDefault(Locale.Category.FORMAT) + ";"
                        : "")
                + (READS_ZONE.matcher(member).lookingAt() ? ZoneId.systemDefault() + ";" : "")
                + (READS_CHARSET.matcher(member).lookingAt() ? Charset.defaultCharset() + ";" : "");
    }

    static boolean isLiteral(Object value) {
        return LITERALS.contains(value.getClass());
    }

    /** Returns a text that identifies an immutable value in every process, or null if the value may change. */
    static @Nullable String describe(Object value) {
        String text = contentOf(value);
        return text == null ? null : value.getClass().getName() + " " + text.length() + " " + text;
    }

    private static @Nullable String contentOf(Object value) {
        String type = value.getClass().getName();
        boolean isImmutable = type.startsWith("java.util.ImmutableCollections$");
        if (value instanceof Enum<?> constant) {
            return constant.name();
        } else if (value instanceof Bytes bytes) {
            return HexFormat.of().formatHex(bytes.toByteArray());
        } else if (value instanceof Pattern pattern) {
            return pattern.flags() + " " + pattern.pattern();
        } else if (value instanceof DateTimeFormatter format) {
            return Arrays.asList(format, format.getLocale(), format.getZone(), format.getResolverStyle())
                    .toString();
        } else if (value instanceof Optional<?> optional) {
            return describeAll(optional.stream().toList(), false);
        } else if (isImmutable && value instanceof Collection<?> elements) {
            return describeAll(elements, value instanceof Set<?>);
        } else if (isImmutable && value instanceof Map<?, ?> map) {
            return describeAll(
                    map.entrySet().stream()
                            .map(entry -> List.of(entry.getKey(), entry.getValue()))
                            .toList(),
                    true);
        }
        boolean isTime = value.getClass().getPackageName().equals("java.time") && !(value instanceof Clock);
        boolean isValue = isLiteral(value) || value instanceof MathContext || value instanceof Currency;
        return isValue || isTime || value instanceof Charset || value instanceof Class<?> ? value.toString() : null;
    }

    /** The order of an immutable set differs between processes, so its elements must be sorted. */
    static @Nullable String describeAll(Collection<?> elements, boolean sorted) {
        List<String> texts = new ArrayList<>();
        for (Object element : elements) {
            String text = element == null ? "null" : describe(element);
            if (text == null) {
                return null;
            }
            texts.add(text);
        }
        return (sorted ? texts.stream().sorted().toList() : texts).toString();
    }
}
