package io.elastickv.embedded.internal.replicas.control;

import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.common.Answer.State;
import io.elastickv.embedded.internal.node.base.Tasks;
import io.elastickv.embedded.internal.raft.contract.ProposalCallback;
import io.elastickv.embedded.internal.raft.contract.ReadCallback;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import io.elastickv.embedded.internal.shard.ShardStateMachine.Ownership;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Proposes changes of slot ownership, and reports the current ownership, for the shards that this node leads. Every
 * request is idempotent, so callers may retry. Thread-safe and non-blocking.
 */
final class OwnershipChanges {

    private static final Logger LOG = LoggerFactory.getLogger(OwnershipChanges.class);
    private static final Answer NOT_LEADER = Answer.noLeader("");

    private final String self;
    private final Map<Integer, ShardHost> shards;

    OwnershipChanges(String self, Map<Integer, ShardHost> shards) {
        this.self = self;
        this.shards = shards;
    }

    /** Returns the node that leads a shard according to this node's replica, or null if that is not known here. */
    @Nullable
    String leaderOf(int shard) {
        ShardHost host = shards.get(shard);
        return host == null ? null : host.group().status().leader();
    }

    /**
     * Reads a shard's slot ownership linearizably.
     *
     * @param answer receives the ownership, or null if this node cannot confirm that it leads the shard
     */
    void ownership(int shard, Consumer<@Nullable Ownership> answer) {
        onLeader(shard, host -> answer.accept(host.stateMachine().ownership()), () -> answer.accept(null));
    }

    /**
     * Cancels the shard's pending splits and merge steps by raising the shard's epoch, which is the version number of
     * its slot ownership. Every pending change that still expects {@code expectedEpoch} is then rejected, whether it is
     * in flight or in the log but not yet applied.
     */
    void fence(int shard, long expectedEpoch, long epoch, Consumer<Answer> answer) {
        askLeader(shard, answer, host -> {
            long now = host.stateMachine().ownership().epoch();
            if (now != expectedEpoch) {
                answer.accept(Answer.done("the shard's epoch is " + now));
            } else {
                OwnershipCommand.RaiseEpoch command = new OwnershipCommand.RaiseEpoch(expectedEpoch, epoch);
                propose(host, SlotMoves.encoded(command), answer, "the shard's epoch is " + epoch);
            }
        });
    }

    /** Splits a shard, unless this split has already happened. */
    void split(OwnershipProtocol.Split request, Consumer<Answer> answer) {
        askLeader(request.shard(), answer, host -> split(host, request, answer));
    }

    private void split(ShardHost host, OwnershipProtocol.Split request, Consumer<Answer> answer) {
        Configuration inEffect = host.group().members().configuration();
        Configuration committed = host.group().status().committedConfiguration();
        Ownership now = host.stateMachine().ownership();
        if (now.epoch() != request.expectedEpoch()) {
            answer.accept(otherEpoch(request, now));
            return;
        }
        if (now.given() != null) {
            answer.accept(Answer.later("the shard has not yet deleted the slots that it gave away in a merge"));
            return;
        }
        if (now.slots().isEmpty()
                || request.firstSlot() <= now.slots().first()
                || request.firstSlot() > now.slots().last()) {
            answer.accept(Answer.refused("the shard cannot be split at slot " + request.firstSlot()
                    + "; choose one of the shard's slots " + now.slots() + ", but not the first"));
            return;
        }
        if (inEffect.version() != committed.version() || !committed.learners().isEmpty()) {
            answer.accept(Answer.later(
                    "a membership change of the shard is in progress; the learners are " + committed.learners()));
            return;
        }
        OwnershipCommand.SplitShard command = new OwnershipCommand.SplitShard(
                request.expectedEpoch(),
                request.epoch(),
                request.firstSlot(),
                request.child(),
                request.childEpoch(),
                firstMembers(host.member(), committed).encode());
        propose(host, SlotMoves.encoded(command), answer, "the shard is split");
    }

    /**
     * Answers a split request whose expected epoch (the version of the shard's slot ownership) is outdated. If the
     * requested split has already happened, the answer is a success. Otherwise the answer is a refusal.
     */
    private static Answer otherEpoch(OwnershipProtocol.Split request, Ownership now) {
        boolean done = now.epoch() >= request.epoch()
                && !now.slots().isEmpty()
                && now.slots().last() < request.firstSlot();
        return done
                ? Answer.done("the shard is split")
                : Answer.refused("the shard's epoch is " + now.epoch() + " instead of the expected "
                        + request.expectedEpoch() + ", and the shard owns slots " + now.slots());
    }

    /**
     * Returns the first Raft configuration of the shard that a split creates. It consists of the parent shard's voters.
     * The first voter in the list becomes the new shard's leader, so the parent's leader is listed first.
     */
    private static Configuration firstMembers(String leader, Configuration present) {
        List<String> voters = new ArrayList<>(present.voters());
        if (voters.remove(leader)) {
            voters.add(0, leader);
        }
        return new Configuration(present.version(), voters, List.of(), present.waits());
    }

    /**
     * Proposes the encoded command {@code envelope} to the shard. Call this method only from a callback that
     * {@link #onLeader} runs. The log takes ownership of the array.
     */
    void propose(ShardHost host, byte[] envelope, Consumer<Answer> answer, String done) {
        host.endpoint().write(envelope, new ProposalCallback() {
            @Override
            public void applied(Object result) {
                if (result instanceof CommandResult.WrongShard wrong) {
                    // The shard rejected the command because the shard's slot ownership has changed. This need not be a
                    // failure: if the request was sent twice, the first copy may have made exactly the requested
                    // change. So tell the caller to retry. If the change has been made, the retry detects that and
                    // reports success.
                    answer.accept(Answer.later("the shard's epoch has changed to " + wrong.epoch()));
                } else {
                    LOG.debug("node {}: shard {}: {}", self, host.groupId(), done);
                    answer.accept(Answer.done(done));
                }
            }

            @Override
            public void notProposed(Refusal reason, @Nullable String leaderHint) {
                answer.accept(new Answer(
                        reason == Refusal.NOT_LEADER ? State.NO_LEADER : State.LATER,
                        "the leader cannot accept the change at the moment: " + reason));
            }

            @Override
            public void unknown() {
                answer.accept(Answer.later("the leader lost its leadership before the change was committed"));
            }
        });
    }

    /**
     * Runs {@code step} on the shard's event loop, after the state machine has applied all acknowledged writes. Runs
     * {@code otherwise} instead if this node does not lead the shard.
     */
    void onLeader(int shard, Consumer<ShardHost> step, Runnable otherwise) {
        ShardHost host = shards.get(shard);
        if (host == null) {
            otherwise.run();
            return;
        }
        ReadCallback then = new ReadCallback() {
            @Override
            public void ready(long leaderWallMillis) {
                if (host.isLeader()) {
                    step.accept(host);
                } else {
                    otherwise.run();
                }
            }

            @Override
            public void failed(ProposalCallback.Refusal reason, @Nullable String leaderHint) {
                otherwise.run();
            }
        };
        if (!Tasks.tryExecute(
                host.loop(),
                () -> host.group().read(then),
                "an ownership request was dropped because the event loop has stopped")) {
            otherwise.run();
        }
    }

    /** Runs the step as {@link #onLeader} does, and answers {@link State#NO_LEADER} if the step cannot run. */
    void askLeader(int shard, Consumer<Answer> answer, Consumer<ShardHost> step) {
        onLeader(shard, step, () -> answer.accept(NOT_LEADER));
    }
}
