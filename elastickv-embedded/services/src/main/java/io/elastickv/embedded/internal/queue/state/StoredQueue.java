package io.elastickv.embedded.internal.queue.state;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeyInfo;
import io.elastickv.api.Transaction;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.queue.state.QueueKeys.Index;
import io.elastickv.embedded.internal.queue.state.QueueRequest.Action;
import io.elastickv.embedded.internal.queue.state.QueueRequest.Demand;
import io.elastickv.embedded.internal.queue.state.QueueRequest.Enqueue;
import io.elastickv.embedded.internal.queue.state.QueueRequest.Settlement;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.shared.NodeInternals;
import io.elastickv.embedded.internal.transaction.Bookkeeping;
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
public final class StoredQueue {
    public static final int MAX_DELIVERIES_PER_CALL = 256;

    /** Messages up to this size count as having exactly this size, so that their real size need not be looked up. */
    private static final int SMALL_MESSAGE_BYTES = 16 << 10;

    /** A call delivers no further message once the size bounds of its messages add up to this size (4 MiB). */
    public static final int MAX_BYTES_PER_CALL = MAX_DELIVERIES_PER_CALL * SMALL_MESSAGE_BYTES;

    /** After this many due timers in a row, a new message is delivered, so that new messages cannot starve. */
    private static final int MAX_OVERTAKINGS = 32;

    /** The time of a returned message's timer, which puts the message ahead of all others. */
    private static final long AT_ONCE = 0;

    /**
     * A queue reads its timers again after at most this time. The limit matters if an import has written timers,
     * because an import does not update {@link QueueHead#nothingDueBeforeMillis}.
     */
    private static final long MAX_MILLIS_WITHOUT_TIMER_READS = 1_000;

    private static final String TIMED_OUT = "The visibility timeout of the last delivery passed.";
    private static final String REJECTED = "The consumer rejected the last delivery.";

    private final Store store;
    private final Transaction transaction;
    private final QueueKeys keys;
    private final TimerEntries timers;
    private final IdGaps gaps;
    private final Deduplication deduplication;

    /** Whether nodes of cluster version 3 may have to read the entries. */
    private final boolean legacy;

    private @Nullable QueueHead head;
    private boolean headChanged;
    private boolean counted;
    private long nowMillis;
    private long token;
    private long deliveredBytes;

    public StoredQueue(Store store, Transaction transaction, QueueKeys keys) {
        this(store, transaction, keys, ClusterFeature.QUEUES);
    }

    /** @param active a feature that is active, although this node may not know that yet */
    public StoredQueue(Store store, Transaction transaction, QueueKeys keys, ClusterFeature active) {
        this.store = store;
        this.transaction = transaction;
        this.keys = keys;
        this.timers = new TimerEntries(transaction, keys);
        this.gaps = new IdGaps(store, transaction, keys);
        this.deduplication = new Deduplication(transaction, keys);
        this.legacy = !ClusterFeature.EXTENDED_QUEUES.isIn(active.version())
                && !store.isActive(ClusterFeature.EXTENDED_QUEUES);
    }

    /** Applies all operations of a request, including the final {@link #flush}. */
    public QueueAnswer apply(QueueRequest request) {
        if (request.enqueues().isEmpty()) {
            // Receiving writes small timers. A full node must accept them, or consumers could not empty the queue.
            NodeInternals.allowOnFullNode(transaction);
        }
        List<Long> ids = new ArrayList<>();
        request.enqueues().forEach(enqueue -> ids.add(enqueue(enqueue)));
        timers.prefetch(request.settlements().stream()
                .filter(settlement -> !settlement.action().isById())
                .map(Settlement::receipt));
        List<Boolean> settled = new ArrayList<>();
        request.settlements().forEach(settlement -> settled.add(settle(settlement)));
        List<List<Receipt>> deliveries = request.demands().isEmpty() ? List.of() : deliver(request.demands());
        flush();
        boolean empty = deliveries.size() < request.demands().size() && deliveredBytes < MAX_BYTES_PER_CALL;
        return new QueueAnswer(ids, settled, deliveries, empty ? describeEmptyQueue() : null);
    }

    /** Adds a message, and returns an element of {@link QueueAnswer#ids}. */
    public long enqueue(Enqueue enqueue) {
        String key = enqueue.deduplicationKey();
        Deduplication.Holder holder =
                key == null ? null : deduplication.holder(key).orElse(null);
        if (holder != null
                && (holder.forFixedTime() || findDeadLetter(holder.id()).isEmpty())) {
            return QueueAnswer.duplicateOf(holder.id());
        }
        if (enqueue.maxSize() > 0 && hasAtLeast(enqueue.maxSize())) {
            return QueueAnswer.QUEUE_FULL;
        }
        QueueHead counters = upgradeHead();
        int sizeBound = Math.max(SMALL_MESSAGE_BYTES, enqueue.message().length());
        String keyToRelease = enqueue.windowMillis() == 0 ? key : null;
        long id = counters.takeId(enqueue.delayMillis() > 0);
        if (enqueue.delayMillis() > 0) {
            put(MessageTimer.first(after(enqueue.delayMillis()), id, sizeBound, keyToRelease));
        } else {
            counters.lastLargeId = sizeBound > SMALL_MESSAGE_BYTES ? id : counters.lastLargeId;
            counters.lastKeyedId = keyToRelease != null ? id : counters.lastKeyedId;
        }
        transaction.put(
                keys.message(id),
                new StoredMessage(enqueue.message(), now(), keyToRelease, enqueue.headers()).encode(id));
        if (key != null) {
            deduplication.hold(key, id, enqueue.windowMillis());
        }
        return id;
    }

    /** Counts the messages only if the bound in the head, which grows with every enqueue, has reached the size. */
    private boolean hasAtLeast(long size) {
        QueueHead counters = readHead();
        if (counters != null && counters.sizeBound >= size && !counted) {
            Store limited = store.until(Bookkeeping.deadlineNanos(transaction));
            counters.sizeBound = Bookkeeping.count(transaction, keys.messages(limited));
            counted = true;
        }
        return counters != null && counters.sizeBound >= size;
    }

    private Optional<MessageTimer> findDeadLetter(long id) {
        return timers.locate(id).filter(timer -> timer.isDeadLetter(now()));
    }

    /** Applies an action to a message. Returns false, and changes nothing, if the receipt or the ID is stale. */
    public boolean settle(Settlement settlement) {
        long id = settlement.receipt().id();
        Optional<MessageTimer> found = switch (settlement.action()) {
            case CANCEL_BY_ID -> timers.locate(id);
            case REQUEUE_BY_ID -> findDeadLetter(id);
            default -> timers.find(settlement.receipt());
        };
        if (found.isEmpty()) {
            return settlement.action() == Action.CANCEL_BY_ID && cancelNew(id);
        }
        MessageTimer timer = found.get();
        timers.remove(timer);
        int deliveries = timer.deliveries();
        MessageTimer next = switch (settlement.action()) {
            case ACKNOWLEDGE, CANCEL_BY_ID -> null;
            case REJECT ->
                timer.index() == Index.LAST_DELIVERY
                        ? timer.next(Index.LAST_DELIVERY, now(), token(), deliveries, reasonOf(settlement, timer))
                        : timer.scheduled(after(settlement.millis()), deliveries);
            case EXTEND ->
                timer.next(timer.index(), after(settlement.millis()), timer.token(), deliveries, timer.reason())
                        .withLocator();
            case RETURN -> timer.scheduled(AT_ONCE, deliveries - 1);
            case REQUEUE, REQUEUE_BY_ID -> timer.scheduled(now(), 0);
        };
        if (next == null) {
            delete(id, timer.deduplicationKey());
            return true;
        }
        put(next);
        if (next.index() == Index.SCHEDULED || next.dueMillis() < timer.dueMillis()) {
            changeHead();
        }
        return true;
    }

    private @Nullable String reasonOf(Settlement rejection, MessageTimer timer) {
        if (rejection.reason() != null || legacy) {
            return rejection.reason();
        }
        return timer.reason() == null || timer.reason().equals(TIMED_OUT) ? REJECTED : timer.reason();
    }

    /** Deletes a message that has no timer. Returns false if there is no such message. */
    private boolean cancelNew(long id) {
        QueueHead counters = readHead();
        if (counters == null
                || !counters.isNew(id)
                || transaction.metadata(keys.message(id)).isEmpty()) {
            return false;
        }
        if (counters.isLegacy()) {
            // The upgrade of the head adds a few bytes, which happens only once for each queue.
            NodeInternals.allowOnFullNode(transaction);
        }
        gaps.remove(upgradeHead(), id);
        delete(id, keyToRelease(counters, id));
        return true;
    }

    /** Returns the deduplication key that a message without a timer must release, or null. */
    private @Nullable String keyToRelease(QueueHead counters, long id) {
        return id > counters.lastKeyedId || QueueHead.isLegacy(id)
                ? null
                : transaction
                        .get(keys.message(id))
                        .map(value -> StoredMessage.decode(id, value).deduplicationKey())
                        .orElse(null);
    }

    private void delete(long id, @Nullable String keyToRelease) {
        transaction.delete(keys.message(id));
        if (keyToRelease != null) {
            deduplication.release(keyToRelease, id);
        }
    }

    /** Writes the head if an operation has changed the head or needs to wake the waiting consumers. */
    public void flush() {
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
            timers.remove(due.remove());
        }
        return timer;
    }

    private MessageTimer takeNew(QueueHead counters) {
        long id = counters.firstNewId;
        gaps.remove(counters, id);
        counters.overtakings = 0;
        int size = id > counters.lastLargeId
                ? 0
                : transaction
                        .metadata(keys.message(id))
                        .map(KeyInfo::valueLength)
                        .orElse(0);
        return MessageTimer.first(AT_ONCE, id, Math.max(SMALL_MESSAGE_BYTES, size), keyToRelease(counters, id));
    }

    /** Hides a message from other consumers for the visibility timeout of a demand. */
    private Receipt lease(MessageTimer available, Demand demand) {
        int deliveries = available.deliveries() + 1;
        boolean last = deliveries >= demand.maxDeliveries();
        MessageTimer timer = available.next(
                last ? Index.LAST_DELIVERY : Index.RECEIVED,
                after(demand.visibilityMillis()),
                token(),
                deliveries,
                last && !legacy ? TIMED_OUT : null);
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

    private void put(MessageTimer timer) {
        QueueHead counters = timer.index() == Index.LAST_DELIVERY ? null : readHead();
        if (counters != null && timer.dueMillis() < counters.nothingDueBeforeMillis) {
            changeHead().nothingDueBeforeMillis = timer.dueMillis();
        }
        timers.put(legacy && QueueHead.isLegacy(timer.id()) ? timer : timer.withLocator());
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
            counters = QueueHead.create(store.scheduler().randomId(), legacy);
            head = counters;
            transaction.put(keys.directoryEntry(), keys.head);
        }
        headChanged = true;
        return counters;
    }

    /** Like {@link #changeHead}, but also ends the use of legacy IDs if the cluster version permits that. */
    private QueueHead upgradeHead() {
        QueueHead counters = changeHead();
        if (counters.isLegacy() && !legacy) {
            long nextId = counters.distantId(store.scheduler().randomId(), false);
            Bookkeeping.uncounted(transaction, () -> IdGaps.jump(keys, counters, nextId, transaction::put));
        }
        return counters;
    }

    private long now() {
        if (nowMillis == 0) {
            nowMillis = Bookkeeping.leaderMillis(transaction, keys.head);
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
