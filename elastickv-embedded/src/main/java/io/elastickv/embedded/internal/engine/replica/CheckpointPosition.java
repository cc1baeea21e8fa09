package io.elastickv.embedded.internal.engine.replica;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.engine.Members;
import io.elastickv.embedded.internal.engine.SnapshotPoint;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointManifest;

/**
 * Encodes a checkpoint's position in the protocol's log, for storage in the checkpoint's manifest. The manifest's index
 * field is already in use: it counts commands, not log entries (see {@link Applier}). The log index is therefore stored
 * in the manifest's configuration field, in this big-endian format:
 *
 * <pre>
 * u8   'J', which distinguishes the field from a configuration of the default engine
 * u8   format (1)
 * i64  log index
 * the members, as encoded by {@link Members#toBytes}
 * </pre>
 */
final class CheckpointPosition {

    private static final int MARKER = 'J';
    private static final int FORMAT = 1;

    private CheckpointPosition() {}

    static byte[] encode(long logIndex, Members members) {
        byte[] encodedMembers = members.toBytes();
        return ByteWriter.encode(
                out -> out.putByte(MARKER).putByte(FORMAT).putLong(logIndex).putRaw(encodedMembers));
    }

    /**
     * Returns the position of a checkpoint.
     *
     * @throws MalformedMessageException if another engine or a newer release wrote the checkpoint
     */
    static SnapshotPoint of(CheckpointManifest manifest) {
        return decode(manifest.configuration(), manifest.term());
    }

    static SnapshotPoint decode(byte[] encoded, long term) {
        return ByteReader.decode("checkpoint position", encoded, in -> {
            if (in.getByte() != MARKER) {
                throw new MalformedMessageException("the checkpoint was not written by the jgroups-raft engine");
            }
            long logIndex = in.expectVersion(FORMAT).getLong();
            return new SnapshotPoint(logIndex, term, Members.fromBytes(in.getRest()));
        });
    }
}
