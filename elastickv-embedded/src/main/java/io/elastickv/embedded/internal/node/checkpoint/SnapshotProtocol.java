package io.elastickv.embedded.internal.node.checkpoint;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import java.nio.ByteBuffer;

/**
 * The RPC messages of a snapshot transfer: the receiver opens a checkpoint, gets its manifest and a lease on its files,
 * and reads them in pipelined chunks. All calls are of the fetching side.
 *
 * <pre>
 * open:  version u8 = 1 | group i32 | leastIndex i64 | haveIndex i64
 *        answer: status u8 | if OK: lease i64 | manifest
 * read:  version u8 = 1 | lease i64 | file i32 | offset i64 | length i32
 *        answer: status u8 | if OK: the bytes
 * close: version u8 = 1 | lease i64 | damaged u8: whether what came is not what the manifest says, time and again
 *        answer: empty
 * </pre>
 */
final class SnapshotProtocol {

    static final int METHOD_OPEN = 32;
    static final int METHOD_READ = 33;
    static final int METHOD_CLOSE = 34;

    /** No such replica, or no such lease any more. */
    static final byte GONE = 0;

    static final byte OK = 1;

    /** A checkpoint is being made: ask again in a moment. */
    static final byte LATER = 2;

    /** The file cannot be read. */
    static final byte FAILED = 3;

    private static final byte VERSION = 1;

    private SnapshotProtocol() {}

    /**
     * Asks for a checkpoint.
     *
     * @param group of this group
     * @param leastIndex that reaches at least so far
     * @param haveIndex the one of which a part is here already, if it is still there; -1 if there is none
     */
    record Open(int group, long leastIndex, long haveIndex) {

        byte[] encode() {
            return ByteWriter.encode(out ->
                    out.putByte(VERSION).putInt(group).putLong(leastIndex).putLong(haveIndex));
        }

        static Open decode(ByteBuffer bytes) {
            return ByteReader.decode(
                    "snapshot request",
                    bytes,
                    in -> new Open(in.expectVersion(VERSION).getInt(), in.getLong(), in.getLong()));
        }
    }

    /**
     * Asks for a piece of a file.
     *
     * @param lease what {@link Open} gave
     * @param file the file's place in the manifest
     * @param offset in bytes
     * @param length in bytes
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
     * Ends a lease.
     *
     * @param lease what {@link Open} gave
     * @param damaged whether what came is not what the manifest says, time and again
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
