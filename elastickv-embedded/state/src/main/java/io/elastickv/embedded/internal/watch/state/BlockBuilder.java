package io.elastickv.embedded.internal.watch.state;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.field.ChangePosition;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.servicestate.SystemEntries;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;

/**
 * Collects and encodes the changes for one {@link ChangeBlock}.
 *
 * <p>A change is encoded as soon as it is added, while its key and value are still in the processor's cache. Only the
 * first change is not encoded until a second change arrives, because a block with a single change has a different
 * format.
 */
final class BlockBuilder {
    private static final int MAX_VARINT_BYTES = 10;

    private final RecordedChange first;
    private ByteBuffer encoded = ByteBuffer.allocate(0);
    private ChangePosition last;
    private int lowestSlot;
    private int highestSlot;
    private int bytes;
    private int count = 1;

    BlockBuilder(RecordedChange first) {
        this.first = first;
        this.last = first.position();
        this.lowestSlot = last.slot();
        this.highestSlot = last.slot();
        this.bytes = first.bytes();
    }

    /** Adds a change, which must come after all earlier changes. */
    void add(RecordedChange change) {
        if (count == 1) {
            encode(first);
        }
        encode(change);
        last = change.position();
        lowestSlot = Math.min(lowestSlot, last.slot());
        highestSlot = Math.max(highestSlot, last.slot());
        bytes += change.bytes();
        count++;
    }

    private void encode(RecordedChange change) {
        int needed = MAX_VARINT_BYTES + change.bytes() - RecordedChange.OVERHEAD_BYTES;
        if (encoded.remaining() < needed) {
            encoded = ByteBuffer.allocate(2 * (encoded.position() + needed)).put(encoded.flip());
        }
        ByteWriter.into(encoded).putZigzag(change.millis() - first.millis()).put(change.change());
    }

    /** Returns the sum of {@link RecordedChange#bytes} over all changes. */
    int bytes() {
        return bytes;
    }

    long firstMillis() {
        return first.millis();
    }

    ChangePosition lastPosition() {
        return last;
    }

    /** Returns the changes in the order of their positions. */
    List<RecordedChange> changes() {
        return count == 1
                ? List.of(first)
                : ByteReader.decode(
                        "buffered changes", contents(), in -> ChangeBlock.readChanges(in, count, first.millis()));
    }

    private ByteBuffer contents() {
        return encoded.duplicate().flip();
    }

    /** Stores the changes as a new block. */
    ChangeBlock store(SystemEntries entries, UUID watch) {
        byte[] name = ByteWriter.encode(out -> {
            out.putLong(watch.getMostSignificantBits()).putLong(watch.getLeastSignificantBits());
            out.putLong(first.position().version()).putLong(first.position().ordinal());
            out.putLong(first.millis()).putInt(bytes - RecordedChange.OVERHEAD_BYTES);
            if (count > 1) {
                out.putLong(last.version()).putLong(last.ordinal());
                out.putShort(lowestSlot).putShort(highestSlot).putShort(count);
            }
        });
        byte[] key = ReservedKeys.system(ReservedKeys.CHANGE, highestSlot, name);
        entries.put(key, count == 1 ? first.change() : out -> out.putRaw(contents()), 0);
        return ChangeBlock.ofKey(key);
    }
}
