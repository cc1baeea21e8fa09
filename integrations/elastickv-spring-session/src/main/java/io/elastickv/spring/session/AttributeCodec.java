package io.elastickv.spring.session;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.CodecException;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.shared.Causes;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.InvalidClassException;
import java.io.ObjectStreamConstants;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes the attributes of one repository's sessions, and reports attributes that cannot be decoded. A
 * report never includes the exception itself, because the exception's message may quote the attribute's value. This
 * class is thread-safe.
 */
final class AttributeCodec {
    private static final Log LOG = LogFactory.getLog(ElastickvSessionRepository.class);
    private static final int MAX_REPORTS = 1_000;
    private static final String CLASS_NAME = "([\\w$]+(?:[./][\\w$]+)*)";

    /** Matches the class name in the message of an exception from the JVM. */
    private static final Pattern IN_JVM_MESSAGE = Pattern.compile("^(?:Could not initialize class )?" + CLASS_NAME);

    /** Matches the class name in the message of an exception from Jackson. */
    private static final Pattern IN_JACKSON_MESSAGE =
            Pattern.compile("(?:resolve type id '|construct instance of `|value of type `|\\(class )" + CLASS_NAME);

    /** The failures that say nothing about the attribute, as when a codec cannot reach the service that has its key. */
    private static final List<Class<? extends Exception>> OUTAGES = List.of(
            UnavailableException.class,
            OverloadedException.class,
            SocketException.class,
            UnknownHostException.class,
            InterruptedIOException.class,
            InterruptedException.class,
            TimeoutException.class);

    private final Codec<Object> codec;
    private final Set<String> reported = new HashSet<>();
    private volatile boolean failOnUnreadable;

    AttributeCodec(Codec<Object> codec) {
        this.codec = codec;
    }

    void failOnUnreadable(boolean fail) {
        failOnUnreadable = fail;
    }

    boolean failsOnUnreadable() {
        return failOnUnreadable;
    }

    Bytes encode(Object value) {
        return codec.encode(value);
    }

    /**
     * Returns the value of an attribute, or null if the value cannot be decoded.
     *
     * @throws CodecException if the value cannot be decoded because of an outage, or the repository is set to fail
     */
    @Nullable
    Object decode(String name, Bytes bytes) {
        try {
            return codec.decode(bytes);
        } catch (Exception | LinkageError | AssertionError | StackOverflowError e) {
            List<Throwable> causes = Causes.of(e);
            for (Throwable cause : causes) {
                // Spring's deserializer wraps every error. A lack of memory says nothing about the attribute.
                if (cause instanceof OutOfMemoryError error) {
                    throw error;
                }
            }
            report(name, className(causes).or(() -> serializedClass(bytes)), causes);
            return null;
        }
    }

    private void report(String name, Optional<String> type, List<Throwable> causes) {
        String problem = "session attribute " + name
                + type.map(found -> " (class " + found + ")").orElse("") + " cannot be read as " + codec.typeName()
                + ": " + causes.stream().map(AttributeCodec::describe).collect(Collectors.joining(", caused by "));
        if (failOnUnreadable || causes.stream().anyMatch(AttributeCodec::isOutage)) {
            throw new CodecException("the " + problem);
        }
        if (isFirstReport(type.orElse(name) + " " + describe(causes.get(causes.size() - 1)))) {
            LOG.warn("The " + problem + ". This instance drops the attribute from every session in which the attribute"
                    + " cannot be read, and logs this message only once. To keep such attributes across deployments,"
                    + " keep their classes compatible, for example with a fixed serialVersionUID.");
        }
    }

    private static boolean isOutage(Throwable cause) {
        return OUTAGES.stream().anyMatch(outage -> outage.isInstance(cause));
    }

    private synchronized boolean isFirstReport(String subject) {
        return reported.size() < MAX_REPORTS && reported.add(subject);
    }

    private static String describe(Throwable cause) {
        return describesOnlyClasses(cause) ? cause.toString() : cause.getClass().getName();
    }

    private static boolean describesOnlyClasses(Throwable cause) {
        return cause instanceof InvalidClassException
                || cause instanceof ClassNotFoundException
                || cause instanceof NoClassDefFoundError;
    }

    /** Returns the class that the innermost exception with such information names. */
    private static Optional<String> className(List<Throwable> causes) {
        String found = null;
        for (Throwable cause : causes) {
            if (cause instanceof InvalidClassException invalid) {
                found = invalid.classname != null ? invalid.classname : found;
            } else if (cause.getMessage() != null) {
                Pattern pattern = describesOnlyClasses(cause) ? IN_JVM_MESSAGE : IN_JACKSON_MESSAGE;
                Matcher matcher = pattern.matcher(cause.getMessage());
                found = matcher.find() ? matcher.group(1).replace('/', '.') : found;
            }
        }
        return Optional.ofNullable(found);
    }

    /** Returns the class of the outermost object, if the bytes come from Java serialization. */
    private static Optional<String> serializedClass(Bytes bytes) {
        try (var in = new DataInputStream(new ByteArrayInputStream(bytes.toByteArray()))) {
            boolean serialized = in.readShort() == ObjectStreamConstants.STREAM_MAGIC;
            in.skipBytes(3); // Skips the stream's version and the kind of the object.
            return serialized && in.readByte() == ObjectStreamConstants.TC_CLASSDESC
                    ? Optional.of(in.readUTF())
                    : Optional.empty();
        } catch (IOException e) {
            return Optional.empty();
        }
    }
}
