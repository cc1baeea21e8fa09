package io.elastickv.embedded.internal.node.directory;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.embedded.internal.files.NodeFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * Small text files of a node's directory: a first line {@code kind version}, lines {@code field=value}, and a last line
 * {@code crc32c=} with eight hexadecimal digits over all before it. They are replaced atomically and durably.
 */
public final class CheckedText {

    private static final String CHECKSUM = "crc32c=";

    private CheckedText() {}

    /** {@code body}, whose last line is ended, with its checksum. */
    static String seal(String body) {
        return body + CHECKSUM + crc(body) + "\n";
    }

    /**
     * Reads a file of this {@code kind} and {@code version}.
     *
     * @return the lines between the first and the last
     * @throws IllegalStateException if it is damaged or of another version; the message ends with {@code remedy}
     */
    public static List<String> read(Path file, String kind, int version, String remedy) throws IOException {
        return read(file, kind, version, version, remedy);
    }

    /** As {@link #read(Path, String, int, String)}; versions from {@code oldest} on are read too. */
    public static List<String> read(Path file, String kind, int oldest, int version, String remedy) throws IOException {
        return read(NodeFiles.system(), file, kind, oldest, version, remedy);
    }

    /** As {@link #read(Path, String, int, int, String)}, of other files than the system's. */
    public static List<String> read(NodeFiles files, Path file, String kind, int oldest, int version, String remedy)
            throws IOException {
        // Not as UTF-8: damage is to be reported as such below, not as a file that cannot be read.
        String text = new String(readAll(files, file), ISO_8859_1);
        String header = kind + " " + version;
        String first = text.lines().findFirst().orElse("");
        int end = text.lastIndexOf(CHECKSUM);
        boolean sound = end > 0 && text.substring(end).equals(CHECKSUM + crc(text.substring(0, end)) + "\n");
        for (int known = oldest; known <= version; known++) {
            if (sound && first.equals(kind + " " + known)) {
                return text.substring(0, end).lines().skip(1).toList();
            }
        }
        if (sound && first.startsWith(kind + " ")) {
            // Of which version a file with a good checksum is can be believed.
            throw new IllegalStateException(
                    "file " + file + ": is of format '" + first + "', this version of the library" + " reads '" + header
                            + "'; use the version of the library that wrote it, or a newer one");
        }
        throw new IllegalStateException("file " + file + ": starts with '"
                + (first.length() > 40 ? first.substring(0, 40) + "..." : first) + "', expected '" + header
                + "' and a checksum that matches; it was written by another version of the library, or is damaged: "
                + remedy);
    }

    private static byte[] readAll(NodeFiles files, Path file) throws IOException {
        try (NodeFiles.NodeFile in = files.openForReading(file)) {
            ByteBuffer bytes = ByteBuffer.allocate(Math.toIntExact(in.size()));
            while (bytes.hasRemaining() && in.read(bytes, bytes.position()) >= 0) {
                // the rest
            }
            return Arrays.copyOf(bytes.array(), bytes.position());
        }
    }

    private static String crc(String text) {
        CRC32C crc = new CRC32C();
        crc.update(text.getBytes(ISO_8859_1));
        return HexFormat.of().toHexDigits((int) crc.getValue());
    }

    /** Whether an interrupted replacement has left a file that cannot be written over. */
    private static boolean isLonger(NodeFiles files, Path temporary, int bytes) throws IOException {
        if (!files.exists(temporary)) {
            return false;
        }
        try (NodeFiles.NodeFile left = files.openForWriting(temporary)) {
            return left.size() > bytes;
        }
    }

    /**
     * Puts {@code text} in the place of what file {@code name} held: after a crash it is the old text or the new one.
     */
    public static void replace(Path directory, String name, String text) throws IOException {
        replace(NodeFiles.system(), directory, name, text);
    }

    /** As {@link #replace(Path, String, String)}, among other files than the system's. */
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
