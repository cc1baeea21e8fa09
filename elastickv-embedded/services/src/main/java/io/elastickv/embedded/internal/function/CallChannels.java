package io.elastickv.embedded.internal.function;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.transaction.CallId;
import io.elastickv.embedded.internal.transaction.CallResult;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Assigns a {@link CallId} to each function call that this node sends to another node. The ID places the call in a
 * <em>channel</em>, which is a group of calls whose results are stored in one entry.
 *
 * <p>The cluster stores the results of function calls for retries, and several calls can share one entry. Unrelated
 * calls would conflict needlessly if they wrote to the same entry. Concurrent calls therefore share an entry only if
 * they have the same first key, because such calls wait for each other anyway.
 *
 * <p>This class also limits the memory that the results of finished calls occupy on the replicas. A stored result
 * normally stays until a later call overwrites its entry, which may never happen. Once the large results exceed
 * {@link #MAX_IDLE_BYTES} in total, this class selects the oldest for removal. Thread-safe.
 */
final class CallChannels {

    /** Bounds the number of results in one record. */
    private static final int MAX_CALLS_PER_CHANNEL = 64;

    /**
     * If the stored results of a channel (a group of calls) take at most this many bytes, removing them is not worth an
     * extra write.
     */
    private static final int SMALL_RESULTS_BYTES = 1 << 10;

    /**
     * The maximum total size of the results that stay stored for channels (groups of calls) with no call in progress.
     * Small results do not count.
     */
    static final long MAX_IDLE_BYTES = 8 << 20;

    private record ChannelName(int slot, int number) {}

    /**
     * The results that an idle channel has left in the cluster.
     *
     * @param id the call ID that the request to delete these results must carry. The ID tells the shard which entry
     *     holds the results, and that no caller is waiting for any of them.
     * @param bytes an upper bound for the size of the results
     */
    record StoredResults(int slot, CallId id, long bytes) {}

    private static final class Channel {
        final Bytes firstKey;
        final int slot;
        final int number;

        /** The oldest call that has not ended, and all later calls. */
        final Deque<Registration> calls = new ArrayDeque<>();

        long storedBytes;

        Channel(Bytes firstKey, int slot, int number) {
            this.firstKey = firstKey;
            this.slot = slot;
            this.number = number;
        }
    }

    /** The place of one call in its channel. */
    static final class Registration {
        final CallId id;
        private final Channel channel;
        private boolean ended;

        private Registration(CallId id, Channel channel) {
            this.id = id;
            this.channel = channel;
        }
    }

    private final long caller;
    private final Map<Bytes, Channel> channelOfKey = new HashMap<>();
    private final Map<Integer, BitSet> numbersInUse = new HashMap<>();
    private long lastSequence;

    /** The large results that ended calls have left, the oldest first. */
    private final Map<ChannelName, StoredResults> idleResults = new LinkedHashMap<>();

    private long idleBytes;

    CallChannels(long caller) {
        this.caller = caller;
    }

    synchronized Registration begin(Bytes firstKey) {
        Channel channel = channelOfKey.get(firstKey);
        if (channel == null || channel.calls.size() == MAX_CALLS_PER_CHANNEL) {
            int slot = KeySlot.of(firstKey);
            BitSet numbers = numbersInUse.computeIfAbsent(slot, any -> new BitSet());
            channel = new Channel(firstKey, slot, numbers.nextClearBit(0));
            numbers.set(channel.number);
            channelOfKey.put(firstKey, channel);
        }
        long sequence = ++lastSequence;
        long endedBelow =
                channel.calls.isEmpty() ? sequence : channel.calls.getFirst().id.sequence();
        Registration call = new Registration(new CallId(caller, channel.number, sequence, endedBelow, false), channel);
        channel.calls.add(call);
        return call;
    }

    /**
     * Records that a function call has ended. Must be called once for each function call, when its caller has stopped
     * waiting for the result.
     *
     * @param storedBytes the size of the call's result if the call has recorded its outcome, and otherwise 0
     * @return the results that the caller should remove from the cluster
     */
    synchronized List<StoredResults> end(Registration call, int storedBytes) {
        Channel channel = call.channel;
        call.ended = true;
        channel.storedBytes += storedBytes <= CallResult.MAX_STORED_BYTES ? storedBytes : 0;
        while (!channel.calls.isEmpty() && channel.calls.getFirst().ended) {
            channel.calls.removeFirst();
        }
        if (channel.calls.isEmpty()) {
            channelOfKey.remove(channel.firstKey, channel);
            numbersInUse.computeIfPresent(channel.slot, (slot, numbers) -> {
                numbers.clear(channel.number);
                return numbers.isEmpty() ? null : numbers;
            });
            if (channel.storedBytes > 0) {
                return replaceIdleResults(channel);
            }
        }
        return List.of();
    }

    private List<StoredResults> replaceIdleResults(Channel channel) {
        ChannelName name = new ChannelName(channel.slot, channel.number);
        StoredResults overwritten = idleResults.remove(name);
        idleBytes -= overwritten == null ? 0 : overwritten.bytes;
        if (channel.storedBytes > SMALL_RESULTS_BYTES) {
            long bytes = Math.min(channel.storedBytes, CallResult.MAX_STORED_BYTES_PER_CHANNEL);
            CallId next = new CallId(caller, channel.number, lastSequence + 1, lastSequence + 1, false);
            idleResults.put(name, new StoredResults(channel.slot, next, bytes));
            idleBytes += bytes;
        }
        List<StoredResults> excess = new ArrayList<>();
        for (Iterator<StoredResults> oldest = idleResults.values().iterator(); idleBytes > MAX_IDLE_BYTES; ) {
            StoredResults results = oldest.next();
            oldest.remove();
            idleBytes -= results.bytes;
            excess.add(results);
        }
        return excess;
    }
}
