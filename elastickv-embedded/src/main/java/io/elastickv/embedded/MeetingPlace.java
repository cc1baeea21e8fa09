package io.elastickv.embedded;

import io.elastickv.embedded.internal.meeting.DirectoryMeetingPlace;
import io.elastickv.embedded.internal.meeting.JdbcMeetingPlace;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * A store outside the cluster in which the nodes find each other and keep a log of their changes. A meeting place holds
 * about 70 small records, which change by compare-and-set, and streams of data. Records and streams have separate
 * names. Each cluster needs its own meeting place.
 *
 * <p>A request waits for the meeting place only with {@link Elastickv#waitForMeetingPlace}. The node calls these
 * methods on its own threads, so the methods may block. Implementations must be thread-safe. A name consists of 1 to 64
 * lower-case letters, digits, dots and hyphens, and starts with a letter.
 *
 * @see Elastickv#meetingPlace
 */
public interface MeetingPlace {

    /**
     * The content of a record.
     *
     * @param text the text of the record, which has at most 1,000,000 ASCII characters other than NUL
     * @param version a value that the implementation chooses to recognize this content in {@link #compareAndSet}. The
     *     node never writes the same text twice, so the version may be a hash of the text.
     */
    record Entry(String text, String version) {}

    /**
     * Returns a meeting place in a directory that all instances share, such as a volume on NFS or Amazon EFS. The file
     * system must rename files atomically, so a mounted object store does not qualify. The directory is created on
     * first use. Only the owner and the group can access the files.
     *
     * @param directory the directory, which no other cluster may use; a leading {@code ~} is the home directory
     * @return the meeting place
     * @throws IllegalArgumentException if the path is empty or contains an unresolved placeholder
     */
    static MeetingPlace directory(Path directory) {
        return new MeetingStores.BuiltIn(new DirectoryMeetingPlace(directory));
    }

    /**
     * Returns a meeting place in a database, for the cluster with the name {@code default}.
     *
     * @param dataSource the source of connections to PostgreSQL, MySQL, MariaDB or H2
     * @return the meeting place
     * @see #jdbc(DataSource, String)
     */
    static MeetingPlace jdbc(DataSource dataSource) {
        return jdbc(dataSource, "default");
    }

    /**
     * Returns a meeting place in a PostgreSQL, MySQL, MariaDB or H2 database. This method does not connect to the
     * database. The tables {@code elastickv_records} and {@code elastickv_streams} are created on first use, unless
     * they exist. {@link Elastickv#start} waits up to 5 seconds for a connection, and refuses any other database.
     *
     * <p>A running node keeps one connection of the data source, so that callers who hold all other connections cannot
     * block the node. A pool should allow at least three connections. The limit of a smaller or exhausted HikariCP pool
     * is raised by one while the meeting place uses the pool. If a pooler such as PgBouncer can run out of server
     * connections, pass a data source that bypasses the pooler. Each statement is limited to 10 to 15 seconds. The
     * connections must lead to the primary server, and the data source must stay open until the node is closed.
     *
     * @param dataSource the source of connections, preferably a pool
     * @param clusterName a case-sensitive name that distinguishes the clusters that share the database
     * @return the meeting place
     * @throws IllegalArgumentException if the name is blank, is too long, or contains an unresolved placeholder
     */
    static MeetingPlace jdbc(DataSource dataSource, String clusterName) {
        return new MeetingStores.BuiltIn(new JdbcMeetingPlace(dataSource, clusterName));
    }

    /**
     * Returns the latest content of a record. The result must reflect every write that has completed, so do not read
     * from a cache or from a replica that can lag.
     *
     * @param name the name of the record
     * @return the content, or an empty optional if the record does not exist
     * @throws IOException if the meeting place is unavailable
     */
    Optional<Entry> read(String name) throws IOException;

    /**
     * Writes a record durably, unless the record has changed. Of several writes that expect the same content, at most
     * one may take effect.
     *
     * @param name the name of the record
     * @param expected the result of {@link #read}, or null if the record must not exist yet
     * @param text the new text
     * @return true if the record was written, or false if the caller must read the record again. A write can take
     *     effect despite the result false, if a client library has repeated the write after a lost answer.
     * @throws IOException if the meeting place is unavailable; the write may or may not take effect
     */
    boolean compareAndSet(String name, @Nullable Entry expected, String text) throws IOException;

    /**
     * Stores a stream durably, without holding all its bytes in memory. The node never uses a stream's name twice, and
     * reads a stream only after this method has returned.
     *
     * @param name the name of the stream
     * @param data the bytes, which the caller closes
     * @param length the number of bytes
     * @throws IOException if the stream was not stored completely; a part may remain until {@link #deleteStream}
     */
    void writeStream(String name, InputStream data, long length) throws IOException;

    /**
     * Opens a stream for reading.
     *
     * @param name the name of the stream
     * @return the bytes, which the caller must close
     * @throws IOException if the stream does not exist or the meeting place is unavailable. Throw
     *     {@link java.nio.file.NoSuchFileException}, here or from the result, only if the stream or a part of it is
     *     certainly missing. The node then treats the stream as damaged instead of trying again.
     */
    InputStream readStream(String name) throws IOException;

    /**
     * Returns the names of all streams, including streams that were stored only in part.
     *
     * @return the names, in any order
     * @throws IOException if the meeting place is unavailable
     */
    List<String> streams() throws IOException;

    /**
     * Deletes a stream. Has no effect if the stream does not exist.
     *
     * @param name the name of the stream
     * @throws IOException if the meeting place is unavailable
     */
    void deleteStream(String name) throws IOException;
}
