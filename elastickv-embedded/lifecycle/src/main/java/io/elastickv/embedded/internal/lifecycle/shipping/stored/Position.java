package io.elastickv.embedded.internal.lifecycle.shipping.stored;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.raft.EntryId;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * How far a group's log has been shipped.
 *
 * @param marked whether every later entry is committed only after it is shipped
 * @param parent the shard whose split entry is all that is known of this group, or {@link #NO_PARENT}. Such a group
 *     exists only once the split has been applied successfully.
 */
public record Position(EntryId last, boolean marked, int parent) {
    public static final int NO_PARENT = -1;

    public Position(EntryId last, boolean marked) {
        this(last, marked, NO_PARENT);
    }

    static void write(ByteWriter out, Map<Integer, Position> positions) {
        out.putVarint(positions.size());
        positions.forEach((group, one) ->
                out.putVarint(group).put(one.last).putBoolean(one.marked).putVarint(one.parent + 1));
    }

    static SortedMap<Integer, Position> read(ByteReader in) {
        SortedMap<Integer, Position> positions = new TreeMap<>();
        for (int left = in.getCount(1); left > 0; left--) {
            positions.put(
                    in.getVarint(Integer.MAX_VALUE),
                    new Position(EntryId.read(in), in.getBoolean(), in.getVarint(Integer.MAX_VALUE) - 1));
        }
        return positions;
    }
}
