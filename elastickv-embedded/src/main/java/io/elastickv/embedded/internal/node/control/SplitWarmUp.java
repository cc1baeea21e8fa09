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
import io.elastickv.embedded.internal.node.directory.ShardBirth;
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
 * Splits a shard that nobody sees, and begins checkpoints of the parts, once in a process, soon after its start. A
 * split is applied on a loop while all callers of that loop wait; it takes some hundred microseconds, but the first one
 * in a process some 20 ms, for code that was never loaded, linked or compiled. That is done here, where nobody waits.
 */
public final class SplitWarmUp {

    private static final Logger LOG = LoggerFactory.getLogger(SplitWarmUp.class);

    private static final int WRITES = 200;
    private static final int NEAR_SLOTS = 100;

    /** Within a bucket, so that one is divided. */
    private static final int[] CUTS = {10_923, 7_282, 4_855};

    /** Few buckets: with each a map off the heap has to be made. */
    private static final List<byte[]> WRITTEN = writes();

    private static final Set<StorageEngine> DONE = ConcurrentHashMap.newKeySet();

    private SplitWarmUp() {}

    /** Has it done unless that was done before with the same kind of storage. Takes up to a second of one processor. */
    public static void soon(NodeConfig config, Executor births) {
        if (!DONE.add(config.storage().engine())) {
            return;
        }
        try {
            births.execute(() -> rehearse(config));
        } catch (RejectedExecutionException e) {
            LOG.debug("node {} is closing, no split is rehearsed", config.name(), e);
        }
    }

    static void rehearse(NodeConfig config) {
        byte[] members = Configuration.of(List.of("rehearsal")).encode();
        ShardBirth birth = new ShardBirth(
                0,
                ShardBirth.NONE,
                1,
                List.of(new SlotRange(0, KeySlot.COUNT - 1)),
                Configuration.of(List.of("rehearsal")));
        List<ShardStateMachine> machines = new ArrayList<>();
        try {
            ShardStateMachine parent = birth.newMachine(config.engine());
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
            ReplicaProtocol.encode(Answer.done("it is split")); // also on the loop
            for (ShardStateMachine machine : machines) {
                for (byte[] write : WRITTEN) {
                    machine.apply(machine.appliedIndex() + 1, write); // those of other slots are refused
                }
                machine.findEntriesToMove();
                while (machine.tidyUp(WRITES)) {
                    // until nothing is left to be moved
                }
                try (StateCapture checkpoint = machine.beginCapture()) {
                    // A new shard gets one at once, and callers go on writing.
                    for (byte[] write : WRITTEN) {
                        machine.apply(machine.appliedIndex() + 1, write);
                    }
                }
            }
        } finally {
            machines.forEach(ShardStateMachine::close);
        }
    }

    /** Of keys on both sides of the cuts. */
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
