package io.elastickv.embedded.internal.client.queue;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeyInfo;
import io.elastickv.api.Transaction;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.api.internal.NodeInternals;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.queue.QueueKeys.Index;
import io.elastickv.embedded.internal.client.queue.QueueRequest.Demand;
import io.elastickv.embedded.internal.client.queue.QueueRequest.Enqueue;
import io.elastickv.embedded.internal.client.queue.QueueRequest.Settlement;
import io.elastickv.embedded.internal.client.txn.LeaderTime;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Changes a queue inside one run of a transaction. The queue function and the application's transactions both use this
 * class. Not thread-safe.
 *
 * <p>The contents of a message are written once and deleted once. The operations in between, such as receiving or
 * rejecting the message, record the message's state in a small separate entry, the {@link MessageTimer}.
 *
 * <p>Consumers of an empty queue sleep until the next message is due, or until the {@link QueueHead} entry changes. An
 * operation that may make a message available sooner therefore rewrites the head, in order to wake the consumers. An
 * acknowledgement neither reads nor writes the head, so transactions that acknowledge different messages do not
 * conflict.
 */
final class StoredQueue {
    static final int MAX_DELIVERIES_PER_CALL = 256;

    /** Messages up to this size count as having exactly this size, so that their real size need not be looked up. */
    private static final int SMALL_MESSAGE_BYTES = 16 << 10;

    /** A call delivers no further message once the size bounds of its messages add up to this size (4 MiB). */
    static final int MAX_BYTES_PER_CALL = MAX_DELIVERIES_PER_CALL * SMALL_MESSAGE_BYTES;

    /** After this many due timers in a row, a new message is delivered, so that new messages cannot starve. */
    private static final int MAX_OVERTAKINGS = 32;

    /** The time of a returned message's timer, which puts the message ahead of all others. */
    private static final long AT_ONCE = 0;

    /**
     * A queue reads its timers again after at most this time. The limit matters if an import has written timers,
     * because an import does not update {@link QueueHead#nothingDueBeforeMillis}.
     */
    private static final long MAX_MILLIS_WITHOUT_TIMER_READS = 1_000;

    private final Store store;
    private final Transaction transaction;
    private final QueueKeys keys;

    private @Nullable QueueHead head;
    private boolean headChanged;
    private long nowMillis;
    private long token;
    private long deliveredBytes;

    StoredQueue(Store store, Transaction transaction, QueueKeys keys) {
        this.store = store;
        this.transaction = transaction;
        this.keys = keys;
    }

    /** Applies all operations of a request, including the final {@link #flush}. */
    QueueAnswer apply(QueueRequest request) {
        if (request.enqueues().isEmpty()) {
            // Receiving writes small timers. A full node must accept them, or consumers could not empty the queue.
            NodeInternals.allowOnFullNode(transaction);
        }
        List<Long> ids = new ArrayList<>();
        request.enqueues().forEach(enqueue -> ids.add(enqueue(enqueue)));
        // One read for all timers is cheaper than one read for each settlement.
        transaction.getAll(request.settlements().stream()
                .map(Settlement::receipt)
                .map(receipt -> keys.timer(indexOf(receipt), receipt.dueMillis(), receipt.id()))
                .toList());
        List<Boolean> settled = new ArrayList<>();
        request.settlements().forEach(settlement -> settled.add(settle(settlement)));
        List<List<Receipt>> deliveries = request.demands().isEmpty() ? List.of() : deliver(request.demands());
        flush();
        boolean empty = deliveries.size() < request.demands().size() && deliveredBytes < MAX_BYTES_PER_CALL;
        return new QueueAnswer(ids, settled, deliveries, empty ? describeEmptyQueue() : null);
    }

    /** Adds a message and returns its ID. */
    long enqueue(Enqueue enqueue) {
        QueueHead counters = changeHead();
        int sizeBound = Math.max(SMALL_MESSAGE_BYTES, enqueue.message().length());
        long id;
        if (enqueue.delayMillis() > 0) {
            id = counters.nextDelayedId;
            counters.nextDelayedId += 2;
            put(MessageTimer.scheduled(after(enqueue.delayMillis()), id, 0, sizeBound));
        } else {
            id = counters.nextId;
            counters.nextId += 2;
            if (sizeBound > SMALL_MESSAGE_BYTES) {
                counters.lastLargeId = id;
            }
        }
        transaction.put(keys.message(id), enqueue.message());
        return id;
    }

    /** Applies an action to a received message. Returns false, and changes nothing, if the receipt is stale. */
    boolean settle(Settlement settlement) {
        MessageTimer timer = find(settlement.receipt());
        if (timer == null) {
            return false;
        }
        remove(timer);
        long id = timer.id();
        int deliveries = timer.deliveries();
        int size = timer.sizeBound();
        MessageTimer next = switch (settlement.action()) {
            case ACKNOWLEDGE -> null;
            case REJECT ->
                timer.index() == Index.LAST_DELIVERY
                        ? new MessageTimer(Index.LAST_DELIVERY, now(), id, token(), deliveries, size, false)
                        : MessageTimer.scheduled(after(settlement.millis()), id, deliveries, size);
            case EXTEND ->
                new MessageTimer(timer.index(), after(settlement.millis()), id, timer.token(), deliveries, size, true);
            case RETURN -> MessageTimer.scheduled(AT_ONCE, id, deliveries - 1, size);
            case REQUEUE -> MessageTimer.scheduled(now(), id, 0, size);
        };
        if (next == null) {
            transaction.delete(keys.message(id));
            return true;
        }
        put(next);
        if (next.index() == Index.SCHEDULED || next.dueMillis() < timer.dueMillis()) {
            changeHead();
        }
        return true;
    }

    /** Writes the head if an operation has changed the head or needs to wake the waiting consumers. */
    void flush() {
        if (headChanged) {
            transaction.put(keys.head, Objects.requireNonNull(head).encode());
            headChanged = false;
        }
    }

    private List<List<Receipt>> deliver(List<Demand> demands) {
        int wanted = demands.stream().mapToInt(Demand::maxMessages).sum();
        Deque<MessageTimer> due = dueTimers(Math.min(wanted, MAX_DELIVERIES_PER_CALL));
        List<List<Receipt>> deliveries = new ArrayList<>();
        for (Demand demand : demands) {
            List<Receipt> receipts = new ArrayList<>();
            while (receipts.size() < demand.maxMessages() && deliveredBytes < MAX_BYTES_PER_CALL) {
                MessageTimer next = takeNext(due);
                if (next == null) {
                    break;
                }
                receipts.add(lease(next, demand));
            }
            if (receipts.isEmpty()) {
                break;
            }
            deliveries.add(receipts);
        }
        return deliveries;
    }

    private Deque<MessageTimer> dueTimers(int limit) {
        QueueHead counters = readHead();
        if (counters != null && now() < counters.nothingDueBeforeMillis) {
            return new ArrayDeque<>();
        }
        Bytes end = QueueKeys.endOfDue(now());
        List<MessageTimer> due = new ArrayList<>();
        for (Index index : List.of(Index.SCHEDULED, Index.RECEIVED)) {
            transaction.list(keys.timers(store, index).before(end), limit).forEach(entry -> due.add(entry.getValue()));
        }
        // Update the head only if a delivery rewrites the head anyway, because each write wakes the waiting consumers.
        if (due.isEmpty() && counters != null && counters.hasNewMessages()) {
            changeHead().nothingDueBeforeMillis = Math.min(
                    now() + MAX_MILLIS_WITHOUT_TIMER_READS, earliestDueMillis().orElse(Long.MAX_VALUE));
        }
        due.sort(Comparator.comparingLong(MessageTimer::dueMillis).thenComparingLong(MessageTimer::id));
        return new ArrayDeque<>(due);
    }

    /**
     * Removes the next available message from the due timers or from the new messages. Returns null if there is none.
     */
    private @Nullable MessageTimer takeNext(Deque<MessageTimer> due) {
        QueueHead counters = readHead();
        MessageTimer timer = due.peek();
        if (counters != null && counters.hasNewMessages() && (timer == null || timer.dueMillis() != AT_ONCE)) {
            changeHead();
            if (timer == null || ++counters.overtakings > MAX_OVERTAKINGS) {
                return takeNew(counters);
            }
        }
        if (timer != null) {
            remove(due.remove());
        }
        return timer;
    }

    private MessageTimer takeNew(QueueHead counters) {
        long id = counters.firstNewId;
        counters.firstNewId += 2;
        counters.overtakings = 0;
        int size = id > counters.lastLargeId
                ? 0
                : transaction
                        .metadata(keys.message(id))
                        .map(KeyInfo::valueLength)
                        .orElse(0);
        return MessageTimer.scheduled(AT_ONCE, id, 0, Math.max(SMALL_MESSAGE_BYTES, size));
    }

    /** Hides a message from other consumers for the visibility timeout of a demand. */
    private Receipt lease(MessageTimer available, Demand demand) {
        int deliveries = available.deliveries() + 1;
        MessageTimer timer = new MessageTimer(
                deliveries >= demand.maxDeliveries() ? Index.LAST_DELIVERY : Index.RECEIVED,
                after(demand.visibilityMillis()),
                available.id(),
                token(),
                deliveries,
                available.sizeBound(),
                false);
        put(timer);
        deliveredBytes += timer.sizeBound();
        return timer.receipt();
    }

    /** Returns the earliest time at which a timer makes a message available. */
    private OptionalLong earliestDueMillis() {
        return Stream.of(Index.SCHEDULED, Index.RECEIVED)
                .flatMap(index -> transaction.first(keys.timers(store, index)).stream())
                .mapToLong(entry -> entry.getValue().dueMillis())
                .min();
    }

    private QueueAnswer.Empty describeEmptyQueue() {
        OptionalLong dueMillis = earliestDueMillis();
        long dueInMillis = dueMillis.isEmpty() ? 0 : Math.max(1, dueMillis.getAsLong() - now());
        return new QueueAnswer.Empty(
                transaction.metadata(keys.head).map(KeyInfo::version).orElse(0L), dueInMillis);
    }

    private static Index indexOf(Receipt receipt) {
        return receipt.last() ? Index.LAST_DELIVERY : Index.RECEIVED;
    }

    /** Returns the timer of a delivery, or null if the delivery is stale. */
    private @Nullable MessageTimer find(Receipt receipt) {
        return timerAt(receipt, receipt.dueMillis())
                .or(() -> transaction
                        .get(keys.extension(receipt.id()))
                        .flatMap(time -> timerAt(
                                receipt,
                                ByteBuffer.wrap(UnsafeBytes.array(time)).getLong())))
                .orElse(null);
    }

    private Optional<MessageTimer> timerAt(Receipt receipt, long dueMillis) {
        return transaction
                .get(keys.timer(indexOf(receipt), dueMillis, receipt.id()))
                .map(value -> MessageTimer.decode(indexOf(receipt), dueMillis, receipt.id(), value))
                .filter(timer -> timer.token() == receipt.token());
    }

    private void put(MessageTimer timer) {
        QueueHead counters = timer.index() == Index.LAST_DELIVERY ? null : readHead();
        if (counters != null && timer.dueMillis() < counters.nothingDueBeforeMillis) {
            changeHead().nothingDueBeforeMillis = timer.dueMillis();
        }
        transaction.put(keys.timer(timer.index(), timer.dueMillis(), timer.id()), timer.encode());
        if (timer.extended()) {
            byte[] time =
                    ByteBuffer.allocate(Long.BYTES).putLong(timer.dueMillis()).array();
            transaction.put(keys.extension(timer.id()), UnsafeBytes.wrap(time));
        }
    }

    private void remove(MessageTimer timer) {
        transaction.delete(keys.timer(timer.index(), timer.dueMillis(), timer.id()));
        if (timer.extended()) {
            transaction.delete(keys.extension(timer.id()));
        }
    }

    private @Nullable QueueHead readHead() {
        if (head == null) {
            head = transaction.get(keys.head).map(QueueHead::decode).orElse(null);
        }
        return head;
    }

    /** Returns the head, creates the head if necessary, and makes {@link #flush} write the head. */
    private QueueHead changeHead() {
        QueueHead counters = readHead();
        if (counters == null) {
            counters = QueueHead.create(store.scheduler().randomId());
            head = counters;
            transaction.put(keys.directoryEntry(), keys.head);
        }
        headChanged = true;
        return counters;
    }

    private long now() {
        if (nowMillis == 0) {
            nowMillis = LeaderTime.millis(transaction, keys.head);
        }
        return nowMillis;
    }

    /** The clock is rounded down to milliseconds, so one more millisecond is needed to wait for the whole delay. */
    private long after(long millis) {
        return millis == 0 ? now() : now() + millis + 1;
    }

    /** One token serves all deliveries of this run, because a run delivers each message at most once. */
    private long token() {
        if (token == 0) {
            token = store.scheduler().randomId() | 1;
        }
        return token;
    }
}
