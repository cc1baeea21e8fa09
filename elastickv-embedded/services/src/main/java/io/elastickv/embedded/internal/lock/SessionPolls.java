package io.elastickv.embedded.internal.lock;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.client.ShardPolls;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.command.query.CoordinationAnswer;
import io.elastickv.embedded.internal.command.query.CoordinationQuery;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one long poll open to each shard in which a session has lock requests (tickets). The polls report the tickets
 * that have been granted or revoked. Each answer names the slots that the shard owns, so this class can adjust the
 * polls after a split or a merge. Runs on the node's {@link SerialExecutor}.
 */
final class SessionPolls {
    /** A poll in flight, with the slots that the poll is expected to cover. */
    private static final class Poll {
        final int firstSlot;
        final int lastSlot;

        Poll(int firstSlot, int lastSlot) {
            this.firstSlot = firstSlot;
            this.lastSlot = lastSlot;
        }
    }

    private final Store store;
    private final long session;
    private final Consumer<CoordinationAnswer.TicketState> listener;
    private final NavigableMap<Integer, Integer> ticketsBySlot = new TreeMap<>();
    private final List<Poll> polls = new ArrayList<>();

    SessionPolls(Store store, long session, Consumer<CoordinationAnswer.TicketState> listener) {
        this.store = store;
        this.session = session;
        this.listener = listener;
    }

    /** Notes a new ticket in a slot. */
    void add(int slot) {
        ticketsBySlot.merge(slot, 1, Integer::sum);
        cover(slot, slot);
    }

    /** Notes that a ticket in a slot has ended. */
    void remove(int slot) {
        ticketsBySlot.computeIfPresent(slot, (same, count) -> count == 1 ? null : count - 1);
    }

    /** Starts long polls for those slots in a range in which the session has lock requests but no running poll. */
    private void cover(int firstSlot, int lastSlot) {
        Integer slot = ticketsBySlot.ceilingKey(firstSlot);
        while (slot != null && slot <= lastSlot && !store.hasEnded()) {
            Poll poll = covering(slot);
            if (poll == null) {
                SlotRange shard = RequestWindow.shardOf(store, slot);
                poll = start(slot, shard.first(), shard.last(), 0);
            }
            slot = ticketsBySlot.higherKey(poll.lastSlot);
        }
    }

    private @Nullable Poll covering(int slot) {
        return polls.stream()
                .filter(poll -> poll.firstSlot <= slot && slot <= poll.lastSlot)
                .findFirst()
                .orElse(null);
    }

    private Poll start(int slot, int firstSlot, int lastSlot, long afterVersion) {
        Poll poll = new Poll(firstSlot, lastSlot);
        polls.add(poll);
        ShardPolls.send(
                store,
                through -> through.read(
                        new CoordinationQuery.News(slot, session, firstSlot, lastSlot, afterVersion),
                        CoordinationAnswer.News.class),
                news -> answered(poll, news),
                () -> {
                    polls.remove(poll);
                    cover(firstSlot, lastSlot);
                });
        return poll;
    }

    private void answered(Poll poll, CoordinationAnswer.News news) {
        news.tickets().forEach(listener);
        if (!polls.remove(poll)) {
            return;
        }
        Integer slot = ticketsBySlot.ceilingKey(news.firstSlot());
        if (slot != null && slot <= news.lastSlot() && !store.hasEnded()) {
            // After a merge, this poll replaces the other polls that now go to the same shard.
            polls.removeIf(other -> other.firstSlot >= news.firstSlot() && other.lastSlot <= news.lastSlot());
            start(slot, news.firstSlot(), news.lastSlot(), news.version());
        }
        cover(poll.firstSlot, poll.lastSlot);
    }
}
