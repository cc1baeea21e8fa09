package io.elastickv.embedded.internal.replicas.replica;

import io.elastickv.embedded.internal.placement.catalog.ReplicaKey;
import io.elastickv.embedded.internal.raft.EntryId;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.core.model.HardState;
import io.elastickv.embedded.internal.replicas.directory.SplitOrigin;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.SlotRanges;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Carries out a {@link Rebuild} in the data directory. The list of replicas records the outcome, so that the outcome
 * survives a crash: a replica's key has the rebuild's version, or that version is banned.
 *
 * <p>The methods block. Only one thread at a time may work on a group.
 */
public final class RebuiltReplicas {
    private static final long WAIT_MILLIS = 10;

    /** The number of waits for a former replica, after which other groups get their turn. */
    private static final int MAX_WAITS = 300;

    /** How far a rebuild has come. */
    public enum Stage {
        /** The rebuild can still be begun or refused. */
        OPEN,
        /** The node is opening the replica. */
        OPENING,
        STARTED,
        REFUSED
    }

    /** Also the lock for all changes of the node's replicas. */
    private final LocalReplicas local;

    private final NodeParts parts;

    RebuiltReplicas(LocalReplicas local, NodeParts parts) {
        this.local = local;
        this.parts = parts;
    }

    /** Returns the stage of a rebuild, after resuming any step that a crash or a failure has interrupted. */
    public Stage resume(Rebuild rebuild) {
        int group = rebuild.group();
        synchronized (local) {
            if (!local.register.isOpen()
                    || local.running.isYetToStart(group)
                    || local.reopener.isInProgress(group)
                    || SoleMember.of(rebuild).equals(local.alone.get(group))) {
                return Stage.OPENING;
            }
            ReplicaKey key = local.key(group);
            long banned = local.register.held().removed().getOrDefault(group, 0L);
            if (banned == rebuild.version()) {
                return Stage.REFUSED;
            } else if (banned > rebuild.version() || (key != null && key.version() > rebuild.version())) {
                return Stage.STARTED;
            } else if (!keyOf(rebuild).equals(key)) {
                return Stage.OPEN;
            }
            ShardHost host = host(group);
            if (host != null) {
                // A crash may have come between the new key and the new entry.
                return SoleMember.of(rebuild).isIn(parts.log().group(group))
                                || host.group()
                                                .status()
                                                .committedConfiguration()
                                                .version()
                                        >= rebuild.version()
                        ? Stage.STARTED
                        : Stage.OPEN;
            }
        }
        start(group);
        return Stage.STARTED;
    }

    /** Durably rules out a rebuild that is {@link Stage#OPEN}. */
    public void refuse(Rebuild rebuild) {
        synchronized (local) {
            if (local.key(rebuild.group()) == null && !local.removal.isInProgress(rebuild.group())) {
                local.removal.finish(List.of(rebuild.group())); // A failed installation may have left files.
            }
            local.register.ban(rebuild.group(), rebuild.version());
        }
    }

    /**
     * Schedules the local replica to continue alone. A replica that a split has just created first writes a checkpoint.
     *
     * @return false if the node has no replica with a state
     */
    public boolean continueAlone(Rebuild rebuild) {
        synchronized (local) {
            ShardHost host = host(rebuild.group());
            if (host == null
                    || host.group().status().stateLost()
                    || host.group().replaced() != null) {
                return false;
            }
            if (!ReplicaReopener.hasStateOfItsOwn(host)) {
                return host.stateMachine().appliedIndex() > 0;
            }
            local.alone.put(rebuild.group(), SoleMember.of(rebuild));
            local.reopener.hurry(rebuild.group());
        }
        parts.threads().control(local::reopenFailed);
        return true;
    }

    /** Deletes the group's outdated replica, if any, and keeps splits and former leaders from creating another. */
    public void clear(Rebuild rebuild) throws IOException {
        for (int waits = 0; !tryToClear(rebuild); waits++) {
            if (waits == MAX_WAITS || !parts.config().environment().pause(WAIT_MILLIS)) {
                throw new IOException("the former replica is still in use");
            }
        }
    }

    private boolean tryToClear(Rebuild rebuild) {
        int group = rebuild.group();
        synchronized (local) {
            ShardHost host = host(group);
            if (local.reopener.isInProgress(group)
                    || (host != null && !host.stateMachine().unsafeChildren().isEmpty())) {
                return false;
            }
            ReplicaKey key = local.key(group);
            if (key != null && key.version() >= rebuild.version()) {
                throw new IllegalStateException("the group already has a later replica on this node");
            } else if (key != null) {
                local.remove(group, rebuild.version() - 1);
            } else if (!local.removal.isInProgress(group)) {
                local.register.ban(group, rebuild.version() - 1);
                return true;
            }
            return false;
        }
    }

    /**
     * Replaces the local replica, if any, by one with the given state, and takes ownership of the state.
     *
     * @param last the last entry that the state includes
     */
    public void install(Rebuild rebuild, ShardStateMachine state, EntryId last) throws IOException {
        int group = rebuild.group();
        long term = Math.max(last.term(), parts.log().group(group).hardState().term());
        String member = MemberId.of(parts.config().name(), keyOf(rebuild).text());
        // The shipped log has only the version of the former configuration.
        Configuration before = new Configuration(last.configuration(), List.of(member), List.of(), true);
        try {
            clear(rebuild);
        } catch (IOException | RuntimeException | Error e) {
            state.close();
            throw e;
        }
        try {
            local.restored().own(Map.of(group, state));
            // Until the replica is listed, a restart deletes these files as those of a removed replica.
            ShardFactory.deleteCheckpoints(parts.directory(), group);
            local.restored().writeCheckpoint(group, last.term(), before);
            LogWrite base = new LogWrite();
            base.batch
                    .addRemoved(group)
                    .add(group, new HardState(term, null))
                    .addBase(group, last.index(), last.term());
            ShardRecovery.submit(group, parts.log(), base);
            SoleMember.of(rebuild).append(group, parts.log(), member);
            synchronized (local) {
                local.register.add(originOf(state, before), keyOf(rebuild));
            }
            start(group);
        } finally {
            Optional.ofNullable(local.restored().take(group)).ifPresent(ShardStateMachine::close);
        }
    }

    private SplitOrigin originOf(ShardStateMachine state, Configuration members) {
        ShardStateMachine.Ownership now = state.ownership();
        // An origin needs a slot, but every replica of this shard starts from a snapshot.
        SlotRanges slots = now.slots().isEmpty() ? SlotRanges.of(0, 0) : now.slots();
        long epoch = now.slots().isEmpty() ? 0 : now.epoch();
        return Objects.requireNonNullElse(
                local.register.origin(state.shardId(), null),
                new SplitOrigin(state.shardId(), SplitOrigin.RESTORED, epoch, slots.ranges(), members));
    }

    private void start(int group) {
        ShardHost host = local.factory.create(
                local.register.request(group, null), local.running.hosts().size() + 1, false);
        synchronized (local) {
            if (local.key(group) != null && host(group) == null) {
                local.start(host, replica -> replica.leadership().campaign());
                return;
            }
        }
        host.close();
    }

    private ReplicaKey keyOf(Rebuild rebuild) {
        return ReplicaKey.added(parts.directory().nodeId(), rebuild.version());
    }

    private @Nullable ShardHost host(int group) {
        return local.running.hosts().get(group);
    }
}
