package io.elastickv.embedded.internal.simulation.life;

import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.contract.GroupTransport;
import io.elastickv.embedded.internal.raft.core.model.EntryKind;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Counts the messages of a life, and lets a script react to those of one shard. */
final class Messages {
    /** The renewals of node leases, and the messages about grants. */
    long aboutLeases;

    long indexQueries;

    long waitProbes;

    /** The append requests of the shards, which include the heartbeats. A quiescent shard sends none. */
    long appends;

    /** The notices that let a follower commit before its leader. */
    long releases;

    /** Delays the acknowledgements in shard 0, so that its leader commits long after a follower. */
    long acknowledgementDelayNanos;

    /** The instance that receives no messages of the Raft groups, although gossip reaches it. */
    @Nullable
    Instance deaf;

    /** The requests about members, by their senders. */
    final Map<Instance, Integer> aboutMembers = new HashMap<>();

    /** The methods whose requests are not sent. */
    Set<Integer> failingMethods = Set.of();

    private final Map<Class<? extends RaftMessage>, Runnable> actions = new HashMap<>();

    /** Runs the action when shard 0 next sends a message of the type. */
    void beforeNext(Class<? extends RaftMessage> type, Runnable action) {
        actions.put(type, action);
    }

    GroupTransport observe(Instance sender, GroupTransport real) {
        return new GroupTransport() {
            @Override
            public void send(String peer, int group, RaftMessage message) {
                if (isDeaf(peer)) {
                    return;
                }
                count(sender, group, message);
                if (group == 0 && actions.containsKey(message.getClass())) {
                    actions.remove(message.getClass()).run();
                }
                if (acknowledgementDelayNanos > 0 && group == 0 && message instanceof RaftMessage.AppendResponse) {
                    sender.after(acknowledgementDelayNanos, () -> real.send(peer, group, message));
                } else {
                    real.send(peer, group, message);
                }
            }

            @Override
            public boolean sendBulk(String peer, int group, RaftMessage message) {
                count(sender, group, message);
                return isDeaf(peer) || real.sendBulk(peer, group, message);
            }
        };
    }

    private boolean isDeaf(String peer) {
        return deaf != null && MemberId.node(peer).equals(deaf.hostName());
    }

    private void count(Instance sender, int group, RaftMessage message) {
        if (message instanceof RaftMessage.AppendRequest append
                && !append.entries().isEmpty()
                && append.entries().get(append.entries().size() - 1).kind() == EntryKind.CONFIGURATION) {
            sender.life.onMoment.accept(Moment.MEMBERSHIP_CHANGE, sender);
        }
        appends += group != Catalog.GROUP && message instanceof RaftMessage.AppendRequest ? 1 : 0;
        aboutLeases += message instanceof RaftMessage.LeaseMessage ? 1 : 0;

        releases += message instanceof RaftMessage.CommitNotice notice && notice.releasedIndex() > 0 ? 1 : 0;
    }
}
