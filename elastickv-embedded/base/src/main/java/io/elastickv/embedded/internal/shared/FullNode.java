package io.elastickv.embedded.internal.shared;

import io.elastickv.api.OverloadedException;
import io.elastickv.api.OverloadedException.Reason;
import io.elastickv.api.Transaction;
import java.time.Duration;
import java.util.List;

/** Defines how a full node refuses a write, and how a transaction asks for the node's memory reserve (ADR 0072). */
public final class FullNode {
    // All releases use these texts, and reasonIn depends on them.
    private static final String ADVICE = " is full; delete keys, give the nodes more memory, or add nodes";

    private static final String TOO_LARGE = " only has room for writes below ";
    private static final String STATE = " has no room for more state";
    private static final Duration RETRY_AFTER = Duration.ofSeconds(1);

    /** A transaction that supports {@link FullNode#allowReserve}. */
    public interface ReserveUser {
        void allowReserve();
    }

    private FullNode() {}

    /** Returns the exception for a write that would add data to a shard with replicas on the given full nodes. */
    public static OverloadedException refusal(int shard, List<String> nodes) {
        return new OverloadedException(
                Reason.NODE_FULL,
                "shard " + shard + ": the disk or the memory of " + nodes + ADVICE
                        + " (the log of a full node names the limit that it has reached;"
                        + " if that limit is the disk, free disk space)",
                RETRY_AFTER);
    }

    /** Returns the exception for a single write that does not fit on the disk of a node. */
    public static OverloadedException tooLarge(int shard, String node, int limitMebibytes) {
        return new OverloadedException(
                Reason.WRITE_TOO_LARGE,
                "shard " + shard + ": the disk of node " + node + TOO_LARGE + limitMebibytes
                        + " MiB. Write less at a time, or free space on that disk.",
                RETRY_AFTER);
    }

    /** Returns the exception for a write that would add state to a cache while a node is nearly full. */
    public static OverloadedException noRoomForState(String map, String advice) {
        return new OverloadedException(
                Reason.CACHE_FULL,
                "The cache " + map + STATE + ", because a node is nearly full and keeps its remaining room for other"
                        + " data. If this cache is small, look for the cache with the most state in that node's log. "
                        + advice,
                RETRY_AFTER);
    }

    /** Returns whether a failure says that a write was refused because a node has no room for it. */
    public static boolean isRefusal(Throwable failure) {
        return failure instanceof OverloadedException overloaded && overloaded.reason() != Reason.OTHER;
    }

    /** Returns whether a write was refused only in case it adds data. */
    public static boolean isFull(Throwable failure) {
        return failure instanceof OverloadedException overloaded && overloaded.reason() == Reason.NODE_FULL;
    }

    /** Decodes the reason of a refusal in the reply to a function call. That reply contains only the message. */
    public static Reason reasonIn(String message) {
        if (message.contains(ADVICE)) {
            return Reason.NODE_FULL;
        } else if (message.contains(TOO_LARGE)) {
            return Reason.WRITE_TOO_LARGE;
        }
        return message.contains(STATE) ? Reason.CACHE_FULL : Reason.OTHER;
    }

    /**
     * Lets a transaction add data to a full node until the node has used up its reserve. A transaction that consumes a
     * job and records a note about the job needs the reserve, because refusing the note would stop the consumer.
     */
    public static void allowReserve(Transaction transaction) {
        if (transaction instanceof ReserveUser user) {
            user.allowReserve();
        }
    }
}
