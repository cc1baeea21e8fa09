package io.elastickv.jgroupsraft.internal.protocol;

import io.elastickv.embedded.internal.engine.Identity;
import io.elastickv.embedded.internal.engine.Members;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.function.Supplier;
import org.jgroups.Header;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.raft.RaftHeader;
import org.jgroups.util.Bits;

/**
 * An additional message header with the data that jgroups-raft's own headers lack. The header contains the sender's
 * identity, the sender's cluster ID, and up to three numbers. The meaning of the numbers depends on the kind of message
 * (see {@link RaftWire}). The class is public because JGroups creates its instances.
 */
public final class SafeHeader extends RaftHeader {

    /**
     * The number that identifies this header class to JGroups (its magic number).
     *
     * <p>A JGroups message stores each of its headers under a different numeric key. A {@code SafeHeader} that is a
     * message's only header uses jgroups-raft's key. If the message also has a jgroups-raft header, the
     * {@code SafeHeader} uses {@code ID} as its key.
     */
    public static final short ID = 2090;

    private static final int FORMAT = 1;

    static {
        ClassConfigurator.add(ID, SafeHeader.class);
    }

    int kind;
    long clusterId;
    Identity sender = new Identity("", Members.VACANT);
    long sequence;
    long index;
    long detail;

    /** Creates an empty header for {@link #readFrom}. */
    public SafeHeader() {}

    /** Makes sure that JGroups knows this header before the first message arrives. */
    static void register() {
        // Calling any static method runs the class's initializer.
    }

    @Override
    public short getMagicId() {
        return ID;
    }

    @Override
    public Supplier<? extends Header> create() {
        return SafeHeader::new;
    }

    @Override
    public int serializedSize() {
        return 2
                + super.serializedSize()
                + 2 * Long.BYTES
                + Bits.sizeUTF(sender.name())
                + Bits.size(sequence)
                + Bits.size(index)
                + Bits.size(detail);
    }

    @Override
    public void writeTo(DataOutput out) throws IOException {
        out.writeByte(FORMAT);
        out.writeByte(kind);
        super.writeTo(out);
        out.writeLong(clusterId);
        out.writeLong(sender.storageId());
        out.writeUTF(sender.name());
        Bits.writeLongCompressed(sequence, out);
        Bits.writeLongCompressed(index, out);
        Bits.writeLongCompressed(detail, out);
    }

    @Override
    public void readFrom(DataInput in) throws IOException, ClassNotFoundException {
        int format = in.readUnsignedByte();
        if (format != FORMAT) {
            throw new IOException("A Raft message has the unknown format " + format + ". Upgrade this node.");
        }
        kind = in.readUnsignedByte();
        super.readFrom(in);
        clusterId = in.readLong();
        long storageId = in.readLong();
        sender = new Identity(in.readUTF(), storageId);
        sequence = Bits.readLongCompressed(in);
        index = Bits.readLongCompressed(in);
        detail = Bits.readLongCompressed(in);
    }

    @Override
    public String toString() {
        return super.toString() + ", kind=" + kind + ", sender=" + sender.name() + ", sequence=" + sequence;
    }
}
