package io.elastickv.embedded.internal.routing.leader;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.servicestate.Footprint;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A set of lock requests that can be searched for conflicts. For every key, the requests are kept in a separate queue
 * in arrival order. A search for a key therefore takes logarithmic time, even if many requests use the key. Not
 * thread-safe.
 *
 * <p>A few requests are kept outside the queues, and are compared directly in each search. Most sets never hold more
 * requests than that, and creating a queue for each key of a large commit would cost far more than the comparisons.
 */
final class FootprintIndex {

    /** The requests that use one key, by sequence number. */
    private static final class KeyQueue {
        final NavigableMap<Long, LockRequest> all = new TreeMap<>();
        final NavigableMap<Long, LockRequest> exclusive = new TreeMap<>();

        NavigableMap<Long, LockRequest> conflictingWith(Footprint.Access access) {
            return access.exclusive() ? all : exclusive;
        }
    }

    private static final int MAX_UNQUEUED = 4;

    private final List<LockRequest> unqueued = new ArrayList<>(MAX_UNQUEUED);
    private final NavigableMap<Long, LockRequest> all = new TreeMap<>();
    private final NavigableMap<byte[], KeyQueue> byKey = new TreeMap<>(KeyInterval.order(false));
    private final Map<Integer, NavigableMap<Long, LockRequest>> rangesBySlot = new HashMap<>();
    private final NavigableMap<Long, LockRequest> wholeShard = new TreeMap<>();

    void add(LockRequest request) {
        if (unqueued.size() < MAX_UNQUEUED) {
            unqueued.add(request);
            return;
        }
        Long sequence = request.sequence;
        all.put(sequence, request);
        if (request.footprint.wholeShard()) {
            wholeShard.put(sequence, request);
        }
        request.footprint.keys().forEach((key, access) -> {
            KeyQueue queue = byKey.computeIfAbsent(key.bytes, any -> new KeyQueue());
            queue.all.put(sequence, request);
            if (access.exclusive()) {
                queue.exclusive.put(sequence, request);
            }
        });
        for (Footprint.Range range : request.footprint.ranges()) {
            rangesBySlot.computeIfAbsent(range.slot(), any -> new TreeMap<>()).put(sequence, request);
        }
    }

    void remove(LockRequest request) {
        if (unqueued.remove(request)) {
            return;
        }
        Long sequence = request.sequence;
        all.remove(sequence);
        wholeShard.remove(sequence);
        request.footprint.keys().keySet().forEach(key -> {
            KeyQueue queue = Objects.requireNonNull(byKey.get(key.bytes));
            queue.all.remove(sequence);
            queue.exclusive.remove(sequence);
            if (queue.all.isEmpty()) {
                byKey.remove(key.bytes);
            }
        });
        for (Footprint.Range range : request.footprint.ranges()) {
            rangesBySlot.computeIfPresent(range.slot(), (slot, queue) -> {
                queue.remove(sequence);
                return queue.isEmpty() ? null : queue;
            });
        }
    }

    /** Returns the last request that arrived before {@code request} and conflicts with it, or null. */
    @Nullable
    LockRequest predecessor(LockRequest request) {
        return latest(request, request.sequence, other -> true);
    }

    /** Returns the last request that conflicts with {@code request}, or null. */
    @Nullable
    LockRequest conflict(LockRequest request) {
        return latest(request, Long.MAX_VALUE, other -> true);
    }

    /** Returns a conflicting request of an older transaction, or null. All requests must belong to transactions. */
    @Nullable
    LockRequest olderConflict(LockRequest request) {
        return latest(request, Long.MAX_VALUE, other -> other.owner().compareTo(request.owner()) < 0);
    }

    private @Nullable LockRequest latest(LockRequest request, long before, Predicate<LockRequest> filter) {
        Predicate<LockRequest> foreign = other -> !other.isOfSameAttempt(request) && filter.test(other);
        LockRequest found = null;
        for (LockRequest other : unqueued) {
            if (other.sequence < before
                    && (found == null || other.sequence > found.sequence)
                    && other.footprint.conflictsWith(request.footprint)
                    && foreign.test(other)) {
                found = other;
            }
        }
        if (all.isEmpty()) {
            return found;
        }
        for (NavigableMap<Long, LockRequest> queue : conflictingQueues(request.footprint)) {
            found = later(found, queue, before, foreign);
        }
        // Requests for key ranges are indexed only by slot, not by key. A range in the same slot as this request need
        // not overlap the request's keys, so test each range request for an actual conflict.
        for (NavigableMap<Long, LockRequest> queue : rangeQueues(request.footprint)) {
            found = later(found, queue, before, foreign.and(other -> other.footprint.conflictsWith(request.footprint)));
        }
        return found;
    }

    /** Returns queues in which every request conflicts with the footprint. */
    private List<NavigableMap<Long, LockRequest>> conflictingQueues(Footprint footprint) {
        List<NavigableMap<Long, LockRequest>> queues = new ArrayList<>();
        queues.add(footprint.wholeShard() ? all : wholeShard);
        footprint.keys().forEach((key, access) -> {
            KeyQueue queue = byKey.get(key.bytes);
            if (queue != null) {
                queues.add(queue.conflictingWith(access));
            }
        });
        for (Footprint.Range range : footprint.ranges()) {
            for (Map.Entry<byte[], KeyQueue> queue :
                    byKey.tailMap(range.keys().from(), true).entrySet()) {
                if (!range.keys().contains(queue.getKey())) {
                    break;
                }
                if (KeySlot.of(queue.getKey()) == range.slot()) {
                    queues.add(queue.getValue().conflictingWith(range.access()));
                }
            }
        }
        return queues;
    }

    /** Returns the queues of the requests that use a key range in any of the slots that the given footprint touches. */
    private Iterable<NavigableMap<Long, LockRequest>> rangeQueues(Footprint footprint) {
        if (rangesBySlot.isEmpty()) {
            return List.of();
        }
        Map<Integer, NavigableMap<Long, LockRequest>> queues = new TreeMap<>();
        footprint.keys().keySet().forEach(key -> queues.computeIfAbsent(KeySlot.of(key.bytes), rangesBySlot::get));
        footprint.ranges().forEach(range -> queues.computeIfAbsent(range.slot(), rangesBySlot::get));
        return queues.values();
    }

    /**
     * Returns the later of two requests: {@code found}, and the queue's last matching request before the position
     * {@code before}.
     */
    private static @Nullable LockRequest later(
            @Nullable LockRequest found,
            NavigableMap<Long, LockRequest> queue,
            long before,
            Predicate<LockRequest> matches) {
        Map.Entry<Long, LockRequest> entry = queue.lowerEntry(before);
        while (entry != null && (found == null || entry.getKey() > found.sequence)) {
            if (matches.test(entry.getValue())) {
                return entry.getValue();
            }
            entry = queue.lowerEntry(entry.getKey());
        }
        return found;
    }
}
