package io.elastickv.embedded.internal.client.function;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.client.txn.CallId;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;

/**
 * Assigns a {@link CallId} to each function call that this node sends to another node. Calls share a channel only if
 * they have the same first key. Such calls wait for each other anyway, so the channel's record of results adds no
 * conflicts. Thread-safe.
 */
final class CallChannels {

    /** Bounds the number of results in one record. */
    private static final int MAX_CALLS_PER_CHANNEL = 64;

    private static final class Channel {
        final Bytes firstKey;
        final int slot;
        final int number;

        /** The oldest call that has not ended, and all later calls. */
        final Deque<Registration> calls = new ArrayDeque<>();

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

    /** Must be called once for each call, when the caller has stopped waiting for it. */
    synchronized void end(Registration call) {
        Channel channel = call.channel;
        call.ended = true;
        while (!channel.calls.isEmpty() && channel.calls.getFirst().ended) {
            channel.calls.removeFirst();
        }
        if (channel.calls.isEmpty()) {
            channelOfKey.remove(channel.firstKey, channel);
            numbersInUse.computeIfPresent(channel.slot, (slot, numbers) -> {
                numbers.clear(channel.number);
                return numbers.isEmpty() ? null : numbers;
            });
        }
    }
}
