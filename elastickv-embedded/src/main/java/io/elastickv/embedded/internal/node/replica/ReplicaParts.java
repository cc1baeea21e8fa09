package io.elastickv.embedded.internal.node.replica;

import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.node.checkpoint.ShardCheckpoints;
import io.elastickv.embedded.internal.node.directory.ShardBirth;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDirectory;
import java.nio.file.Path;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** The environment in which {@link ShardFactory} makes replicas; simulations have their own. Thread-safe. */
public interface ReplicaParts {

    /** Where checkpoints are kept. */
    NodeFiles files();

    /** The directory of the checkpoints of the replica of {@code group}. */
    Path checkpoints(int group);

    /** Whether to go on as if nothing was lost with the memory of the machine. */
    boolean acceptMemoryLoss();

    /** A machine as of the beginning of the shard's log. */
    ShardStateMachine machine(ShardBirth birth);

    /** How the replica's checkpoints are made, served and fetched. */
    ShardCheckpoints checkpoints(int group, ShardStateMachine machine, CheckpointDirectory directory);

    /**
     * Puts a replica together from what was recovered of it.
     *
     * @param replicasHere how many share the node's memory
     */
    ShardHost assemble(
            ShardFactory.Request request,
            int replicasHere,
            ShardStateMachine machine,
            ShardCheckpoints checkpoints,
            ShardRecovery.Recovered recovered);

    /**
     * Does {@code work} with an executor that runs up to {@code tasks} tasks at a time; returns once all have ended.
     */
    void inParallel(int tasks, Consumer<Executor> work);
}
