package io.elastickv.embedded.internal.node.replica;

import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.node.checkpoint.ShardCheckpoints;
import io.elastickv.embedded.internal.node.directory.SplitOrigin;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDirectory;
import java.nio.file.Path;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** The environment in which {@link ShardFactory} creates replicas. Tests supply their own. Thread-safe. */
public interface ReplicaParts {

    /** Returns the file system that stores the checkpoints. */
    NodeFiles files();

    /** Returns the checkpoint directory of the replica of {@code group}. */
    Path checkpoints(int group);

    /**
     * Returns whether replicas may resume work even though writes that were not yet synced to disk may have been lost,
     * for example in a power failure.
     */
    boolean acceptMemoryLoss();

    /** Creates a state machine in the state at the beginning of the shard's log. */
    ShardStateMachine machine(SplitOrigin origin);

    /** Creates the object that writes, serves and fetches the replica's checkpoints. */
    ShardCheckpoints checkpoints(int group, ShardStateMachine machine, CheckpointDirectory directory);

    /**
     * Assembles a replica from its recovered state.
     *
     * @param replicasHere the number of replicas that share the node's memory
     */
    ShardHost assemble(
            ShardFactory.Request request,
            int replicasHere,
            ShardStateMachine machine,
            ShardCheckpoints checkpoints,
            ShardRecovery.Recovered recovered);

    /**
     * Runs {@code work} with an executor that runs up to {@code tasks} tasks concurrently. Returns after all tasks have
     * finished.
     */
    void inParallel(int tasks, Consumer<Executor> work);
}
