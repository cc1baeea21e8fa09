package io.elastickv.embedded.internal.replicas.control;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.command.ResultCodec;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryCodec;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.replicas.directory.SplitOrigin;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.StateCapture;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes to, reads from and splits a scratch shard once in each process, so that the JVM loads and compiles that code
 * before a real shard needs the code.
 *
 * <p>Code is many times slower when it runs for the first time. For example, the first split in a process blocks an
 * event loop for about 20 ms, and a later split for less than 1 ms. A node that has stored no data yet is also slow to
 * load and serve the first busy shard that moves to the node.
 */
public final class ShardWarmUp {

    private static final Logger LOG = LoggerFactory.getLogger(ShardWarmUp.class);

    /** The number of keys. The JVM compiles a method after several hundred calls. */
    private static final int KEYS = 1_500;

    /** The number of keys that are written to each shard after the splits. */
    private static final int KEYS_AFTER_SPLIT = 200;

    private static final int NEAR_SLOTS = 100;

    /** The slots at which to split. */
    private static final int[] CUTS = {10_923, 7_282, 4_855};

    private static final Set<StorageKind> STARTED = ConcurrentHashMap.newKeySet();

    private ShardWarmUp() {}

    /**
     * Runs the warm-up on {@code executor}, which takes up to one second of CPU time, and then runs {@code next}. If
     * this process has already started a warm-up for the same storage engine, only {@code next} runs.
     */
    public static void runOnce(NodeConfig config, Executor executor, Runnable next) {
        if (STARTED.add(config.storage().engine())) {
            runBefore(() -> rehearse(config), executor, next);
        } else {
            next.run();
        }
    }

    /** Runs {@code warmUp} on {@code executor}, and then runs {@code next}, even if the warm-up has failed. */
    static void runBefore(Runnable warmUp, Executor executor, Runnable next) {
        try {
            executor.execute(() -> {
                try {
                    warmUp.run();
                } finally {
                    next.run();
                }
            });
        } catch (RejectedExecutionException e) {
            LOG.debug("the warm-up is skipped because the node is closing", e);
        }
    }

    /** Runs the warm-up, and returns the number of keys that could be read from the scratch shard. */
    static int rehearse(NodeConfig config) {
        Configuration members = Configuration.of(List.of("rehearsal"));
        SplitOrigin origin =
                new SplitOrigin(0, SplitOrigin.NONE, 1, List.of(new SlotRange(0, KeySlot.COUNT - 1)), members);
        List<byte[]> keys = keys();
        List<ShardStateMachine> machines = new ArrayList<>();
        try {
            ShardStateMachine parent = origin.newMachine(config.engine());
            machines.add(parent);
            parent.onSplit((from, split, child) -> machines.add(child));
            write(parent, keys);
            write(parent, keys); // Replacing a value runs other code than adding a key.
            int found = read(parent, keys);
            parent.meter().roll(System.nanoTime(), true);
            split(parent, members);
            List<byte[]> few = keys.subList(0, KEYS_AFTER_SPLIT);
            for (ShardStateMachine machine : machines) {
                write(machine, few); // Writes to other shards' slots are rejected.
                // After a real split, the new shard immediately writes a checkpoint while writes continue.
                try (StateCapture checkpoint = machine.beginCapture()) {
                    write(machine, few);
                }
            }
            return found;
        } finally {
            machines.forEach(ShardStateMachine::close);
        }
    }

    private static void write(ShardStateMachine machine, List<byte[]> keys) {
        byte[] value = new byte[100];
        for (byte[] key : keys) {
            ResultCodec.encode(
                    apply(machine, new Command.Put(key, value, Precondition.ALWAYS, ExpiryChange.NEVER, false)));
        }
    }

    private static int read(ShardStateMachine machine, List<byte[]> keys) {
        int found = 0;
        for (byte[] key : keys) {
            Query query = QueryCodec.decode(QueryCodec.encode(new Query.Get(key)));
            QueryResult result = QueryCodec.decodeResult(QueryCodec.encode(machine.query(query, 0)));
            found += result instanceof QueryResult.Value stored && stored.value() != null ? 1 : 0;
        }
        return found;
    }

    private static void split(ShardStateMachine parent, Configuration members) {
        for (int split = 1; split <= CUTS.length; split++) {
            int cut = CUTS[split - 1];
            apply(parent, new OwnershipCommand.SplitShard(split, split + 1, cut, split, split + 1, members.encode()));
        }
        // A real split also encodes this response on the event loop.
        ReplicaProtocol.encode(Answer.done("the shard is split"));
    }

    private static CommandResult apply(ShardStateMachine machine, Command command) {
        return machine.apply(machine.appliedIndex() + 1, CommandCodec.encode(Envelope.of(command)));
    }

    /**
     * Returns the keys for the warm-up. A shard creates one off-heap map for each range of slots that has keys. To keep
     * the number of maps small, all keys lie in a few narrow ranges, around the slots at which the warm-up splits its
     * shard.
     */
    private static List<byte[]> keys() {
        List<byte[]> keys = new ArrayList<>();
        for (int i = 0; keys.size() < KEYS; i++) {
            byte[] key = ("key-" + i).getBytes(UTF_8);
            int slot = KeySlot.of(key);
            for (int cut : CUTS) {
                if (Math.abs(slot - cut) < NEAR_SLOTS) {
                    keys.add(key);
                }
            }
        }
        return keys;
    }
}
