package io.elastickv.embedded.internal.node.control;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.ExpiryChange;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.command.Precondition;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.directory.SplitOrigin;
import io.elastickv.embedded.internal.raft.core.Configuration;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.StateCapture;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warms up the split code soon after the process starts, by splitting a scratch shard and starting checkpoints of the
 * resulting shards.
 *
 * <p>A split is applied on an event loop, so all requests on that loop wait for it. A split normally takes a few
 * hundred microseconds. The first split in a process takes about 20 ms, because its code has not been loaded, linked or
 * compiled yet. The warm-up pays that cost on a background thread.
 */
public final class SplitWarmUp {

    private static final Logger LOG = LoggerFactory.getLogger(SplitWarmUp.class);

    private static final int WRITES = 200;
    private static final int NEAR_SLOTS = 100;

    /** The slots at which to split. */
    private static final int[] CUTS = {10_923, 7_282, 4_855};

    /**
     * The encoded writes that the warm-up applies. A shard stores each range of slots, called a bucket, in a separate
     * off-heap map. The keys of these writes fall into only a few buckets, so that the warm-up needs only a few maps.
     */
    private static final List<byte[]> WRITTEN = writes();

    private static final Set<StorageEngine> DONE = ConcurrentHashMap.newKeySet();

    private SplitWarmUp() {}

    /**
     * Schedules the warm-up, unless this process has already done so for the same storage engine. The warm-up takes up
     * to one second of CPU time.
     */
    public static void soon(NodeConfig config, Executor executor) {
        if (!DONE.add(config.storage().engine())) {
            return;
        }
        try {
            executor.execute(() -> rehearse(config));
        } catch (RejectedExecutionException e) {
            LOG.debug("node {} skips the split warm-up because the node is closing", config.name(), e);
        }
    }

    static void rehearse(NodeConfig config) {
        byte[] members = Configuration.of(List.of("rehearsal")).encode();
        SplitOrigin origin = new SplitOrigin(
                0,
                SplitOrigin.NONE,
                1,
                List.of(new SlotRange(0, KeySlot.COUNT - 1)),
                Configuration.of(List.of("rehearsal")));
        List<ShardStateMachine> machines = new ArrayList<>();
        try {
            ShardStateMachine parent = origin.newMachine(config.engine());
            machines.add(parent);
            parent.onSplit((from, split, child) -> machines.add(child));
            long index = 0;
            for (byte[] write : WRITTEN) {
                parent.apply(++index, write);
            }
            parent.meter().roll(System.nanoTime(), true);
            for (int split = 1; split <= CUTS.length; split++) {
                OwnershipCommand.SplitShard command =
                        new OwnershipCommand.SplitShard(split, split + 1, CUTS[split - 1], split, split + 1, members);
                parent.apply(++index, CommandCodec.encode(Envelope.of(command)));
            }
            // A real split also encodes this response on the event loop.
            ReplicaProtocol.encode(Answer.done("the shard is split"));
            for (ShardStateMachine machine : machines) {
                for (byte[] write : WRITTEN) {
                    machine.apply(machine.appliedIndex() + 1, write); // Writes to other shards' slots are rejected.
                }
                try (StateCapture checkpoint = machine.beginCapture()) {
                    // After a real split, the new shard writes a checkpoint immediately while writes continue. So also
                    // warm up the code that applies writes during a checkpoint.
                    for (byte[] write : WRITTEN) {
                        machine.apply(machine.appliedIndex() + 1, write);
                    }
                }
            }
        } finally {
            machines.forEach(ShardStateMachine::close);
        }
    }

    /** Returns writes to keys on both sides of each split point. */
    private static List<byte[]> writes() {
        List<byte[]> writes = new ArrayList<>();
        for (int i = 0; writes.size() < WRITES; i++) {
            byte[] key = ("key-" + i).getBytes(UTF_8);
            int slot = KeySlot.of(key);
            if (IntStream.of(CUTS).anyMatch(cut -> Math.abs(slot - cut) < NEAR_SLOTS)) {
                writes.add(CommandCodec.encode(Envelope.of(
                        new Command.Put(key, new byte[100], Precondition.ALWAYS, ExpiryChange.NEVER, false))));
            }
        }
        return writes;
    }
}
