package io.elastickv.embedded.internal.lifecycle.shipping.stored;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.LossMarker;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.command.field.CopyId;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.catalog.CatalogDelta;
import io.elastickv.embedded.internal.placement.catalog.CatalogKeys;
import io.elastickv.embedded.internal.placement.catalog.CatalogShard;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.plan.model.ShardStamps;
import io.elastickv.embedded.internal.raft.EntryId;
import io.elastickv.embedded.internal.shard.ChunkCopy;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.SlotRanges;
import io.elastickv.embedded.internal.shard.SplitHost;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.checkpoint.GivenSlots;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Turns a replayed state into the first state of a new cluster. Every change is a command. If these commands are
 * appended to the log, the new cluster continues the log without a new base.
 */
public final class Succession {
    private static final int PART_BYTES = 256 << 10;

    private record Absent(ShardStateMachine.Ownership owned, long index) {}

    /** The shards that stay in the log until a node has room for them. */
    private final Map<Integer, Absent> absent = new TreeMap<>();

    private final LogReplay replay;
    private final @Nullable ShippedLogWriter writer;

    /**
     * Creates an instance.
     *
     * @param writer the writer of the log at whose end the replay stands, or null to leave the log unchanged
     */
    public Succession(LogReplay replay, @Nullable ShippedLogWriter writer) {
        this.replay = replay;
        this.writer = writer;
    }

    /**
     * Fills the empty replay with only the catalog and the shards between which slots are moving. Every other shard is
     * built once to learn its slots, and stays in the log. Needs a writer. Blocks.
     */
    public void loadSparingly(GroupReplay groups, LogReplay.Host host) throws IOException {
        for (int group : Objects.requireNonNull(writer)
                .log()
                .positions()
                .headMap(Catalog.GROUP)
                .keySet()) {
            try (ShardStateMachine shard = groups.build(group, host)) {
                if (shard != null) {
                    absent.put(group, new Absent(shard.ownership(), shard.appliedIndex()));
                }
            }
        }
        List<ShardStateMachine.Ownership> all =
                absent.values().stream().map(Absent::owned).toList();
        absent.values().removeIf(shard -> LogReplay.isSuperseded(shard.owned, all));
        Set<Integer> needed = new TreeSet<>(Set.of(Catalog.GROUP));
        absent.forEach((group, shard) -> {
            GivenSlots given = shard.owned.given();
            if (given != null && absentOwnerOf(given.slots().first()).isEmpty()) {
                needed.add(group);
                absentOwnerOf(given.slots().first() - 1).ifPresent(needed::add);
            }
        });
        for (int group : needed) {
            absent.remove(group);
            replay.add(Objects.requireNonNull(groups.build(group, host)));
        }
        absent.values().removeIf(shard -> shard.owned.slots().isEmpty());
    }

    private Optional<Integer> absentOwnerOf(int slot) {
        return absent.entrySet().stream()
                .filter(shard -> shard.getValue().owned.slots().contains(slot))
                .map(Map.Entry::getKey)
                .findFirst();
    }

    /**
     * Prepares the states for a cluster of one node, and returns its catalog. Blocks.
     *
     * @param floorMillis the time above which the versions start in the shards that stay in the log
     */
    public CatalogState prepare(ClusterLayout layout, long floorMillis) throws IOException {
        completeMerges();
        String founder = layout.initialMembers().get(0).name();
        List<CatalogShard> shards = new ArrayList<>();
        for (ShardStateMachine shard : replay.shards()) {
            // The new epoch outranks the claims of the layout's initial shards, and discards a partial copy of a merge.
            long epoch = shard.ownership().epoch();
            apply(shard, new OwnershipCommand.RaiseEpoch(epoch, epoch + 1));
            shards.add(describe(shard.shardId(), epoch + 1, shard.ownership().slots(), founder));
        }
        Map<Integer, Position> positions = new TreeMap<>();
        for (Map.Entry<Integer, Absent> shard : absent.entrySet()) {
            ShardStateMachine.Ownership owned = shard.getValue().owned;
            positions.put(shard.getKey(), continueInLog(shard.getKey(), shard.getValue(), floorMillis));
            shards.add(describe(shard.getKey(), owned.epoch() + 1, owned.slots(), founder));
        }
        CatalogState before = readCatalog();
        CatalogState catalog = before.continuedBy(layout, shards);
        for (CatalogDelta.Entry entry : catalog.since(before).entries()) {
            byte[] key = entry.key().getBytes(UTF_8);
            byte[] value = entry.value();
            apply(
                    replay.catalog(),
                    value == null
                            ? new Command.Delete(key, Precondition.ALWAYS, false)
                            : new Command.Put(key, value, Precondition.ALWAYS, ExpiryChange.NEVER, false));
        }
        if (writer != null) {
            positions.put(Catalog.GROUP, positionOf(replay.catalog()));
            replay.shards().forEach(shard -> positions.put(shard.shardId(), positionOf(shard)));
            writer.commitAs(layout.clusterIdText(), positions);
        }
        return catalog;
    }

    private static CatalogShard describe(int shard, long epoch, SlotRanges slots, String founder) {
        return new CatalogShard(shard, epoch, slots.ranges().get(0), founder, ShardStamps.NONE, List.of());
    }

    /** Appends the commands of a shard without a replica. The shard is marked, because it can commit nothing. */
    private Position continueInLog(int group, Absent shard, long floorMillis) throws IOException {
        List<byte[]> commands = new ArrayList<>();
        GivenSlots given = shard.owned.given();
        if (given != null) {
            commands.add(encode(new OwnershipCommand.DropSlots(given.epoch())));
        }
        commands.add(encode(new OwnershipCommand.RaiseEpoch(shard.owned.epoch(), shard.owned.epoch() + 1)));
        commands.add(encode(new LossMarker(floorMillis)));
        Objects.requireNonNull(writer).add(ByteWriter.encode(LogItems.run(group, shard.index + 1, commands)));
        return new Position(new EntryId(shard.index + commands.size(), SplitHost.FIRST_TERM, 0), true);
    }

    private static Position positionOf(ShardStateMachine machine) {
        return new Position(new EntryId(machine.appliedIndex(), SplitHost.FIRST_TERM, 0), false);
    }

    /** Gives every slot an owner, and drops the shards without slots. */
    public void completeMerges() throws IOException {
        List<ShardStateMachine> sources = new ArrayList<>(replay.shards());
        // A shard that was merged away long ago may still hold an old copy of the slots that are moving now.
        sources.sort(Comparator.comparingLong(shard -> -shard.ownership().epoch()));
        for (ShardStateMachine source : sources) {
            GivenSlots given = source.ownership().given();
            if (given != null) {
                if (replay.ownerOf(given.slots().first()) == null
                        && absentOwnerOf(given.slots().first()).isEmpty()) {
                    move(source, given);
                }
                apply(source, new OwnershipCommand.DropSlots(given.epoch()));
            }
            if (source.ownership().slots().isEmpty()) {
                replay.drop(source);
            }
        }
    }

    private void move(ShardStateMachine source, GivenSlots given) throws IOException {
        ShardStateMachine target = replay.ownerOf(given.slots().first() - 1);
        if (target != null) {
            CopyId id = new CopyId(
                    source.shardId(),
                    given.epoch(),
                    given.slots().first(),
                    given.slots().last(),
                    Long.MAX_VALUE);
            try (ChunkCopy copy = new ChunkCopy(source, id, new ChunkCopy.Limits(PART_BYTES, PART_BYTES, PART_BYTES))) {
                copy.finish();
                OwnershipCommand.CopyPart part;
                do {
                    part = copy.next();
                    apply(target, part);
                } while (!part.isLast());
            }
        }
        if (replay.ownerOf(given.slots().first()) == null) {
            throw new DamagedLogException(
                    "no shard takes the slots that shard " + source.shardId() + " has given away", null);
        }
    }

    private CatalogState readCatalog() {
        ShardStore store = replay.catalog().store();
        Map<String, byte[]> records = new TreeMap<>();
        for (byte[] key : store.read(CatalogKeys.SLOT, slot -> slot.keys(KeyInterval.ALL, false, Integer.MAX_VALUE))) {
            if (!ReservedKeys.isSystem(key)) {
                records.put(
                        new String(key, UTF_8),
                        Objects.requireNonNull(store.get(CatalogKeys.SLOT, key)).value());
            }
        }
        return CatalogState.of(records);
    }

    private void apply(ShardStateMachine machine, Command command) throws IOException {
        List<byte[]> commands = List.of(encode(command));
        long index = machine.appliedIndex() + 1;
        LogReplay.apply(machine, index, commands);
        if (writer != null) {
            writer.add(ByteWriter.encode(LogItems.run(machine.shardId(), index, commands)));
        }
    }

    private static byte[] encode(Command command) {
        return CommandCodec.encode(Envelope.of(command));
    }
}
