package io.elastickv.embedded.internal.replicas.directory;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.shared.Hashes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;

/**
 * Reads and writes the small text files in a node's data directory. A file starts with the line {@code kind version}
 * and continues with {@code field=value} lines. The last line is {@code crc32c=} followed by eight hexadecimal digits,
 * the checksum of all preceding text. Files are replaced atomically and durably.
 */
public final class CheckedText {

    private static final String CHECKSUM = "crc32c=";

    private CheckedText() {}

    /** Returns {@code body} with its checksum line appended. The body must end with a line break. */
    public static String seal(String body) {
        return body + CHECKSUM + crc(body) + "\n";
    }

    /**
     * Reads a file of the given kind and format version.
     *
     * @return the lines between the header line and the checksum line
     * @throws IllegalStateException if the file has another version or is damaged. For a damaged file, the message ends
     *     with {@code remedy}
     */
    public static List<String> read(Path file, String kind, int version, String remedy) throws IOException {
        return read(file, kind, version, version, remedy);
    }

    /**
     * Like {@link #read(Path, String, int, String)}, but accepts all versions from {@code oldest} to {@code version}.
     */
    public static List<String> read(Path file, String kind, int oldest, int version, String remedy) throws IOException {
        return read(NodeFiles.system(), file, kind, oldest, version, remedy);
    }

    /** Like {@link #read(Path, String, int, int, String)}, but reads through the given {@link NodeFiles}. */
    public static List<String> read(NodeFiles files, Path file, String kind, int oldest, int version, String remedy)
            throws IOException {
        // Unlike UTF-8, ISO-8859-1 accepts any bytes, so corruption is reported below as damage rather than as a read
        // error.
        String text = new String(readAll(files, file), ISO_8859_1);
        String header = kind + " " + version;
        String first = text.lines().findFirst().orElse("");
        int end = text.lastIndexOf(CHECKSUM);
        boolean intact = end > 0 && text.substring(end).equals(CHECKSUM + crc(text.substring(0, end)) + "\n");
        for (int known = oldest; known <= version; known++) {
            if (intact && first.equals(kind + " " + known)) {
                return text.substring(0, end).lines().skip(1).toList();
            }
        }
        if (intact && first.startsWith(kind + " ")) {
            // The checksum is correct, so the version in the header can be trusted.
            throw new IllegalStateException(
                    "file " + file + ": has format '" + first + "', but this version of the library reads '" + header
                            + "'; use the version of the library that wrote it, or a newer one");
        }
        throw new IllegalStateException("file " + file + ": the header or the checksum is wrong. The file starts with '"
                + (first.length() > 40 ? first.substring(0, 40) + "..." : first) + "', and a valid file starts with '"
                + header
                + "' and ends with a matching checksum. The file was written by another version of the library, or is"
                + " damaged: "
                + remedy);
    }

    /** Returns the values of the {@code field=value} lines by field. */
    public static Map<String, String> fields(List<String> lines) {
        Map<String, String> fields = new HashMap<>();
        for (String line : lines) {
            int equals = line.indexOf('=');
            if (equals > 0) {
                fields.put(line.substring(0, equals), line.substring(equals + 1));
            }
        }
        return fields;
    }

    /** Returns whether the file's header names the given kind. The rest of the file is not checked. */
    static boolean hasKind(Path file, String kind) throws IOException {
        return startsWith(NodeFiles.system(), file, kind + " ");
    }

    static boolean startsWith(NodeFiles files, Path file, String prefix) throws IOException {
        return new String(readAll(files, file), ISO_8859_1).startsWith(prefix);
    }

    private static byte[] readAll(NodeFiles files, Path file) throws IOException {
        try (NodeFiles.NodeFile in = files.openForReading(file)) {
            ByteBuffer bytes = ByteBuffer.allocate(Math.toIntExact(in.size()));
            while (bytes.hasRemaining() && in.read(bytes, bytes.position()) >= 0) {
                // Keep reading until the buffer is full or the file ends.
            }
            return Arrays.copyOf(bytes.array(), bytes.position());
        }
    }

    private static String crc(String text) {
        return HexFormat.of().toHexDigits(Hashes.crc32c(text.getBytes(ISO_8859_1)));
    }

    /**
     * Returns whether an interrupted replacement has left a temporary file that is longer than {@code bytes}. Writing
     * the new text over such a file would leave old bytes at its end.
     */
    private static boolean isLonger(NodeFiles files, Path temporary, int bytes) throws IOException {
        if (!files.exists(temporary)) {
            return false;
        }
        try (NodeFiles.NodeFile left = files.openForWriting(temporary)) {
            return left.size() > bytes;
        }
    }

    /**
     * Replaces the contents of the file {@code name} with {@code text}. After a crash, the file has either the old or
     * the new text.
     */
    public static void replace(Path directory, String name, String text) throws IOException {
        replace(NodeFiles.system(), directory, name, text);
    }

    /** Like {@link #replace(Path, String, String)}, but writes through the given {@link NodeFiles}. */
    public static void replace(NodeFiles files, Path directory, String name, String text) throws IOException {
        Path temporary = directory.resolve(name + ".tmp");
        ByteBuffer bytes = ByteBuffer.wrap(text.getBytes(UTF_8));
        if (isLonger(files, temporary, bytes.remaining())) {
            files.delete(temporary);
        }
        try (NodeFiles.NodeFile out = files.openForWriting(temporary)) {
            while (bytes.hasRemaining()) {
                out.write(bytes, bytes.position());
            }
            out.force(true);
        }
        files.move(temporary, directory.resolve(name));
        files.forceDirectory(directory);
    }
}
