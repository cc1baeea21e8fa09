package io.elastickv.embedded.internal.topic;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.shared.Backlog;
import io.elastickv.embedded.internal.shared.Message;
import io.elastickv.embedded.internal.shared.MessageBus.Receiver;
import io.elastickv.embedded.internal.shared.MessageBus.Scope;
import io.elastickv.embedded.internal.watch.Cursor;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The subscriptions of one node, to which this class distributes the messages. Thread-safe.
 *
 * <p>A node receives messages with some delay, so a new subscription could get messages that were published before it
 * began. Each subscription therefore reads the current position of the message stream, and skips the messages up to
 * that position. The messages that arrive during this read are held back until the position is known.
 */
final class Subscriptions {
    /** The limit for the messages that are held back for one subscription. Beyond the limit, a gap is reported. */
    private static final long MAX_HELD_BYTES = 16 << 20;

    private record Arrival(Message message, int slot, long version) {}

    /** One subscription. The mutable fields are guarded by the enclosing {@link Subscriptions}. */
    static final class Entry {
        private final Scope scope;
        private final Bytes name;
        private final @Nullable Predicate<Bytes> matcher;
        private final Receiver receiver;
        private final List<Arrival> held = new ArrayList<>(0);
        private long heldBytes;
        private boolean heldGap;
        private boolean skipsOldMessages = true;
        private @Nullable Cursor start;

        Entry(Scope scope, Bytes name, @Nullable Predicate<Bytes> matcher, Receiver receiver) {
            this.scope = scope;
            this.name = name;
            this.matcher = matcher;
            this.receiver = receiver;
        }

        private void offer(Arrival arrival) {
            if (start == null) {
                held.add(arrival);
                heldBytes += Backlog.MESSAGE_BYTES + arrival.message.size();
                if (heldBytes > MAX_HELD_BYTES) {
                    gap();
                }
            } else if (!skipsOldMessages || !start.includes(arrival.slot, arrival.version)) {
                receiver.message(arrival.message);
            }
        }

        private void gap() {
            if (start == null) {
                held.clear();
                heldBytes = 0;
                heldGap = true;
            } else {
                // After a loss of data, a shard's versions can start again below the subscription's start position.
                skipsOldMessages = false;
                receiver.gap();
            }
        }
    }

    private final Map<Scope, Map<Bytes, Set<Entry>>> byScope = new EnumMap<>(Scope.class);
    private int size;

    private Map<Bytes, Set<Entry>> of(Scope scope) {
        return byScope.computeIfAbsent(scope, any -> new LinkedHashMap<>());
    }

    synchronized void add(Entry entry) {
        of(entry.scope)
                .computeIfAbsent(entry.name, any -> new LinkedHashSet<>())
                .add(entry);
        size++;
    }

    /** Starts to deliver the messages after the given position, unless the subscription has been removed. */
    synchronized void start(Entry entry, Cursor position) {
        entry.start = position;
        if (entry.heldGap) {
            entry.receiver.gap();
        }
        entry.held.forEach(entry::offer);
        entry.held.clear();
    }

    synchronized void remove(Entry entry) {
        Set<Entry> entries = of(entry.scope).get(entry.name);
        if (entries != null && entries.remove(entry)) {
            size--;
            entry.held.clear();
            entry.heldGap = false;
            if (entries.isEmpty()) {
                of(entry.scope).remove(entry.name);
            }
        }
    }

    synchronized boolean isEmpty() {
        return size == 0;
    }

    /** Delivers a message that was published in the given slot by the command with the given version. */
    synchronized void deliver(Message message, int slot, long version) {
        Arrival arrival = new Arrival(message, slot, version);
        boolean sharded = message.kind() == Message.Kind.SHARDED;
        forEachMatch(
                sharded ? Scope.SHARD_CHANNEL : Scope.CHANNEL,
                message.channel(),
                !sharded,
                entries -> entries.forEach(entry -> entry.offer(arrival)));
    }

    /** Reports to all subscriptions that messages may have been missed. */
    synchronized void gap() {
        byScope.values().forEach(names -> names.values().forEach(entries -> entries.forEach(Entry::gap)));
    }

    synchronized long count(Scope scope, Bytes name, boolean withPatterns) {
        long[] count = new long[1];
        forEachMatch(scope, name, withPatterns, entries -> count[0] += entries.size());
        return count[0];
    }

    private void forEachMatch(Scope scope, Bytes name, boolean withPatterns, Consumer<Set<Entry>> action) {
        Set<Entry> exact = of(scope).get(name);
        if (exact != null) {
            action.accept(exact);
        }
        if (withPatterns) {
            for (Set<Entry> entries : of(Scope.PATTERN).values()) {
                if (Objects.requireNonNull(entries.iterator().next().matcher).test(name)) {
                    action.accept(entries);
                }
            }
        }
    }

    synchronized List<Bytes> names(Scope scope) {
        return List.copyOf(of(scope).keySet());
    }

    synchronized int nameCount(Scope scope) {
        return of(scope).size();
    }

    /** Returns the number of subscriptions for each topic or ordinary channel. */
    synchronized Map<String, Integer> byTopic() {
        Map<String, Integer> counts = new TreeMap<>();
        of(Scope.CHANNEL).forEach((name, entries) -> counts.merge(name.toUtf8(), entries.size(), Integer::sum));
        return counts;
    }
}
