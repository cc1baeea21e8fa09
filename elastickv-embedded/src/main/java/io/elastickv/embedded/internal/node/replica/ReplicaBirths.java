package io.elastickv.embedded.internal.node.replica;

import io.elastickv.embedded.internal.node.directory.ShardBirth;
import io.elastickv.embedded.internal.placement.plan.Descriptions;
import io.elastickv.embedded.internal.raft.core.Role;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiConsumer;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes replicas of what the splits of this node's shards hand over, and has their parents' logs kept until these
 * replicas can do without; the order of things is in ADR 0013. For one thread at a time, if nothing else is said.
 */
final class ReplicaBirths {

    private static final Logger LOG = LoggerFactory.getLogger(ReplicaBirths.class);

    private final String self;
    private final ReplicaRegister register;
    private final Map<Integer, ShardHost> hosts;
    private final RunningReplicas running;
    private final ShardFactory factory;
    private final SplitOffs splitOffs;
    private final IntConsumer requireCheckpoint;
    private final Executor births;
    private final BiConsumer<ShardHost, SplitOffs.Handed> again;

    /** What was split off and has a replica here that is not in the directory's file yet. */
    private final List<SplitOffs.Handed> unkept = new ArrayList<>();

    private boolean keepingFails;

    /**
     * @param hosts the open replicas by shard; others change it
     * @param requireCheckpoint has a checkpoint of a shard made soon, unless that is going on
     * @param births makes replicas of what is split off: one at a time, and for nothing else, as callers wait for it
     * @param again opens a replica that has failed anew, from what its parent hands over once more
     */
    ReplicaBirths(
            String self,
            ReplicaRegister register,
            Map<Integer, ShardHost> hosts,
            RunningReplicas running,
            ShardFactory factory,
            SplitOffs splitOffs,
            IntConsumer requireCheckpoint,
            Executor births,
            BiConsumer<ShardHost, SplitOffs.Handed> again) {
        this.self = self;
        this.register = register;
        this.hosts = hosts;
        this.running = running;
        this.factory = factory;
        this.splitOffs = splitOffs;
        this.requireCheckpoint = requireCheckpoint;
        this.births = births;
        this.again = again;
    }

    /** Whether the replica of {@code shard} put the entry at {@code index} into its log. On the loop of that. */
    boolean leadsTermOf(int shard, long index) {
        ShardHost host = hosts.get(shard);
        return host != null && host.group().leadsTermOf(index);
    }

    /**
     * Runs {@code task} soon; on the loop of {@code parent}.
     *
     * <p>The log must get the entries of the parent, the split among them, before it is told that the split is
     * committed, and they are handed to it at the end of the iteration of the loop that has just applied them.
     */
    void afterTheLog(int parent, Runnable task) {
        ShardHost host = hosts.get(parent);
        if (host == null) {
            throw new RejectedExecutionException("shard " + parent + " is not here any more");
        }
        host.loop().execute(() -> {
            try {
                births.execute(task);
            } catch (RejectedExecutionException e) {
                LOG.debug("the node is closing; the next start finds the split in the log", e);
            }
        });
    }

    /** What was split off from a shard here becomes a replica of its own; soon after the split, not on a loop. */
    void born(int shard) {
        SplitOffs.Handed handed = splitOffs.take(shard);
        if (handed == null) {
            return;
        }
        ShardHost host;
        try {
            if (register.key(shard) == null && !register.admit(handed)) {
                handed.drop();
                handed.settle();
                LOG.info("node {}: shard {} was split off without a replica here", self, shard);
                return;
            }
            ShardHost present = hosts.get(shard);
            if (present != null || running.isYetToStart(shard)) {
                // Also one that is only just being started: there must never be two of one group.
                splitOffs.hasReplica(handed);
                if (present != null && ReplicaRevival.needsItsParent(present)) {
                    again.accept(present, handed);
                    return;
                }
                handed.drop(); // it has a state of its own, or gets one from its leader
                return;
            }
            host = factory.create(register.request(shard, handed), Math.max(1, hosts.size()));
        } catch (RuntimeException e) {
            LOG.error(
                    "node {}: no replica is made of shard {}, which was split off: the next start tries again, and"
                            + " until then the log of shard {} grows",
                    self,
                    shard,
                    handed.birth().parent(),
                    e);
            return;
        }
        ShardHost parent = hosts.get(handed.birth().parent());
        boolean leads = parent != null && parent.group().status().role() == Role.LEADER;
        boolean preferred = handed.birth().preferredLeader().equals(self);
        running.start(host, group -> {
            if (handed.proposedHere() && preferred) {
                group.leadership().leadAtBirth();
            } else if (leads) {
                group.leadership().campaignAtBirth();
            } else {
                group.leadership().greetAtBirth();
                if (preferred) {
                    group.leadership().campaignSoon();
                }
            }
        });
        unkept.add(handed);
        // Only now, as callers wait for its leader: until then the parent's log makes it again after a crash.
        keepBorn();
        lookAfter();
        LOG.info(
                "node {}: shard {} is here, split off from shard {}: {}",
                self,
                shard,
                handed.birth().parent(),
                handed.birth().slots().stream().map(Descriptions::slots).collect(Collectors.joining(", ")));
    }

    /** Keeps that there are replicas of what was split off; tried again until it is. */
    private void keepBorn() {
        try {
            register.save();
        } catch (RuntimeException e) {
            if (!keepingFails) {
                LOG.error(
                        "node {}: it could not be kept that replicas of shards {} are here, which were split off; it is"
                                + " tried again, and until then the logs of those that they were split off from grow",
                        self,
                        unkept.stream().map(SplitOffs.Handed::shard).toList(),
                        e);
            }
            keepingFails = true;
            return;
        }
        keepingFails = false;
        unkept.forEach(splitOffs::hasReplica);
        unkept.clear();
    }

    /** Sees to it that what was split off gets a checkpoint, and tells its parent of that; a few times a second. */
    void lookAfter() {
        if (!unkept.isEmpty()) {
            keepBorn();
        }
        for (SplitOffs.Handed handed : splitOffs.unsafe()) {
            int shard = handed.shard();
            ShardHost host = hosts.get(shard);
            if (host == null ? register.key(shard) == null : host.checkpoints().isSound()) {
                splitOffs.safe(shard);
            } else if (host != null) {
                requireCheckpoint.accept(shard);
            }
        }
    }

    /** Whether the parent's replica here will hand the shard over when it comes by the split in its log. */
    boolean isYetToBeSplitOff(ShardBirth birth) {
        ShardHost parent = birth.isSplitOff() ? hosts.get(birth.parent()) : null;
        if (parent == null || parent.group().status().failed()) {
            return false;
        }
        ShardStateMachine.Ownership now = parent.stateMachine().ownership();
        return splitOffs.isWaiting(birth.shard())
                || (now.epoch() < birth.epoch()
                        && now.slots().contains(birth.slots().get(0).first()));
    }
}
