package io.elastickv.embedded.internal.meeting;

import io.elastickv.embedded.internal.shared.MeetingPlaceInput;
import io.elastickv.embedded.internal.shared.MeetingStore;
import io.elastickv.embedded.internal.shared.Placeholders;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * A meeting place in two tables. A record is a row with a random version. A stream is a series of numbered chunks, and
 * each chunk states the length of the whole stream, so that a reader notices a missing chunk.
 */
public final class JdbcMeetingPlace implements MeetingStore {

    /** Part of the format. Even if escaping doubles a chunk, it stays below 4 MiB, the packet limit of MySQL 5.7. */
    private static final int CHUNK_BYTES = 500_000;
    /** Keeps each deletion far below the query timeout. */
    private static final int CHUNKS_PER_DELETION = 64;

    private static final int MAX_KEY_LENGTH = 255;
    private static final String WHERE = " WHERE cluster_name = ? AND name = ?";

    private final SqlStatements statements;
    private final String clusterName;
    private final String cluster;

    public JdbcMeetingPlace(DataSource dataSource, String clusterName) {
        this.statements = new SqlStatements(Objects.requireNonNull(dataSource, "dataSource"));
        this.clusterName = Objects.requireNonNull(clusterName, "clusterName");
        this.cluster = key(clusterName);
        if (clusterName.isBlank() || cluster.length() > MAX_KEY_LENGTH) {
            throw new IllegalArgumentException("meetingPlace: the cluster name is blank or too long. Use 1 to "
                    + MAX_KEY_LENGTH + " lower-case letters, digits, dots, hyphens and underscores. Each byte of"
                    + " another character counts three times.");
        }
        if (Placeholders.occursIn(clusterName)) {
            throw new IllegalArgumentException("meetingPlace: the cluster name contains an unresolved placeholder."
                    + " Define the variable, or write the name without it.");
        }
    }

    /** Encodes a name so that a collation that ignores case, accents or trailing spaces cannot confuse two names. */
    private static String key(String clusterName) {
        StringBuilder key = new StringBuilder();
        for (byte b : clusterName.getBytes(StandardCharsets.UTF_8)) {
            if ((b >= 'a' && b <= 'z') || (b >= '0' && b <= '9') || b == '.' || b == '-' || b == '_') {
                key.append((char) b);
            } else {
                key.append('%').append(HexFormat.of().toHexDigits(b));
            }
        }
        return key.toString();
    }

    /** Connects to the database, and returns an error message if the database product is not supported. */
    public Optional<String> whyUnsupported() throws SQLException {
        return statements.whyUnsupported();
    }

    @Override
    public Optional<Entry> read(String name) throws IOException {
        return statements.run(
                "SELECT content, version FROM elastickv_records" + WHERE,
                List.of(cluster, MeetingPlaceInput.checkName(name)),
                statement -> {
                    try (ResultSet row = statement.executeQuery()) {
                        Optional<Entry> entry = row.next()
                                ? Optional.of(new Entry(row.getString(1), row.getString(2)))
                                : Optional.empty();
                        if (entry.isPresent() && row.next()) {
                            throw new SQLException("the table elastickv_records has several rows for one record. Keep"
                                    + " the row with the highest revision, and add the table's primary key");
                        }
                        return entry;
                    }
                });
    }

    @Override
    public boolean compareAndSet(String name, @Nullable Entry expected, String text) throws IOException {
        return replace(name, expected, text).isPresent();
    }

    @Override
    public Optional<Entry> replace(String name, @Nullable Entry expected, String text) throws IOException {
        MeetingPlaceInput.checkName(name);
        MeetingPlaceInput.checkText(text);
        String version = UUID.randomUUID().toString();
        return write(name, expected, text, version) ? Optional.of(new Entry(text, version)) : Optional.empty();
    }

    private boolean write(String name, @Nullable Entry expected, String text, String version) throws IOException {
        if (expected != null) {
            int rows = statements.update(
                    "UPDATE elastickv_records SET version = ?, content = ?" + WHERE + " AND version = ?",
                    List.of(version, text, cluster, name, expected.version()));
            return rows == 1;
        }
        return statements.runWithPrimaryKey(
                "INSERT INTO elastickv_records (cluster_name, name, version, content) VALUES (?, ?, ?, ?)",
                List.of(cluster, name, version, text),
                statement -> {
                    try {
                        return statement.executeUpdate() == 1;
                    } catch (SQLException e) {
                        if (SqlDialect.isDuplicateKey(e)) {
                            return false;
                        }
                        throw e;
                    }
                });
    }

    @Override
    public void writeStream(String name, InputStream data, long length) throws IOException {
        MeetingPlaceInput.checkName(name);
        MeetingPlaceInput.checkLength(length);
        int chunks = 0;
        long left = length;
        do {
            byte[] content = new byte[(int) Math.min(left, CHUNK_BYTES)];
            MeetingPlaceInput.readFully(data, content, content.length);
            statements.run(
                    "INSERT INTO elastickv_streams (cluster_name, name, chunk, stream_length, content)"
                            + " VALUES (?, ?, ?, ?, ?)",
                    List.of(cluster, name, chunks++, length, content),
                    PreparedStatement::executeUpdate);
            left -= content.length;
        } while (left > 0);
        if (chunks > 1 && aggregate("COUNT(*)", name) != chunks) {
            throw new IOException("The stream " + name + " was deleted while it was being written.");
        }
    }

    @Override
    public InputStream readStream(String name) throws IOException {
        return new ChunkStream(name, chunk(MeetingPlaceInput.checkName(name), 0));
    }

    @Override
    public List<String> streams() throws IOException {
        return statements.run(
                "SELECT DISTINCT name FROM elastickv_streams WHERE cluster_name = ?",
                List.of(cluster),
                JdbcMeetingPlace::names);
    }

    @Override
    public List<String> wholeStreams() throws IOException {
        return statements.run(
                "SELECT name FROM elastickv_streams WHERE cluster_name = ? GROUP BY name"
                        + " HAVING MIN(chunk) = 0 AND MAX(chunk) + 1 = COUNT(*)"
                        + " AND MIN(stream_length) = MAX(stream_length)"
                        + " AND SUM(OCTET_LENGTH(content)) = MAX(stream_length)",
                List.of(cluster),
                JdbcMeetingPlace::names);
    }

    private static List<String> names(PreparedStatement query) throws SQLException {
        List<String> names = new ArrayList<>();
        try (ResultSet rows = query.executeQuery()) {
            while (rows.next()) {
                names.add(rows.getString(1));
            }
        }
        return names;
    }

    @Override
    public void deleteStream(String name) throws IOException {
        MeetingPlaceInput.checkName(name);
        // Most streams are short enough for one statement.
        int deleted = statements.run(
                "DELETE FROM elastickv_streams" + WHERE + " AND chunk < ? AND stream_length <= ?",
                List.of(cluster, name, CHUNKS_PER_DELETION, (long) CHUNKS_PER_DELETION * CHUNK_BYTES),
                PreparedStatement::executeUpdate);
        if (deleted > 0) {
            return;
        }
        for (int end = aggregate("MAX(chunk) + 1", name); end > 0; end -= CHUNKS_PER_DELETION) {
            statements.run(
                    "DELETE FROM elastickv_streams" + WHERE + " AND chunk >= ?",
                    List.of(cluster, name, end - CHUNKS_PER_DELETION),
                    PreparedStatement::executeUpdate);
        }
    }

    /** Evaluates an expression over the chunks of a stream, and returns 0 for NULL. */
    private int aggregate(String expression, String name) throws IOException {
        return statements.run(
                "SELECT " + expression + " FROM elastickv_streams" + WHERE, List.of(cluster, name), statement -> {
                    try (ResultSet row = statement.executeQuery()) {
                        return row.next() ? row.getInt(1) : 0;
                    }
                });
    }

    private Chunk chunk(String name, int index) throws IOException {
        Optional<Chunk> chunk = statements.run(
                "SELECT stream_length, content FROM elastickv_streams" + WHERE + " AND chunk = ?",
                List.of(cluster, name, index),
                statement -> {
                    try (ResultSet row = statement.executeQuery()) {
                        return row.next()
                                ? Optional.of(new Chunk(index, row.getLong(1), row.getBytes(2)))
                                : Optional.empty();
                    }
                });
        Chunk found = chunk.orElseThrow(() -> incomplete(name, "it has no chunk " + index));
        if (found.content().length != Math.min(CHUNK_BYTES, found.streamLength() - (long) index * CHUNK_BYTES)) {
            throw incomplete(name, "chunk " + index + " has a wrong length");
        }
        return found;
    }

    private NoSuchFileException incomplete(String name, String reason) {
        return new NoSuchFileException(
                null, null, "The stream " + name + " is missing or incomplete in the " + this + ": " + reason + ".");
    }

    @Override
    public String toString() {
        return "database (cluster \"" + clusterName + "\")";
    }

    private record Chunk(int index, long streamLength, byte[] content) {}

    /** Fetches one chunk at a time, and holds no connection in between. */
    private final class ChunkStream extends InputStream {

        private final String name;
        private Chunk current;
        private int position;
        private long left;

        ChunkStream(String name, Chunk first) {
            this.name = name;
            this.current = first;
            this.left = first.streamLength();
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            Objects.checkFromIndexSize(offset, length, target.length);
            if (length == 0) {
                return 0;
            }
            if (left <= 0) {
                return -1;
            }
            while (position == current.content().length) {
                Chunk next = chunk(name, current.index() + 1);
                if (next.streamLength() != current.streamLength()) {
                    throw incomplete(name, "its chunks state different lengths");
                }
                current = next;
                position = 0;
            }
            int count = Math.min(length, current.content().length - position);
            System.arraycopy(current.content(), position, target, offset, count);
            position += count;
            left -= count;
            return count;
        }
    }
}
