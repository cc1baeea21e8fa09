package io.elastickv.embedded.internal.replicas.checkpoint;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.storage.checkpoint.AttachedFile;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The RPC messages of a snapshot transfer. The receiving node sends all requests, in this order:
 *
 * <ul>
 *   <li>The receiver opens a checkpoint on the source node. The reply contains the manifest, which lists the
 *       checkpoint's files. The reply also grants a lease, which keeps the source from deleting those files.
 *   <li>The receiver reads the files in pipelined chunks.
 *   <li>The receiver ends the lease.
 * </ul>
 *
 * <pre>
 * open:  version u8 = 1 | group i32 | leastIndex i64 | haveIndex i64
 *        reply: status u8 | if OK: lease i64 | manifest
 * read:  version u8 = 1 | lease i64 | file i32 | offset i64 | length i32
 *        reply: status u8 | if OK: the bytes
 * close: version u8 = 1 | lease i64 | damaged u8: whether the data repeatedly failed to match the manifest
 *        reply: empty
 * </pre>
 *
 * <p>docs/formats/messages.md describes the additions of cluster version 6.
 */
final class SnapshotProtocol {

    /**
     * The node that should send the snapshot has no replica of the group, or the lease that reserved the snapshot's
     * files has ended.
     */
    static final byte GONE = 0;

    static final byte OK = 1;

    /**
     * The source is writing a checkpoint. The receiver should retry shortly. If {@link #OK} follows, the source is
     * exporting a database, which has no time limit.
     */
    static final byte LATER = 2;

    /** The source cannot read the file. */
    static final byte FAILED = 3;

    /** The leader names the member that sends the snapshot in its place. */
    static final byte ELSEWHERE = 4;

    /** Like {@link #OK}, for a checkpoint that is sent with the files of its databases. */
    static final byte FILES = 5;

    private static final byte VERSION = 1;
    private static final byte DIRECT_VERSION = 2;

    private SnapshotProtocol() {}

    /**
     * A request to open a checkpoint.
     *
     * @param group the group whose checkpoint is requested
     * @param leastIndex the lowest acceptable log index of the checkpoint
     * @param haveIndex the index of a checkpoint that the receiver has partly fetched, or -1 if there is none; the
     *     source prefers this checkpoint if it still exists
     * @param takesFiles whether the reply may be {@link #FILES}
     * @param mayRefer whether the reply may be {@link #ELSEWHERE}
     * @param member the member that the leader has named, or an empty string in a request to the leader
     */
    record Open(int group, long leastIndex, long haveIndex, boolean takesFiles, boolean mayRefer, String member) {
        /**
         * The {@code haveIndex} of a receiver that copies the snapshot into a base, and needs no log. Since cluster
         * version 5.
         */
        static final long FOR_BASE = -2;

        /** Creates a request that every release understands. */
        Open(int group, long leastIndex, long haveIndex) {
            this(group, leastIndex, haveIndex, false, false, "");
        }

        byte[] encode() {
            boolean direct = takesFiles || mayRefer || !member.isEmpty();
            return ByteWriter.encode(out -> {
                out.putByte(direct ? DIRECT_VERSION : VERSION);
                out.putInt(group).putLong(leastIndex).putLong(haveIndex);
                if (direct) {
                    out.putBoolean(takesFiles).putBoolean(mayRefer).putUtf8(member);
                }
            });
        }

        static Open decode(ByteBuffer bytes) {
            return ByteReader.decode("snapshot request", bytes, in -> {
                if (in.getVersion(VERSION, DIRECT_VERSION) == VERSION) {
                    return new Open(in.getInt(), in.getLong(), in.getLong());
                }
                return new Open(
                        in.getInt(), in.getLong(), in.getLong(), in.getBoolean(), in.getBoolean(), in.getUtf8());
            });
        }
    }

    /** The reply that grants a lease. */
    record Opened(long lease, List<AttachedFile> attached, byte[] manifest) {
        byte[] encode() {
            return ByteWriter.encode(out -> {
                out.putByte(attached.isEmpty() ? OK : FILES).putLong(lease);
                if (!attached.isEmpty()) {
                    out.putVarint(attached.size());
                    attached.forEach(file ->
                            out.putInt(file.owner()).putUtf8(file.name()).putLong(file.length()));
                }
                out.putRaw(manifest);
            });
        }

        static Opened decode(byte[] bytes) {
            return ByteReader.decode("snapshot reply", bytes, in -> {
                boolean files = in.getByte() == FILES;
                long lease = in.getLong();
                List<AttachedFile> attached = in.getList(
                        files ? in.getCount(Long.BYTES) : 0,
                        () -> new AttachedFile(in.getInt(), in.getUtf8(), in.getLong()));
                return new Opened(lease, attached, in.getRest());
            });
        }
    }

    /**
     * A receiver's report to a leader that is not the source.
     *
     * @param index the index after which the receiver will need the log
     * @param totalBytes the size of the snapshot, or 0 while the source is preparing the snapshot
     */
    record Progress(int group, long index, long fetchedBytes, long totalBytes) {
        boolean isComplete() {
            return totalBytes > 0 && fetchedBytes >= totalBytes;
        }

        byte[] encode() {
            return ByteWriter.encode(out -> out.putByte(VERSION)
                    .putInt(group)
                    .putLong(index)
                    .putLong(fetchedBytes)
                    .putLong(totalBytes));
        }

        static Progress decode(ByteBuffer bytes) {
            return ByteReader.decode(
                    "snapshot progress",
                    bytes,
                    in -> new Progress(in.expectVersion(VERSION).getInt(), in.getLong(), in.getLong(), in.getLong()));
        }
    }

    /**
     * A request for one chunk of a file.
     *
     * @param lease the snapshot lease from the reply to {@link Open}
     * @param file the position of the file in the manifest
     * @param offset the offset in the file, in bytes
     * @param length the length of the chunk, in bytes
     */
    record Read(long lease, int file, long offset, int length) {

        byte[] encode() {
            return ByteWriter.encode(out -> out.putByte(VERSION)
                    .putLong(lease)
                    .putInt(file)
                    .putLong(offset)
                    .putInt(length));
        }

        static Read decode(ByteBuffer bytes) {
            return ByteReader.decode(
                    "snapshot request",
                    bytes,
                    in -> new Read(in.expectVersion(VERSION).getLong(), in.getInt(), in.getLong(), in.getInt()));
        }
    }

    /**
     * A request to end a snapshot lease.
     *
     * @param lease the snapshot lease from the reply to {@link Open}
     * @param damaged whether the received data repeatedly failed to match the manifest
     */
    record Close(long lease, boolean damaged) {
        byte[] encode() {
            return ByteWriter.encode(out -> out.putByte(VERSION).putLong(lease).putBoolean(damaged));
        }

        static Close decode(ByteBuffer bytes) {
            return ByteReader.decode(
                    "snapshot request",
                    bytes,
                    in -> new Close(in.expectVersion(VERSION).getLong(), in.getBoolean()));
        }
    }
}
