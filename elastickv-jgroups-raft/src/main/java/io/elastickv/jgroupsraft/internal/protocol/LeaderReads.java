package io.elastickv.jgroupsraft.internal.protocol;

import io.elastickv.embedded.internal.engine.Identity;
import io.elastickv.embedded.internal.engine.ReadIndex;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.ReadRequest;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.ReadResponse;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.Received;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Confirms linearizable reads on the leader (Raft dissertation, section 6.4). A read is confirmed when two conditions
 * hold:
 *
 * <ul>
 *   <li>The first entry of the leader's term is committed.
 *   <li>A majority of the members has shown that it was still in the leader's term after the read began.
 * </ul>
 *
 * <p>The leader numbers its rounds of messages, and followers echo the number. If a follower echoes a round that began
 * after a read arrived, the follower was still in the leader's term after the read began.
 *
 * <p>If a follower has forwarded the read, its request already proves that it is in the leader's term. In a group of
 * three, that follower and the leader are a majority, so a forwarded read needs no round of messages.
 */
final class LeaderReads {

    /** A waiting read. {@code answer} receives null if this node stops leading. */
    private record Read(long round, @Nullable Identity origin, Consumer<@Nullable ReadIndex> answer) {}

    private final Consensus node;
    private final Leadership leadership;
    private final Deque<Read> waiting = new ArrayDeque<>();
    private long round = 1;

    LeaderReads(Consensus node, Leadership leadership) {
        this.node = node;
        this.leadership = leadership;
    }

    void add(CompletableFuture<ReadIndex> result) {
        waiting.add(new Read(round + 1, null, index -> {
            if (index != null) {
                result.complete(index);
            } else {
                result.completeExceptionally(new NotLeaderException(
                        "Node " + node.self.name() + " lost its leadership before it could confirm the read."));
            }
        }));
    }

    void add(Received message, ReadRequest request) {
        Read read = new Read(round + 1, message.sender(), index -> {
            // If this node has stopped leading, send no response. The follower fails the read by itself when it notices
            // that it has lost its leader.
            if (index != null) {
                node.send(message.from(), new ReadResponse(request.id(), index.index(), index.leaderClockMillis()));
            }
        });
        if (isConfirmed(read)) {
            answer(read);
        } else {
            waiting.add(read);
        }
    }

    /**
     * Returns the round number that the leader puts into its next messages, and that followers echo to confirm reads.
     * If a read has arrived since the current round began, a new round begins.
     */
    long roundToSend() {
        if (!waiting.isEmpty()) {
            round = Math.max(round, waiting.getLast().round());
        }
        return round;
    }

    void answerConfirmed() {
        while (!waiting.isEmpty() && isConfirmed(waiting.getFirst())) {
            answer(waiting.removeFirst());
        }
    }

    void failAll() {
        while (!waiting.isEmpty()) {
            waiting.removeFirst().answer().accept(null);
        }
    }

    private boolean isConfirmed(Read read) {
        Identity origin = read.origin();
        return leadership.isEstablished()
                && leadership.hasMajority(
                        node.log.members(),
                        peer -> peer.echoedRound() >= read.round()
                                || (origin != null && origin.equals(peer.identity())));
    }

    private void answer(Read read) {
        read.answer().accept(new ReadIndex(node.commitIndex(), node.state.leaderClockMillis()));
    }
}
