package io.elastickv.embedded.internal.replicas.replica;

import io.elastickv.embedded.internal.node.base.Pace;
import io.elastickv.embedded.internal.node.base.Peers;
import io.elastickv.embedded.internal.node.base.Tasks;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.contract.ReplicaStatus;
import io.elastickv.embedded.internal.raft.core.model.PeerProgress;
import io.elastickv.embedded.internal.replicas.checkpoint.SnapshotSenders;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Lets the least busy follower send a snapshot, if that follower is clearly less busy than the leader (ADR 0008). */
final class LeastBusySenders implements SnapshotSenders {

    /** Smaller differences in utilization are noise, because a node's pace can be seconds old. */
    private static final int CLEAR_PERCENT = 10;

    /** From this utilization on, the shards' loads decide between nodes that are about equally utilized. */
    private static final int BUSY_PERCENT = 50;

    private static final double CLEAR_LOAD_SHARE = 0.8;

    private final String self;
    private final Map<Integer, ShardHost> shards;
    private final Peers peers;

    LeastBusySenders(String self, Map<Integer, ShardHost> shards, Peers peers) {
        this.self = self;
        this.shards = shards;
        this.peers = peers;
    }

    @Override
    public void choose(int group, String receiver, long leastIndex, Consumer<Optional<String>> chosen) {
        ShardHost host = shards.get(group);
        // After a long wait for its turn, the receiver would accept a snapshot that this log no longer continues.
        if (host == null
                || leastIndex < host.group().status().firstIndex() - 1
                || host.group().status().committedConfiguration().members().stream()
                        .allMatch(member -> paceIfBetter(member, receiver) == null)) {
            chosen.accept(Optional.empty());
            return;
        }
        Runnable choice = () -> chosen.accept(
                host.isLeader() ? among(host.group().members().progress(), receiver, leastIndex) : Optional.empty());
        Tasks.tryExecute(host.loop(), choice, "a snapshot request is not answered because the node is closing");
    }

    /** Chooses only a member that has acknowledged this leader's log, so that its state has the same history. */
    Optional<String> among(List<PeerProgress> followers, String receiver, long leastIndex) {
        return followers.stream()
                .filter(peer -> peer.caughtUp() && peer.remembers() && peer.matchIndex() >= leastIndex)
                .map(PeerProgress::peer)
                .flatMap(member ->
                        Stream.ofNullable(paceIfBetter(member, receiver)).map(pace -> Map.entry(member, pace)))
                .min(Map.Entry.comparingByValue(
                        Comparator.comparingInt(Pace::usePercent).thenComparingLong(Pace::load)))
                .map(Map.Entry::getKey);
    }

    private @Nullable Pace paceIfBetter(String member, String receiver) {
        String node = MemberId.node(member);
        Pace own = peers.pace(self);
        Pace other = peers.pace(node);
        if (own == null
                || other == null
                || other.slow()
                || node.equals(receiver)
                || !peers.isUp(node)
                || peers.isDismissedMember(member)) {
            return null;
        }
        int lower = own.usePercent() - other.usePercent();
        boolean lessLoaded = own.usePercent() >= BUSY_PERCENT && other.load() < CLEAR_LOAD_SHARE * own.load();
        return own.slow() || lower >= CLEAR_PERCENT || (lower > -CLEAR_PERCENT && lessLoaded) ? other : null;
    }

    @Override
    public boolean isLocal(int group, String member) {
        ShardHost host = shards.get(group);
        if (host == null || !host.member().equals(member)) {
            return false;
        }
        ReplicaStatus status = host.group().status();
        return !status.failed() && !status.stateLost();
    }
}
