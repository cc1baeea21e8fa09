package io.elastickv.redis.internal.data;

import io.elastickv.embedded.internal.collection.HeapLimits;
import io.elastickv.embedded.internal.shared.CallMemory;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** Counts the memory of a reply while the reply is built, so that a large collection cannot exhaust the heap. */
public final class ReplyBudget {

    /** The weight of the smallest reply. */
    private static final long MIN_ITEM_BYTES = Replies.NULL.weight();

    /** The leader holds a reply as objects, in a growing buffer and as the encoded result. */
    private static final int COPIES = 3;

    private long bytes;

    /** Refuses a reply of {@code items} elements before any element is read, if so many elements cannot fit. */
    public static void checkCount(long items) {
        if (items > HeapLimits.RESULT_BYTES / MIN_ITEM_BYTES) {
            throw tooLarge();
        }
    }

    /**
     * Counts a part of the reply and returns that part.
     *
     * @throws CommandException if the reply has become too large
     */
    public Reply charge(Reply part) {
        add(part.weight());
        return part;
    }

    /** Counts a member that a command holds in memory together with a score while it computes its result. */
    void chargeScored(byte[] member) {
        add(2 * MIN_ITEM_BYTES + member.length);
    }

    /** The first part is always accepted, so that every stored element can be read on its own. */
    private void add(long weight) {
        if (bytes > 0 && bytes + weight > HeapLimits.RESULT_BYTES) {
            throw tooLarge();
        }
        bytes += weight;
        CallMemory.charge(COPIES * weight);
    }

    /** Returns a bulk string reply that is counted as in {@link #charge}. */
    public Reply bulk(byte[] value) {
        return charge(Reply.bulk(value));
    }

    /** Converts the items to an array reply. Each element is counted as in {@link #charge}. */
    public <T> Reply array(Iterable<T> items, Function<T, Reply> toReply) {
        List<Reply> replies = new ArrayList<>();
        for (T item : items) {
            replies.add(charge(toReply.apply(item)));
        }
        return Reply.array(replies);
    }

    private static CommandException tooLarge() {
        return new CommandException("ERR reply of more than " + HeapLimits.RESULT_BYTES
                + " bytes: ask for fewer elements, or read the collection in parts");
    }
}
