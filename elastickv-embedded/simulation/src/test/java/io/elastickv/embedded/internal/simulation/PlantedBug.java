package io.elastickv.embedded.internal.simulation;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.MergeChunk;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.placement.driver.Actions;
import io.elastickv.embedded.internal.raft.contract.GroupSnapshots;
import io.elastickv.embedded.internal.raft.core.BrokenCores;
import io.elastickv.embedded.internal.raft.core.RaftCore;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.core.model.HardState;
import io.elastickv.embedded.internal.raft.core.model.LogEntry;
import io.elastickv.embedded.internal.raft.core.model.RaftConfig;
import io.elastickv.embedded.internal.raft.core.model.RestoredState;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.SplitHost;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.random.RandomGenerator;

/** The deliberate bugs that the whole-stack simulation must detect. */
enum PlantedBug {
    /** The disk ignores all syncs. */
    NOTHING_IS_SYNCED(new MisbehavingDisk(SimulatedDisk.Misbehavior.NO_SYNC)),

    /** A write is acknowledged shortly before it is synced. */
    ACKNOWLEDGED_BEFORE_THE_SYNC(new MisbehavingDisk(SimulatedDisk.Misbehavior.LATE_SYNC) {
        @Override
        Set<Fault.Kind> faults() {
            return EnumSet.of(Fault.Kind.POWER_CUT, Fault.Kind.POWER_CUT_OF_ALL, Fault.Kind.CRASH_WHILE_WRITING);
        }
    }),

    /** A failed append is acknowledged. */
    FAILED_APPENDS_ARE_ACKNOWLEDGED(new MisbehavingDisk(SimulatedDisk.Misbehavior.ERRORS_SWALLOWED) {
        @Override
        boolean watchesFailStop() {
            return false;
        }
    }),

    /** A node forgets its vote in a restart. */
    VOTES_ARE_FORGOTTEN(new Mutation() {
        @Override
        Set<Fault.Kind> faults() {
            return EnumSet.of(Fault.Kind.CAMPAIGN, Fault.Kind.KILL, Fault.Kind.POWER_CUT_OF_ALL);
        }

        @Override
        RestoredState restored(RestoredState found) {
            return with(found, new HardState(found.hardState().term(), null));
        }
    }),

    /** A node forgets its term in a restart. */
    TERMS_ARE_FORGOTTEN(new Mutation() {
        @Override
        RestoredState restored(RestoredState found) {
            return with(found, HardState.INITIAL);
        }
    }),

    /** The leader serves a read without a ReadIndex round that reaches a majority. */
    READS_WITHOUT_A_ROUND(
            new Broken(BrokenCores.Rule.READ_QUORUM, Fault.Kind.CUT_LEADER_OFF, Fault.Kind.PAUSE, Fault.Kind.CAMPAIGN)),

    /** Any replica serves a read from its local state, without confirmation. */
    READS_OF_THE_LOCAL_STATE(new Mutation() {
        @Override
        boolean readsAreConfirmed() {
            return false;
        }
    }),

    /** A new leader serves reads before the first entry of its term is committed. */
    READS_BEFORE_THE_NOOP(
            new Broken(BrokenCores.Rule.READ_AFTER_NOOP, Fault.Kind.KILL, Fault.Kind.SLOW_DISK, Fault.Kind.TRANSFER)),

    /** A follower commits entries that it has not verified against the leader's log. */
    FOLLOWERS_COMMIT_WHAT_IS_NOT_VERIFIED(new Broken(BrokenCores.Rule.COMMIT_VERIFIED)),

    /**
     * A replica reads committed entries from the log file too early. At that time, the file still holds the entries of
     * a deposed leader at the same indexes.
     */
    THE_LOG_IS_READ_BEFORE_IT_IS_WRITTEN(new Broken(
            BrokenCores.Rule.READ_BACK_DURABLE, Fault.Kind.CUT_LEADER_OFF, Fault.Kind.SLOW_DISK, Fault.Kind.CAMPAIGN)),

    /** The state machine does not recognize retries. */
    SESSIONS_ARE_IGNORED(new Mutation() {
        @Override
        Object apply(Replica replica, long index, byte[] payload) {
            Envelope envelope = CommandCodec.decode(payload);
            return replica.machine.apply(
                    index, CommandCodec.encode(new Envelope(0, 0, 0, envelope.timeMillis(), envelope.command())));
        }
    }),

    /** A command that may still be committed is reported as not applied. */
    UNKNOWN_IS_CALLED_NOT_APPLIED(new Mutation() {
        @Override
        boolean unknownIsNotApplied() {
            return true;
        }
    }),

    /** Only the sender of a command checks its slot. The state machine does not. */
    SLOTS_ARE_NOT_CHECKED_AT_APPLY(new Mutation() {
        @Override
        boolean checksSlots() {
            return false;
        }
    }),

    /** A replica ignores a failure to apply an entry, and silently diverges. */
    FAILURES_OF_APPLY_ARE_SWALLOWED(new Mutation() {
        @Override
        Object applyFailed(RuntimeException failure) {
            return new CommandResult.Done();
        }

        @Override
        boolean watchesFailStop() {
            return false;
        }
    }),

    /** Each replica expires keys by its own clock. */
    EXPIRY_BY_THE_LOCAL_CLOCK(new Mutation() {
        @Override
        Object apply(Replica replica, long index, byte[] payload) {
            byte[] stamped = payload.clone();
            CommandCodec.stampTime(stamped, replica.process.node.wallMillis());
            return replica.machine.apply(index, stamped);
        }
    }),

    /**
     * A checkpoint is written without copy-on-write. The checkpoint therefore contains changes from after the
     * checkpoint's log index.
     */
    CHECKPOINTS_WITHOUT_COPY_ON_WRITE(new Mutation() {
        @Override
        GroupSnapshots snapshots(Replica replica, GroupSnapshots real) {
            return new BadSnapshots(BadSnapshots.Mistake.NO_COPY_ON_WRITE, replica, real);
        }
    }),

    /** A checkpoint omits the client sessions, so a retry after a restart is applied again. */
    SESSIONS_DO_NOT_SURVIVE_A_CHECKPOINT(new Mutation() {
        @Override
        GroupSnapshots snapshots(Replica replica, GroupSnapshots real) {
            return new BadSnapshots(BadSnapshots.Mistake.WITHOUT_SESSIONS, replica, real);
        }
    }),

    /** Recovery applies the checkpoint's last entry again. */
    REPLAY_FROM_THE_CHECKPOINTS_INDEX(new Mutation() {
        @Override
        RestoredState restored(RestoredState found) {
            boolean possible = found.appliedIndex() >= found.firstIndex() && found.appliedIndex() > 0;
            return possible ? applied(found, found.appliedIndex() - 1) : found;
        }
    }),

    /** A node whose disk was lost rejoins the group and votes under the old member identity. */
    WIPED_NODES_COME_BACK_AS_THEMSELVES(new Mutation() {
        @Override
        Set<Fault.Kind> faults() {
            return EnumSet.of(Fault.Kind.WIPE, Fault.Kind.CUT_LEADER_OFF, Fault.Kind.SLOW_DISK, Fault.Kind.CAMPAIGN);
        }

        @Override
        boolean wipedNodesAreNew() {
            return false;
        }
    }),

    /** The log time follows the leader's clock when that clock jumps backward. */
    TIME_RUNS_BACKWARDS(new Mutation() {
        @Override
        Set<Fault.Kind> faults() {
            return EnumSet.of(Fault.Kind.CLOCK_JUMP, Fault.Kind.TRANSFER, Fault.Kind.KILL);
        }

        @Override
        Object apply(Replica replica, long index, byte[] payload) {
            replica.machine.store().advanceTime(0);
            return replica.machine.apply(index, payload);
        }
    }),

    /** A read of a slot that has moved to another shard reports the key as absent. */
    READS_OF_SLOTS_THAT_ARE_GONE_ARE_ANSWERED(new Elastic() {
        @Override
        QueryResult answer(Query query, QueryResult real) {
            return query instanceof Query.Get && real instanceof QueryResult.WrongShard
                    ? new QueryResult.Value(null)
                    : real;
        }
    }),

    /** A write is acknowledged although its slot has moved to another shard when the write is applied. */
    WRITES_TO_SLOTS_THAT_ARE_GONE_ARE_ACKNOWLEDGED(new Elastic() {
        @Override
        Object apply(Replica replica, long index, byte[] payload) {
            Object result = replica.machine.apply(index, payload);
            return result instanceof CommandResult.WrongShard
                            && CommandCodec.decode(payload).command() instanceof Command.Put
                    ? new CommandResult.Written(true, index, null)
                    : result;
        }
    }),

    /**
     * After a slot has moved, the new owner does not recognize a retried command whose session was opened in the old
     * shard.
     */
    SESSIONS_ARE_NOT_HANDED_OVER(new Elastic() {
        @Override
        Set<Fault.Kind> faults() {
            return EnumSet.of(Fault.Kind.LOSSY, Fault.Kind.SLOW_NETWORK, Fault.Kind.CUT_ONE_WAY);
        }

        @Override
        Object apply(Replica replica, long index, byte[] payload) {
            Envelope envelope = CommandCodec.decode(payload);
            boolean foreign = envelope.sessionId() != 0 && (envelope.sessionId() & 0x7FFFF) != replica.groupId;
            return replica.machine.apply(
                    index,
                    foreign
                            ? CommandCodec.encode(new Envelope(0, 0, 0, envelope.timeMillis(), envelope.command()))
                            : payload);
        }
    }),

    /** The child shard of a split starts without its parent's data. */
    CHILDREN_BEGIN_EMPTY(new Elastic() {
        @Override
        SplitHost splitHost(RealNode host, SplitHost real) {
            return (parent, split, child) -> {
                ShardStateMachine empty = host.process.newMachine(
                        split.newShard(), split.newEpoch(), child.ownership().slots());
                empty.skip(child.appliedIndex());
                real.split(parent, split, empty);
            };
        }
    }),

    /** A deposed placement driver can still change the catalog, which then contradicts itself and is rejected. */
    DRIVERS_ARE_NOT_FENCED(new Elastic() {
        @Override
        Set<Fault.Kind> faults() {
            return EnumSet.of(Fault.Kind.CUT_LEADER_OFF, Fault.Kind.PAUSE, Fault.Kind.CAMPAIGN, Fault.Kind.TRANSFER);
        }

        @Override
        boolean onlyViolatesLiveness() {
            return true;
        }

        @Override
        Command ofDriver(Command change) {
            return change instanceof Command.AtomicBatch batch
                    ? new Command.AtomicBatch(List.of(), batch.steps())
                    : change;
        }
    }),

    /** The source of a merge deletes a chunk before the target has stored the chunk. */
    DROPPED_BEFORE_IT_IS_TAKEN_IN(new Elastic() {
        @Override
        boolean onlyViolatesLiveness() {
            return true;
        }

        @Override
        Actions actions(Actions real) {
            return new ForwardingActions(real) {
                @Override
                public Answer give(int shard, long expectedEpoch, long epoch, SlotRange piece, int to) {
                    Answer given = super.give(shard, expectedEpoch, epoch, piece, to);
                    super.drop(shard, epoch);
                    return given;
                }
            };
        }
    }),

    /** A merge loses the entries of the moved slots. */
    ENTRIES_STAY_BEHIND_IN_A_MERGE(new Merging() {
        @Override
        MergeChunk taken(MergeChunk piece) {
            return new MergeChunk(piece.logTimeMillis(), piece.versionFloor(), List.of(), piece.sessions());
        }
    }),

    /** The target of a merge ignores the source's versions, so versions decrease. */
    VERSIONS_GO_BACK_IN_A_MERGE(new Merging() {
        @Override
        MergeChunk taken(MergeChunk piece) {
            return new MergeChunk(piece.logTimeMillis(), 0, piece.entries(), piece.sessions());
        }
    }),

    /** The target of a merge ignores the source's log time, so expired keys reappear. */
    TIME_STAYS_BEHIND_IN_A_MERGE(new Merging() {
        @Override
        MergeChunk taken(MergeChunk piece) {
            return new MergeChunk(0, piece.versionFloor(), piece.entries(), piece.sessions());
        }
    });

    @SuppressWarnings("ImmutableEnumChecker") // Mutations are stateless.
    final Mutation mutation;

    PlantedBug(Mutation mutation) {
        this.mutation = mutation;
    }

    private static RestoredState with(RestoredState found, HardState hardState) {
        return restored(found, hardState, found.appliedIndex(), found.configuration(), found.configurationEntries());
    }

    private static RestoredState applied(RestoredState found, long appliedIndex) {
        return restored(found, found.hardState(), appliedIndex, found.configuration(), found.configurationEntries());
    }

    private static RestoredState restored(
            RestoredState found,
            HardState hardState,
            long appliedIndex,
            Configuration configuration,
            List<LogEntry> configurationEntries) {
        return new RestoredState(
                hardState,
                found.firstIndex(),
                found.lastIndex(),
                found.commitIndex(),
                appliedIndex,
                found.termRuns(),
                found.cachedTail(),
                configuration,
                configurationEntries,
                found.memoryLoss());
    }

    private static class Elastic extends Mutation {

        @Override
        boolean needsElasticity() {
            return true;
        }
    }

    /** A bug that alters a merge chunk when the target shard applies the chunk. */
    private abstract static class Merging extends Elastic {

        abstract MergeChunk taken(MergeChunk piece);

        @Override
        Object apply(Replica replica, long index, byte[] payload) {
            Envelope envelope = CommandCodec.decode(payload);
            Command other;
            if (envelope.command() instanceof OwnershipCommand.AbsorbSlots absorb) {
                other = other(absorb);
            } else if (envelope.command() instanceof OwnershipCommand.AbsorbPart part) {
                other = new OwnershipCommand.AbsorbPart(
                        part.attempt(), part.number(), part.isLast(), other(part.slots()));
            } else if (envelope.command() instanceof OwnershipCommand.CopyPart part) {
                other = new OwnershipCommand.CopyPart(
                        part.id(),
                        part.number(),
                        part.isLast(),
                        part.removedRanges(),
                        part.removedKeys(),
                        taken(part.data()));
            } else {
                return replica.machine.apply(index, payload);
            }
            return replica.machine.apply(
                    index, CommandCodec.encode(new Envelope(0, 0, 0, envelope.timeMillis(), other)));
        }

        private OwnershipCommand.AbsorbSlots other(OwnershipCommand.AbsorbSlots absorb) {
            return new OwnershipCommand.AbsorbSlots(
                    absorb.from(), absorb.epoch(), absorb.first(), absorb.last(), taken(absorb.piece()));
        }
    }

    private static class MisbehavingDisk extends Mutation {

        private final SimulatedDisk.Misbehavior misbehavior;

        MisbehavingDisk(SimulatedDisk.Misbehavior misbehavior) {
            this.misbehavior = misbehavior;
        }

        @Override
        SimulatedDisk.Misbehavior misbehavior() {
            return misbehavior;
        }
    }

    private static class Broken extends Mutation {

        private final BrokenCores.Rule rule;
        private final Set<Fault.Kind> faults = EnumSet.noneOf(Fault.Kind.class);

        Broken(BrokenCores.Rule rule, Fault.Kind... faults) {
            this.rule = rule;
            this.faults.addAll(List.of(faults));
        }

        @Override
        Set<Fault.Kind> faults() {
            return faults;
        }

        @Override
        RaftCore core(RaftConfig config, RestoredState restored, long now, long wall, RandomGenerator random) {
            return BrokenCores.create(rule, config, restored, now, wall, random);
        }
    }
}
