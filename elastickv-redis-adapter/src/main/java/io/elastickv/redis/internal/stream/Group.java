package io.elastickv.redis.internal.stream;

import io.elastickv.embedded.internal.collection.CountedTree;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A consumer group of a stream. All groups of a stream share one tree. Groups and consumers have numbers, and a key of
 * the tree starts with a group number and a section byte:
 *
 * <pre>
 * key                                        value
 * 0, GROUPS, group name                      group number, last delivered ID, entries read
 * group, CONSUMERS, consumer name            consumer number, time last seen
 * group, PENDING, entry ID                   delivery time, deliveries, consumer number, consumer name
 * group, OWNED, consumer number, entry ID    (empty)
 * </pre>
 *
 * With this key layout, related records are adjacent in the tree. For example, the consumers of a group form one range
 * of keys, and so do the pending entries of one consumer. The tree can count the records in such a range in logarithmic
 * time.
 */
final class Group {

    /** A member of a group. */
    @SuppressWarnings("ArrayRecordComponent") // Consumers are compared by number.
    record Consumer(byte[] name, long number, long seenMillis) {}

    /** An entry that was delivered to a consumer and is not yet acknowledged. */
    @SuppressWarnings("ArrayRecordComponent") // Pending entries are never compared.
    record Pending(StreamId id, long deliveredMillis, long deliveries, long consumerNumber, byte[] consumerName) {

        long idleMillis(long nowMillis) {
            return Math.max(0, nowMillis - deliveredMillis);
        }
    }

    private static final int GROUPS = 0;
    private static final int CONSUMERS = 1;
    private static final int PENDING = 2;
    private static final int OWNED = 3;
    private static final int PREFIX_BYTES = Long.BYTES + 1;
    private static final byte[] NOTHING = new byte[0];

    private final Stream stream;
    private final CountedTree tree;
    private final byte[] name;
    private final long number;
    private StreamId lastDelivered;
    private long entriesRead;

    private Group(Stream stream, byte[] name, long number, StreamId lastDelivered, long entriesRead) {
        this.stream = stream;
        this.tree = stream.groupTree();
        this.name = name;
        this.number = number;
        this.lastDelivered = lastDelivered;
        this.entriesRead = entriesRead;
    }

    static @Nullable Group find(@Nullable Stream stream, byte[] name) {
        if (stream == null) {
            return null;
        }
        byte[] value = stream.groupTree().get(key(0, GROUPS, name));
        return value == null ? null : decode(stream, name, value);
    }

    /** Creates a group. The stream must not have a group of that name. */
    static void create(Stream stream, byte[] name, StreamId lastDelivered, long entriesRead) {
        new Group(stream, name, stream.newNumber(), lastDelivered, entriesRead).save();
    }

    /** Returns the groups of a stream, ordered by name. */
    static Span<Group> all(Stream stream) {
        CountedTree tree = stream.groupTree();
        long count = tree.rank(key(1, GROUPS, NOTHING));
        return new Span<>(tree, 0, count, entry -> decode(stream, nameIn(entry.key()), entry.value()));
    }

    private static Group decode(Stream stream, byte[] name, byte[] value) {
        ByteBuffer buffer = ByteBuffer.wrap(value);
        return new Group(stream, name, buffer.getLong(), StreamId.read(buffer), buffer.getLong());
    }

    private void save() {
        ByteBuffer value = ByteBuffer.allocate(2 * Long.BYTES + StreamId.BYTES).putLong(number);
        tree.put(
                key(0, GROUPS, name),
                lastDelivered.writeTo(value).putLong(entriesRead).array());
    }

    void destroy() {
        new Span<>(tree, start(CONSUMERS), start(OWNED + 1), entry -> entry).remove();
        tree.remove(key(0, GROUPS, name));
    }

    Stream stream() {
        return stream;
    }

    byte[] name() {
        return name;
    }

    StreamId lastDelivered() {
        return lastDelivered;
    }

    /** Returns how many of the entries ever added the group has passed, or {@link Stream#UNKNOWN}. */
    long entriesRead() {
        return entriesRead;
    }

    void moveTo(StreamId id, long newEntriesRead) {
        lastDelivered = id;
        entriesRead = newEntriesRead;
        save();
    }

    /** Moves the group past newly delivered entries, whose IDs must be in ascending order. */
    void advance(List<StreamId> delivered) {
        for (StreamId id : delivered) {
            if (canCountFrom(id)) {
                entriesRead++;
            } else if (stream.entriesAdded() != 0) {
                entriesRead = stream.addedUpTo(id);
            }
            lastDelivered = id;
        }
        save();
    }

    /** Returns the number of entries that the group has yet to read, or null if deletions make the number unknown. */
    @Nullable
    Long lag() {
        if (stream.entriesAdded() == 0) {
            return 0L;
        }
        long read = canCountFrom(lastDelivered) ? entriesRead : stream.addedUpTo(lastDelivered);
        return read == Stream.UNKNOWN ? null : stream.entriesAdded() - read;
    }

    private boolean canCountFrom(StreamId id) {
        return entriesRead != Stream.UNKNOWN && !stream.hasGapFrom(id);
    }

    @Nullable
    Consumer consumer(byte[] consumerName) {
        byte[] value = tree.get(key(number, CONSUMERS, consumerName));
        return value == null ? null : decodeConsumer(consumerName, value);
    }

    /** Returns the consumers, ordered by name. */
    Span<Consumer> consumers() {
        return new Span<>(
                tree, start(CONSUMERS), start(PENDING), entry -> decodeConsumer(nameIn(entry.key()), entry.value()));
    }

    private static Consumer decodeConsumer(byte[] consumerName, byte[] value) {
        ByteBuffer buffer = ByteBuffer.wrap(value);
        return new Consumer(consumerName, buffer.getLong(), buffer.getLong());
    }

    /** Records that a consumer was seen at the given time. Runs {@code onCreation} if the consumer is new. */
    Consumer touch(byte[] consumerName, long nowMillis, Runnable onCreation) {
        Consumer known = consumer(consumerName);
        long consumerNumber = known == null ? stream.newNumber() : known.number();
        ByteBuffer value = ByteBuffer.allocate(2 * Long.BYTES);
        tree.put(
                key(number, CONSUMERS, consumerName),
                value.putLong(consumerNumber).putLong(nowMillis).array());
        if (known == null) {
            onCreation.run();
        }
        return new Consumer(consumerName, consumerNumber, nowMillis);
    }

    /** Removes a consumer and its pending entries, and returns the number of those entries. */
    long remove(Consumer consumer) {
        List<StreamId> ids = new ArrayList<>();
        Span<Pending> owned = pendingOf(consumer);
        owned.forEach(pending -> ids.add(pending.id()));
        owned.remove();
        ids.forEach(id -> tree.remove(pendingKey(id)));
        tree.remove(key(number, CONSUMERS, consumer.name()));
        return ids.size();
    }

    @Nullable
    Pending pending(StreamId id) {
        byte[] value = tree.get(pendingKey(id));
        return value == null ? null : decodePending(id, value);
    }

    Span<Pending> pending() {
        return pending(null, StreamId.MIN, StreamId.MAX);
    }

    /**
     * Returns the pending entries from {@code first} to {@code last}, both inclusive. If {@code owner} is not null,
     * only the entries of that consumer are returned.
     */
    Span<Pending> pending(@Nullable Consumer owner, StreamId first, StreamId last) {
        if (owner == null) {
            return new Span<>(
                    tree,
                    tree.rank(pendingKey(first)),
                    rankAfter(pendingKey(last)),
                    entry -> decodePending(StreamId.atEndOf(entry.key()), entry.value()));
        }
        return new Span<>(
                tree,
                tree.rank(ownedKey(owner.number(), first)),
                rankAfter(ownedKey(owner.number(), last)),
                entry -> Objects.requireNonNull(pending(StreamId.atEndOf(entry.key()))));
    }

    Span<Pending> pendingOf(Consumer owner) {
        return pending(owner, StreamId.MIN, StreamId.MAX);
    }

    private static Pending decodePending(StreamId id, byte[] value) {
        ByteBuffer buffer = ByteBuffer.wrap(value);
        byte[] consumerName = Arrays.copyOfRange(value, 3 * Long.BYTES, value.length);
        return new Pending(id, buffer.getLong(), buffer.getLong(), buffer.getLong(), consumerName);
    }

    /** Makes an entry pending for {@code owner}. Another consumer that owned the entry loses it. */
    void assign(StreamId id, Consumer owner, long deliveredMillis, long deliveries) {
        byte[] value = ByteBuffer.allocate(3 * Long.BYTES + owner.name().length)
                .putLong(deliveredMillis)
                .putLong(deliveries)
                .putLong(owner.number())
                .put(owner.name())
                .array();
        byte[] old = tree.put(pendingKey(id), value);
        if (old != null) {
            long previousOwner = decodePending(id, old).consumerNumber();
            if (previousOwner == owner.number()) {
                return;
            }
            tree.remove(ownedKey(previousOwner, id));
        }
        tree.put(ownedKey(owner.number(), id), NOTHING);
    }

    /** Removes an entry from the pending entries, and returns whether the entry was pending. */
    boolean acknowledge(StreamId id) {
        byte[] old = tree.remove(pendingKey(id));
        if (old != null) {
            tree.remove(ownedKey(decodePending(id, old).consumerNumber(), id));
        }
        return old != null;
    }

    private long start(int section) {
        return tree.rank(key(number, section, NOTHING));
    }

    /** Counts the keys up to and including {@code key}. Appending a zero byte gives the smallest greater key. */
    private long rankAfter(byte[] key) {
        return tree.rank(Arrays.copyOf(key, key.length + 1));
    }

    private byte[] pendingKey(StreamId id) {
        return key(number, PENDING, id.encode());
    }

    private byte[] ownedKey(long consumerNumber, StreamId id) {
        ByteBuffer rest = ByteBuffer.allocate(Long.BYTES + StreamId.BYTES).putLong(consumerNumber);
        return key(number, OWNED, id.writeTo(rest).array());
    }

    private static byte[] key(long groupNumber, int section, byte[] rest) {
        return ByteBuffer.allocate(PREFIX_BYTES + rest.length)
                .putLong(groupNumber)
                .put((byte) section)
                .put(rest)
                .array();
    }

    private static byte[] nameIn(byte[] key) {
        return Arrays.copyOfRange(key, PREFIX_BYTES, key.length);
    }
}
