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
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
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

    private static final long MEASURED_BYTES = 32L << 20;
    private static final int MAX_KEY_LENGTH = 255;
    private static final String WHERE = " WHERE cluster_name = ? AND name = ?";

    private final SqlStatements statements;
    private final String clusterName;
    private final String cluster;

    /** The last version of each record that a clean commit has proved durable. */
    private final Map<String, String> confirmed = new ConcurrentHashMap<>();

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
    public AutoCloseable reserve() {
        return statements.reserve();
    }

    @Override
    public Optional<String> trouble() {
        return statements.trouble();
    }

    /** Returns only a durable record, because nodes also act on decisions that they have merely read. */
    @Override
    public Optional<Entry> read(String name) throws IOException {
        List<String> key = List.of(cluster, MeetingPlaceInput.checkName(name));
        Optional<Row> row = statements.query(
                dialect -> selectRecord(dialect == SqlDialect.POSTGRESQL ? CleanCommits.MUST_CONFIRM : "FALSE"),
                key,
                JdbcMeetingPlace::row);
        if (row.isPresent()
                && row.get().mustConfirm()
                && !row.get().entry().version().equals(confirmed.get(name))) {
            // The lock blocks no update. It is logged after the row, so its commit waits until the standby has the row.
            row = statements.query(selectRecord("FALSE, " + CleanCommits.SETTINGS) + " FOR KEY SHARE", key, query -> {
                Optional<Row> locked = row(query);
                CleanCommits.check(query);
                return locked;
            });
            row.ifPresent(durable -> confirmed.put(name, durable.entry().version()));
        }
        return row.map(Row::entry);
    }

    private static String selectRecord(String moreColumns) {
        return "SELECT content, version, " + moreColumns + " FROM elastickv_records" + WHERE;
    }

    private static Optional<Row> row(PreparedStatement query) throws SQLException {
        try (ResultSet rows = query.executeQuery()) {
            if (!rows.next()) {
                return Optional.empty();
            }
            Row row = new Row(new Entry(rows.getString(1), rows.getString(2)), rows.getBoolean(3));
            if (rows.next()) {
                throw new SQLException("the table elastickv_records has several rows for one record. Keep"
                        + " the row with the highest revision, and add the table's primary key");
            }
            return Optional.of(row);
        }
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
        if (!write(name, expected, text, version)) {
            return Optional.empty();
        }
        confirmed.put(name, version);
        return Optional.of(new Entry(text, version));
    }

    private boolean write(String name, @Nullable Entry expected, String text, String version) throws IOException {
        if (expected != null) {
            int rows = statements.update(
                    "UPDATE elastickv_records SET version = ?, content = ?" + WHERE + " AND version = ?",
                    List.of(version, text, cluster, name, expected.version()));
            return rows == 1;
        }
        return statements.insertRecord(
                "INSERT INTO elastickv_records (cluster_name, name, version, content) VALUES (?, ?, ?, ?)",
                List.of(cluster, name, version, text));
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
            statements.update(
                    "INSERT INTO elastickv_streams (cluster_name, name, chunk, stream_length, content)"
                            + " VALUES (?, ?, ?, ?, ?)",
                    List.of(cluster, name, chunks++, length, content));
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
        return statements.query(
                "SELECT DISTINCT name FROM elastickv_streams WHERE cluster_name = ?",
                List.of(cluster),
                JdbcMeetingPlace::names);
    }

    @Override
    public List<String> wholeStreams() throws IOException {
        // InnoDB reads a whole value in order to measure it, so MySQL only counts the chunks of a large log.
        boolean isSmall = statements.query(
                "SELECT SUM(stream_length) FROM elastickv_streams WHERE cluster_name = ? AND chunk = 0",
                List.of(cluster),
                query -> {
                    try (ResultSet row = query.executeQuery()) {
                        return row.next() && row.getDouble(1) <= MEASURED_BYTES;
                    }
                });
        return statements.query(
                dialect -> "SELECT name FROM elastickv_streams WHERE cluster_name = ? GROUP BY name"
                        + " HAVING MIN(chunk) = 0 AND MAX(chunk) + 1 = COUNT(*)"
                        + " AND MIN(stream_length) = MAX(stream_length)"
                        + (dialect != SqlDialect.MYSQL || isSmall
                                ? " AND SUM(OCTET_LENGTH(content)) = MAX(stream_length)"
                                : " AND COUNT(*) * " + CHUNK_BYTES + " >= MAX(stream_length)"),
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
        int deleted = statements.update(
                "DELETE FROM elastickv_streams" + WHERE + " AND chunk < ? AND stream_length <= ?",
                List.of(cluster, name, CHUNKS_PER_DELETION, (long) CHUNKS_PER_DELETION * CHUNK_BYTES));
        if (deleted > 0) {
            return;
        }
        for (int end = aggregate("MAX(chunk) + 1", name); end > 0; end -= CHUNKS_PER_DELETION) {
            statements.update(
                    "DELETE FROM elastickv_streams" + WHERE + " AND chunk >= ?",
                    List.of(cluster, name, end - CHUNKS_PER_DELETION));
        }
    }

    /** Evaluates an expression over the chunks of a stream, and returns 0 for NULL. */
    private int aggregate(String expression, String name) throws IOException {
        return statements.query(
                "SELECT " + expression + " FROM elastickv_streams" + WHERE, List.of(cluster, name), statement -> {
                    try (ResultSet row = statement.executeQuery()) {
                        return row.next() ? row.getInt(1) : 0;
                    }
                });
    }

    private Chunk chunk(String name, int index) throws IOException {
        Optional<Chunk> chunk = statements.query(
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

    private record Row(Entry entry, boolean mustConfirm) {}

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
