package io.elastickv.embedded.internal.client.function;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.client.txn.CallId;
import io.elastickv.embedded.internal.client.txn.CallResult;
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
 * <p>The results of several function calls are stored in one shared entry. If unrelated calls shared an entry, their
 * writes to that entry could conflict. Calls therefore share an entry only if their first key is the same. Calls with
 * the same first key wait for each other anyway.
 *
 * <p>A call's result normally stays in its channel's entry until a later call reuses the channel. Large results in many
 * unused channels could fill the replicas' memory. This class therefore limits their total size, and selects the oldest
 * for removal. Thread-safe.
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
     * @param id the call ID for the request that removes the results. The ID names the channel, and states that all of
     *     the channel's earlier calls have ended, so that their results are no longer needed.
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
