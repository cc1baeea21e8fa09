package io.elastickv.embedded.internal.shared;

import io.elastickv.embedded.internal.heap.HeapAccount;
import io.elastickv.embedded.internal.heap.HeapBudget;
import io.elastickv.embedded.internal.heap.HeapUse;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Limits the memory of the messages that wait for the subscribers of one node. Each subscriber has a limit of its own,
 * and all subscribers have a common limit. A message that waits for several subscribers is in memory only once, so its
 * content counts only once toward the common limit. Thread-safe.
 */
public final class Backlog {
    /** The approximate memory of a message, not counting its channel and payload. */
    public static final int MESSAGE_BYTES = 128;

    /** The approximate memory of one place in a subscriber's queue. */
    private static final int PLACE_BYTES = 64;

    private final HeapAccount total;
    private final Set<Account> accountsInUse = new LinkedHashSet<>();

    /** The number of queues in which each message waits. */
    @SuppressWarnings("IdentityHashMapUsage") // Equal messages occupy separate memory.
    private final Map<Message, Integer> places = new IdentityHashMap<>();

    /** Creates a backlog whose subscribers may together hold {@code maxBytes}. */
    public Backlog(long maxBytes) {
        this.total = HeapAccount.open(HeapUse.SUBSCRIBERS, maxBytes);
        total.whenExceeded(() -> overflow(longest()));
    }

    private synchronized @Nullable Account longest() {
        return accountsInUse.stream()
                .max(Comparator.comparingLong(each -> each.ownBytes))
                .orElse(null);
    }

    private static void overflow(@Nullable Account account) {
        if (account != null) {
            account.onOverflow.run();
        }
    }

    /** Creates a backlog that may use an eighth of the heap. */
    public static Backlog forHeap() {
        return new Backlog(HeapBudget.HEAP_BYTES / 8);
    }

    /**
     * Creates the account of a subscriber.
     *
     * @param onOverflow makes the subscriber drop its waiting messages. The action runs when the subscriber exceeds its
     *     own limit, or has the longest backlog when the common limit is exceeded. The action must not block.
     */
    public Account open(long maxOwnBytes, Runnable onOverflow) {
        return new Account(maxOwnBytes, onOverflow);
    }

    /** Counts the messages that wait for one subscriber. */
    public final class Account {
        private final long maxOwnBytes;
        private final Runnable onOverflow;
        private long ownBytes;

        private Account(long maxOwnBytes, Runnable onOverflow) {
            this.maxOwnBytes = maxOwnBytes;
            this.onOverflow = onOverflow;
        }

        /**
         * Counts a message that the subscriber is about to queue. This method may run the overflow action of any
         * account, so the caller must not hold a lock that such an action needs.
         */
        public void add(Message message) {
            Account overflowing = null;
            synchronized (Backlog.this) {
                long content = MESSAGE_BYTES + (long) message.size();
                ownBytes += PLACE_BYTES + content;
                total.add(PLACE_BYTES + (places.merge(message, 1, Integer::sum) == 1 ? content : 0));
                accountsInUse.add(this);
                if (ownBytes > maxOwnBytes) {
                    overflowing = this;
                } else if (total.isExceeded()) {
                    overflowing = longest();
                }
            }
            overflow(overflowing);
        }

        /** Stops counting a message that the subscriber has processed or dropped. */
        public void remove(Message message) {
            synchronized (Backlog.this) {
                long content = MESSAGE_BYTES + (long) message.size();
                boolean last = places.computeIfPresent(message, (same, count) -> count == 1 ? null : count - 1) == null;
                ownBytes -= PLACE_BYTES + content;
                total.add(-PLACE_BYTES - (last ? content : 0));
                if (ownBytes == 0) {
                    accountsInUse.remove(this);
                }
            }
        }
    }
}
