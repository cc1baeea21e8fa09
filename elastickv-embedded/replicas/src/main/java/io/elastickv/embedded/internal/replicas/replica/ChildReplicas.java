package io.elastickv.embedded.internal.replicas.replica;

import io.elastickv.embedded.internal.node.base.Tasks;
import io.elastickv.embedded.internal.placement.plan.model.Descriptions;
import io.elastickv.embedded.internal.replicas.directory.SplitOrigin;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the local replica of the new shard (the child) when a local shard (the parent) splits. The parent must keep
 * its log until the child no longer needs that log for recovery. ADR 0013 describes the order of the steps. Unless
 * stated otherwise, the methods must be called by one thread at a time.
 */
final class ChildReplicas {

    private static final Logger LOG = LoggerFactory.getLogger(ChildReplicas.class);

    private final String self;
    private final ReplicaRegister register;
    private final Map<Integer, ShardHost> hosts;
    private final RunningReplicas running;
    private final ShardFactory factory;
    private final SplitOffs splitOffs;
    private final NodeCheckpoints checkpoints;
    private final Executor splitExecutor;
    private final BiConsumer<ShardHost, SplitOffs.Handed> again;

    /** The newly split-off shards whose replica is running, but is not yet in the node's replica list on disk. */
    private final List<SplitOffs.Handed> unsaved = new ArrayList<>();

    private boolean savingFails;

    /**
     * Creates an instance.
     *
     * @param splitExecutor creates the child replicas, one at a time; must run no other work, because callers wait for
     *     the children
     * @param again reopens the failed replica of a split-off shard. The replica starts from the initial state that the
     *     parent shard has recreated by replaying the split
     */
    ChildReplicas(
            NodeParts parts,
            ReplicaRegister register,
            RunningReplicas running,
            ShardFactory factory,
            SplitOffs splitOffs,
            Executor splitExecutor,
            BiConsumer<ShardHost, SplitOffs.Handed> again) {
        this.self = parts.config().name();
        this.register = register;
        this.hosts = running.hosts();
        this.running = running;
        this.factory = factory;
        this.splitOffs = splitOffs;
        this.checkpoints = parts.checkpoints();
        this.splitExecutor = splitExecutor;
        this.again = again;
    }

    /**
     * Returns whether the local replica of {@code shard} appended the entry at {@code index} as the leader. Must be
     * called on that shard's event loop.
     */
    boolean leadsTermOf(int shard, long index) {
        ShardHost host = hosts.get(shard);
        // A replica that is being reopened replays its splits on another thread, and leads nothing.
        return host != null && host.loop().inLoop() && host.group().leadsTermOf(index);
    }

    /**
     * Schedules {@code task} to run after the shard {@code parent}, which is being split, has passed its pending Raft
     * entries to the node's log. Must be called on the event loop of {@code parent}.
     *
     * <p>During a split, the node's log must receive the Raft entry with the split command before the record that marks
     * that entry as committed. Otherwise a crash between the two writes would leave a log that marks a missing entry as
     * committed. {@code task} writes that record, so it must wait until the shard being split has passed its entries to
     * the log.
     *
     * <p>A split's Raft entry may not be in the local log yet when the split is applied. The event loop can apply a
     * committed entry from memory in the middle of an iteration, but passes new entries to the log only at the end of
     * the iteration. A record that is written immediately on applying the split could therefore reach the log before
     * the split's own entry.
     */
    void afterLogSubmit(int parent, Runnable task) {
        ShardHost host = hosts.get(parent);
        if (host == null) {
            throw new RejectedExecutionException("shard " + parent + " has no replica on this node");
        }
        host.loop().execute(() -> {
            Tasks.tryExecute(splitExecutor, task, "the node is closing; the next start finds the split in the log");
        });
    }

    /** Creates and starts the replica of a shard that was just split off. Must not be called on an event loop. */
    void createChild(int shard) {
        SplitOffs.Handed handed = splitOffs.take(shard);
        if (handed == null) {
            return;
        }
        ShardHost host;
        try {
            if (register.key(shard) == null && !register.admit(handed)) {
                handed.drop();
                handed.settle();
                LOG.debug("node {}: shard {} was split off and has no replica on this node", self, shard);
                return;
            }
            ShardHost present = hosts.get(shard);
            if (present != null
                    || running.isYetToStart(shard)
                    || register.origin(shard).parent() == SplitOrigin.RESTORED) {
                // The child already has a replica here, which is running or about to start. Do not create another,
                // because a group must never have two replicas on one node.
                splitOffs.hasReplica(handed);
                if (present != null && ReplicaReopener.needsItsParent(present)) {
                    again.accept(present, handed);
                    return;
                }
                // Discard the initial data that the split produced for the new shard. This node already has a replica
                // of the new shard, and that replica either has its own data or will receive a snapshot.
                handed.drop();
                return;
            }
            host = factory.create(register.request(shard, handed), Math.max(1, hosts.size()));
        } catch (RuntimeException e) {
            LOG.error(
                    "node {}: could not create the replica of shard {} after a split. Restart the node to try again;"
                            + " until then the log of shard {} grows",
                    self,
                    shard,
                    handed.origin().parent(),
                    e);
            return;
        }
        ShardHost parent = hosts.get(handed.origin().parent());
        boolean leads = parent != null && parent.isLeader();
        boolean preferred = handed.origin().preferredLeader().equals(self);
        running.start(host, group -> {
            if (handed.proposedHere() && preferred) {
                group.leadership().leadAfterSplit();
            } else if (leads) {
                group.leadership().campaignAfterSplit();
            } else {
                group.leadership().announceAfterSplit();
                if (preferred) {
                    group.leadership().campaignSoon();
                }
            }
        });
        unsaved.add(handed);
        // Start the new shard's replica before saving the node's replica list, because callers are waiting for the new
        // shard to get a leader. A crash before the list is saved does no harm, because replaying the parent shard's
        // log creates the replica again.
        saveChildren();
        checkChildren();
        LOG.debug(
                "node {}: created the replica of shard {}, which was split off from shard {}: {}",
                self,
                shard,
                handed.origin().parent(),
                handed.origin().slots().stream().map(Descriptions::slots).collect(Collectors.joining(", ")));
    }

    /**
     * Saves the replica list with the new children. After a failure, {@link #checkChildren} retries until it succeeds.
     */
    private void saveChildren() {
        try {
            register.save();
        } catch (RuntimeException e) {
            if (!savingFails) {
                LOG.error(
                        "node {}: could not record the new replicas of shards {} in the data directory. The write is"
                                + " retried; until it succeeds, the logs of their parent shards grow. Check the disk.",
                        self,
                        unsaved.stream().map(SplitOffs.Handed::shard).toList(),
                        e);
            }
            savingFails = true;
            return;
        }
        savingFails = false;
        unsaved.forEach(splitOffs::hasReplica);
        unsaved.clear();
    }

    /**
     * Requests a checkpoint of each replica that a split has just created (a child). Until the child has a durable
     * checkpoint, the child's recovery depends on the log of the shard that was split (the parent). Once the checkpoint
     * exists, this method notifies the parent. Must be called a few times a second.
     */
    void checkChildren() {
        if (!unsaved.isEmpty()) {
            saveChildren();
        }
        for (SplitOffs.Handed handed : splitOffs.unsafe()) {
            int shard = handed.shard();
            ShardHost host = hosts.get(shard);
            if (host == null ? register.key(shard) == null : host.checkpoints().isSound()) {
                splitOffs.safe(shard);
            } else if (host != null) {
                checkpoints.require(shard);
            }
        }
    }

    /**
     * Returns whether a new shard is still waiting for its initial state from the local replica of the parent shard.
     * The parent is the shard whose split created the new shard. The parent's replica passes on the state when it
     * applies the split command. {@code origin} identifies the new shard and the parent.
     */
    boolean isYetToBeSplitOff(SplitOrigin origin) {
        ShardHost parent = origin.isSplitOff() ? hosts.get(origin.parent()) : null;
        if (parent == null || parent.group().status().failed()) {
            return false;
        }
        ShardStateMachine.Ownership now = parent.stateMachine().ownership();
        return splitOffs.isWaiting(origin.shard())
                || (now.epoch() < origin.epoch()
                        && now.slots().contains(origin.slots().get(0).first()));
    }
}
