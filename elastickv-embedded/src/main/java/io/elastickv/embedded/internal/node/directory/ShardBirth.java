package io.elastickv.embedded.internal.node.directory;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.Member;
import io.elastickv.embedded.internal.placement.catalog.ReplicaKey;
import io.elastickv.embedded.internal.placement.catalog.ShardPlacement;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.core.Configuration;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.SlotRanges;
import io.elastickv.embedded.internal.storage.engine.StorageEngine;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/**
 * How a shard's group began, which is the same for all of its replicas for ever: what one of them starts from that has
 * no checkpoint. What the shard owns now, and who its members are now, comes from its log.
 *
 * <p>As text, in files and messages: {@code parent epoch first-last[,first-last...] configuration}, the last in
 * hexadecimal digits, as {@link Configuration#encode} has it.
 *
 * @param shard its number
 * @param parent the shard it was split off from; {@link #NONE} if the cluster was formed with it
 * @param epoch of its ownership at the beginning of its log
 * @param slots at the beginning of its log
 * @param members of its group at the beginning of its log; the node of the first voter should lead it
 */
public record ShardBirth(int shard, int parent, long epoch, List<SlotRange> slots, Configuration members) {

    /** In place of a parent. */
    public static final int NONE = -1;

    public ShardBirth {
        slots = List.copyOf(slots);
        if (slots.isEmpty() || members.voters().isEmpty()) {
            throw new IllegalArgumentException("shard " + shard + ": slots " + slots + ", members " + members);
        }
    }

    /** That of a shard that the cluster was formed with. */
    public static ShardBirth formed(ClusterLayout layout, ShardPlacement placement) {
        return new ShardBirth(placement.id(), NONE, placement.epoch(), placement.slots(), initial(layout, placement));
    }

    /** That of the shard that {@code split} makes of {@code slots} of {@code parent}. */
    public static ShardBirth of(int parent, OwnershipCommand.SplitShard split, SlotRanges slots) {
        return new ShardBirth(
                split.newShard(),
                parent,
                split.newEpoch(),
                slots.ranges(),
                Configuration.decode(split.configuration()));
    }

    /** Whether it was split off. */
    public boolean isSplitOff() {
        return parent != NONE;
    }

    /** The node that should lead it. */
    public String preferredLeader() {
        return MemberId.node(members.voters().get(0));
    }

    /** The nodes that its voters were on. */
    public List<String> nodes() {
        return members.voters().stream().map(MemberId::node).distinct().toList();
    }

    /** As text. */
    public String text() {
        List<String> ranges = new ArrayList<>();
        slots.forEach(range -> ranges.add(range.first() + "-" + range.last()));
        return parent + " " + epoch + " " + String.join(",", ranges) + " "
                + HexFormat.of().formatHex(members.encode());
    }

    /**
     * Reads what {@link #text()} gave.
     *
     * @throws IllegalArgumentException if it is something else
     */
    public static ShardBirth parse(int shard, String text) {
        String[] fields = text.split(" ", -1);
        if (fields.length != 4) {
            throw new IllegalArgumentException("the birth of shard " + shard + " has " + fields.length + " fields");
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
            return new ShardBirth(shard, Integer.parseInt(fields[0]), Long.parseLong(fields[1]), slots, members);
        } catch (MalformedMessageException e) {
            throw new IllegalArgumentException("the birth of shard " + shard + ": " + e.getMessage(), e);
        }
    }

    /** The members that {@code placement} was formed with. */
    public static Configuration initial(ClusterLayout layout, ShardPlacement placement) {
        List<String> voters = new ArrayList<>();
        for (String node : placement.replicas()) {
            for (Member member : layout.initialMembers()) {
                if (member.name().equals(node)) {
                    voters.add(MemberId.of(
                            node, ReplicaKey.initial(member.nodeId()).text()));
                }
            }
        }
        return Configuration.of(voters);
    }

    /** A state machine as of the beginning of the shard's log. */
    public ShardStateMachine newMachine(StorageEngine engine) {
        return ShardStateMachine.create(shard, epoch, SlotRanges.of(slots), engine, StorageOptions.DEFAULTS);
    }
}
