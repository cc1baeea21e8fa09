package io.elastickv.embedded.internal.node.control;

import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.common.Answer.State;
import io.elastickv.embedded.internal.node.control.OwnershipProtocol.Owned;
import io.elastickv.embedded.internal.node.replica.ShardHost;
import io.elastickv.embedded.internal.raft.ProposalCallback;
import io.elastickv.embedded.internal.raft.ReadCallback;
import io.elastickv.embedded.internal.raft.core.Configuration;
import io.elastickv.embedded.internal.raft.core.Role;
import io.elastickv.embedded.internal.shard.ShardStateMachine.Ownership;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Proposes what changes the slots that shards own, for the shards that this node leads, and tells what they own.
 * Whoever asks may ask again: each step counts once. Thread-safe; nothing blocks.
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

    /**
     * Tells what a shard owns, with all that was answered before it was asked.
     *
     * @param answer gets null if this node cannot tell
     */
    void ownership(int shard, Consumer<@Nullable Owned> answer) {
        onLeader(
                shard,
                host -> {
                    Ownership now = host.stateMachine().ownership();
                    answer.accept(new Owned(now.epoch(), now.slots().ranges(), now.given()));
                },
                () -> answer.accept(null));
    }

    /**
     * Lets no change happen any more that expects an epoch, also none that is in the log already or is still on its
     * way.
     */
    void fence(int shard, long expectedEpoch, long epoch, Consumer<Answer> answer) {
        onLeader(
                shard,
                host -> {
                    long now = host.stateMachine().ownership().epoch();
                    if (now != expectedEpoch) {
                        answer.accept(Answer.done("its epoch is " + now));
                    } else {
                        OwnershipCommand.RaiseEpoch command = new OwnershipCommand.RaiseEpoch(expectedEpoch, epoch);
                        propose(host, CommandCodec.encode(Envelope.of(command)), answer, "its epoch is " + epoch);
                    }
                },
                () -> answer.accept(NOT_LEADER));
    }

    /** Splits a shard, once. */
    void split(OwnershipProtocol.Split request, Consumer<Answer> answer) {
        onLeader(request.shard(), host -> split(host, request, answer), () -> answer.accept(NOT_LEADER));
    }

    private void split(ShardHost host, OwnershipProtocol.Split request, Consumer<Answer> answer) {
        Configuration inEffect = host.group().configuration();
        Configuration committed = host.group().status().committedConfiguration();
        Ownership now = host.stateMachine().ownership();
        if (now.epoch() != request.expectedEpoch()) {
            answer.accept(otherEpoch(request, now));
            return;
        }
        if (now.given() != null) {
            answer.accept(Answer.later("it has not deleted yet what it gave away"));
            return;
        }
        if (now.slots().isEmpty()
                || request.firstSlot() <= now.slots().first()
                || request.firstSlot() > now.slots().last()) {
            answer.accept(Answer.refused(
                    "slot " + request.firstSlot() + " is not within " + now.slots() + ", or is the first of them"));
            return;
        }
        if (inEffect.version() != committed.version() || !committed.learners().isEmpty()) {
            answer.accept(Answer.later("its members are being changed, learners are " + committed.learners()));
            return;
        }
        OwnershipCommand.SplitShard command = new OwnershipCommand.SplitShard(
                request.expectedEpoch(),
                request.epoch(),
                request.firstSlot(),
                request.child(),
                request.childEpoch(),
                firstMembers(host.member(), committed).encode());
        propose(host, command, answer, "it is split");
    }

    /** An epoch is past: perhaps because the split was done already. */
    private static Answer otherEpoch(OwnershipProtocol.Split request, Ownership now) {
        boolean done = now.epoch() >= request.epoch()
                && !now.slots().isEmpty()
                && now.slots().last() < request.firstSlot();
        return done
                ? Answer.done("it is split")
                : Answer.refused("its epoch is " + now.epoch() + ", expected " + request.expectedEpoch() + "; it has "
                        + now.slots());
    }

    /** The voters, and whoever leads them first: that node should lead the new group too. */
    private static Configuration firstMembers(String leader, Configuration present) {
        List<String> voters = new ArrayList<>(present.voters());
        if (voters.remove(leader)) {
            voters.add(0, leader);
        }
        return new Configuration(present.version(), voters, List.of());
    }

    private void propose(ShardHost host, Command command, Consumer<Answer> answer, String done) {
        propose(host, CommandCodec.encode(Envelope.of(command)), answer, done);
    }

    /** Proposes what {@link #onLeader} has looked at; the bytes pass to the log. */
    void propose(ShardHost host, byte[] envelope, Consumer<Answer> answer, String done) {
        host.endpoint().write(envelope, new ProposalCallback() {
            @Override
            public void applied(Object result) {
                if (result instanceof CommandResult.WrongShard wrong) {
                    // Nothing was changed. If this very step was taken before, asking again tells so.
                    answer.accept(Answer.later("its epoch is " + wrong.epoch() + " meanwhile"));
                } else {
                    LOG.debug("node {}: shard {}: {}", self, host.group().groupId(), done);
                    answer.accept(Answer.done(done));
                }
            }

            @Override
            public void notProposed(Refusal reason, @Nullable String leaderHint) {
                answer.accept(
                        new Answer(reason == Refusal.NOT_LEADER ? State.NO_LEADER : State.LATER, "not now: " + reason));
            }

            @Override
            public void unknown() {
                answer.accept(Answer.later("the leadership was lost meanwhile"));
            }
        });
    }

    /** Runs a step on the loop of a shard led here, with a state that has all that was answered before. */
    void onLeader(int shard, Consumer<ShardHost> step, Runnable otherwise) {
        ShardHost host = shards.get(shard);
        if (host == null) {
            otherwise.run();
            return;
        }
        ReadCallback then = new ReadCallback() {
            @Override
            public void ready(long leaderWallMillis) {
                if (host.group().status().role() == Role.LEADER) {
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
        try {
            host.loop().execute(() -> host.group().read(then));
        } catch (RejectedExecutionException e) {
            LOG.debug("a loop has ended already", e);
            otherwise.run();
        }
    }
}
