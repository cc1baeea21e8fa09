package io.elastickv.jgroupsraft.internal.protocol;

import io.elastickv.jgroupsraft.internal.protocol.RaftMessage.ReadRequest;
import io.elastickv.jgroupsraft.internal.protocol.RaftMessage.ReadResponse;
import io.elastickv.jgroupsraft.internal.protocol.RaftMessage.Received;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Confirms reads on the leader (Raft dissertation, section 6.4). A read is confirmed when the term's first entry is
 * committed, and a majority has shown that it was still in this term after the read began.
 *
 * <p>A follower shows this by echoing a round that began after the read arrived. A follower that forwards a read shows
 * it with the request itself, so in a group of three, a forwarded read needs no round.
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
            // Without an answer, the follower gives up when it notices the loss of its leader.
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

    /** Returns the round for the next messages. A new round begins if a read has arrived since the last round began. */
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
