package io.elastickv.embedded.internal.replicas.directory;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.Member;
import io.elastickv.embedded.internal.placement.catalog.ReplicaKey;
import io.elastickv.embedded.internal.placement.catalog.ShardPlacement;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.SlotRanges;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/**
 * The origin of a shard, which consists of the slots and members that the shard had at the start of its log. The origin
 * is the same for all replicas and never changes. A replica without a checkpoint (saved state) starts from the origin.
 * It then applies the log to reach the shard's current slots and members.
 *
 * <p>In files and messages, an origin is written as {@code parent epoch first-last[,first-last...] configuration}. Each
 * {@code first-last} is a range of slots, and {@code configuration} is the group's members, encoded by
 * {@link Configuration#encode} and written in hexadecimal digits.
 *
 * @param shard the shard's ID
 * @param parent the shard that this shard was split off from, or {@link #NONE} for one of the cluster's initial shards
 * @param epoch the ownership epoch at the start of the log
 * @param slots the shard's slots at the start of the log
 * @param members the group's members at the start of the log; the node of the first voter is the preferred leader
 */
public record SplitOrigin(int shard, int parent, long epoch, List<SlotRange> slots, Configuration members) {

    /** The value of {@code parent} for a shard that has no parent. */
    public static final int NONE = -1;

    /** The parent of a split-off shard that was restored from the shipped log. */
    public static final int RESTORED = -2;

    public SplitOrigin {
        slots = List.copyOf(slots);
        if (slots.isEmpty() || members.voters().isEmpty()) {
            throw new IllegalArgumentException("shard " + shard
                    + " needs at least one slot and one voter, but has slots " + slots + ", members " + members);
        }
    }

    /** Returns the origin of one of the cluster's initial shards. */
    public static SplitOrigin formed(ClusterLayout layout, ShardPlacement placement) {
        return new SplitOrigin(placement.id(), NONE, placement.epoch(), placement.slots(), initial(layout, placement));
    }

    /** Returns the origin of the shard that {@code split} creates from the given slots of {@code parent}. */
    public static SplitOrigin of(int parent, OwnershipCommand.SplitShard split, SlotRanges slots) {
        return new SplitOrigin(
                split.newShard(),
                parent,
                split.newEpoch(),
                slots.ranges(),
                Configuration.decode(split.configuration()));
    }

    /** Returns whether the shard was created by a split. */
    public boolean isSplitOff() {
        return parent != NONE;
    }

    /** Returns the node that should lead the shard. */
    public String preferredLeader() {
        return MemberId.node(members.voters().get(0));
    }

    /** Returns the nodes of the shard's initial voters. */
    public List<String> nodes() {
        return members.voters().stream().map(MemberId::node).distinct().toList();
    }

    /** Returns the text form. */
    public String text() {
        List<String> ranges = new ArrayList<>();
        slots.forEach(range -> ranges.add(range.first() + "-" + range.last()));
        return parent + " " + epoch + " " + String.join(",", ranges) + " "
                + HexFormat.of().formatHex(members.encode());
    }

    /**
     * Parses the result of {@link #text()}.
     *
     * @throws IllegalArgumentException if the text is malformed
     */
    public static SplitOrigin parse(int shard, String text) {
        String[] fields = text.split(" ", -1);
        if (fields.length != 4) {
            throw new IllegalArgumentException(
                    "the split origin of shard " + shard + " has " + fields.length + " fields instead of 4");
        }
        List<SlotRange> slots = new ArrayList<>();
        for (String range : fields[2].split(",", -1)) {
            int dash = range.indexOf('-');
            slots.add(new SlotRange(
                    Integer.parseInt(range.substring(0, Math.max(0, dash))),
                    Integer.parseInt(range.substring(dash + 1))));
        }
        try {
            Configuration members = Configuration.decode(HexFormat.of().parseHex(fields[3]));
            return new SplitOrigin(shard, Integer.parseInt(fields[0]), Long.parseLong(fields[1]), slots, members);
        } catch (MalformedMessageException e) {
            throw new IllegalArgumentException("the split origin of shard " + shard + ": " + e.getMessage(), e);
        }
    }

    /** Returns the Raft configuration that the shard described by {@code placement} had when the cluster was formed. */
    public static Configuration initial(ClusterLayout layout, ShardPlacement placement) {
        List<String> voters = new ArrayList<>();
        for (String node : placement.replicas()) {
            Member member = layout.initialMember(node);
            if (member != null) {
                voters.add(MemberId.of(node, ReplicaKey.initial(member.nodeId()).text()));
            }
        }
        return Configuration.of(voters);
    }

    /** Creates the shard's state machine as it was before the first log entry was applied. */
    public ShardStateMachine newMachine(StorageKind engine) {
        return ShardStateMachine.create(shard, epoch, SlotRanges.of(slots), engine, StorageOptions.DEFAULTS);
    }
}
