package io.elastickv.embedded.internal.queue.state;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.Codecs;
import io.elastickv.api.KeyRange;
import io.elastickv.api.KeySlot;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.internal.client.PartitionSource;
import io.elastickv.embedded.internal.client.RangeFormat;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.StoreRange;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.shared.Directory;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/**
 * Builds the hidden keys of one queue. All keys are in the slot of the queue's name and have a common prefix, so one
 * range deletion clears the queue. docs/formats.md describes the layout.
 */
public final class QueueKeys {

    /** The ranges in which the timers of messages are ordered by time. */
    public enum Index {
        /** The delayed, rejected and returned messages, by the time at which they can be received. */
        SCHEDULED('s'),
        /** The received messages, by the time at which they are delivered again. */
        RECEIVED('r'),
        /**
         * The messages that have been delivered for the last permitted time, sorted by the time at which their
         * visibility timeout ends. A message in this range counts as a dead letter as soon as that time has passed, so
         * becoming a dead letter needs no write.
         */
        LAST_DELIVERY('l');

        private final byte kind;

        Index(char kind) {
            this.kind = (byte) kind;
        }
    }

    private static final int MAX_NAME_LENGTH = 256;
    private static final byte HEAD = 'h';
    private static final byte MESSAGE = 'm';
    private static final byte LOCATOR = 'e';
    private static final byte GAP = 'g';
    private static final byte DEDUPLICATION = 'd';
    private static final int TIMER_SUFFIX_BYTES = 2 * Long.BYTES + Integer.BYTES;
    private static final Codec<Bytes> BOUNDS = Codecs.of("Bytes", bound -> bound, bound -> bound);

    private static final Codec<Long> ID_BOUNDS = Codecs.of(
            "Long",
            id -> UnsafeBytes.wrap(ByteBuffer.allocate(Long.BYTES).putLong(id).array()),
            bound -> ByteBuffer.wrap(UnsafeBytes.array(bound)).getLong());

    public final String name;
    public final int slot;
    public final Bytes head;
    private final byte[] prefix;

    public QueueKeys(String name) {
        if (name.isEmpty() || name.length() > MAX_NAME_LENGTH) {
            throw ApiMapping.invalid("The queue name has " + name.length() + " characters. Use a name of 1 to "
                    + MAX_NAME_LENGTH + " characters.");
        }
        byte[] text = name.getBytes(UTF_8);
        this.name = new String(text, UTF_8);
        this.slot = KeySlot.of(text);
        this.prefix = ByteWriter.encode(out -> out.putBytes(text));
        this.head = key(start(HEAD, 0));
    }

    /** Returns the keys of the queue to which an entry belongs. */
    public static QueueKeys of(Bytes entryKey) {
        return new QueueKeys(ByteReader.decodeNext(
                "the key of a queue",
                ByteBuffer.wrap(HiddenKeys.nameOf(entryKey)),
                in -> new String(in.getBytes(entryKey.length()), UTF_8)));
    }

    private ByteBuffer start(byte kind, int furtherBytes) {
        return ByteBuffer.allocate(prefix.length + 1 + furtherBytes).put(prefix).put(kind);
    }

    @SuppressWarnings("ByteBufferBackingArray") // start() has allocated the buffer.
    private Bytes key(ByteBuffer keyName) {
        return HiddenKeys.of(HiddenKeys.QUEUE, slot, keyName.array());
    }

    public Bytes directoryEntry() {
        return Directory.key(Directory.QUEUE, name, head);
    }

    public Bytes message(long id) {
        return key(start(MESSAGE, Long.BYTES).putLong(id));
    }

    /** Returns whether a key of this queue is the key of a timer. */
    boolean isTimer(Bytes key) {
        byte kind = HiddenKeys.nameOf(key)[prefix.length];
        return Stream.of(Index.values()).anyMatch(index -> index.kind == kind);
    }

    /** Returns the key of the entry that holds the time of a message's timer. */
    public Bytes locator(long id) {
        return key(start(LOCATOR, Long.BYTES).putLong(id));
    }

    Bytes gap(long firstId) {
        return key(start(GAP, Long.BYTES).putLong(firstId));
    }

    Bytes deduplication(String deduplicationKey) {
        byte[] text = ByteWriter.encode(out -> out.putText(deduplicationKey));
        return key(start(DEDUPLICATION, text.length).put(text));
    }

    public Bytes timer(MessageTimer timer) {
        return timer(timer.index(), timer.dueMillis(), timer.id());
    }

    Bytes timer(Index index, long dueMillis, long id) {
        return key(start(index.kind, 2 * Long.BYTES).putLong(dueMillis).putLong(id));
    }

    /** Returns the timers of an index. The bounds of the range come from {@link #position} or {@link #endOfDue}. */
    public KeyRange<Bytes, MessageTimer> timers(Store store, Index index) {
        return range(store, start(index.kind, 0).array(), BOUNDS, (key, stored) -> {
            ByteBuffer fields = ByteBuffer.wrap(UnsafeBytes.array(key)).position(key.length() - TIMER_SUFFIX_BYTES);
            return Map.entry(key, MessageTimer.decode(index, fields.getLong(), fields.getLong(), stored.value()));
        });
    }

    /** Returns the bound that separates the timers that are due at the given time from the later timers. */
    public static Bytes endOfDue(long nowMillis) {
        return position(nowMillis + 1, 0);
    }

    /** Returns the bound that directly precedes the timer with the given time and message ID. */
    public static Bytes position(long dueMillis, long id) {
        return UnsafeBytes.wrap(ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(dueMillis)
                .putLong(id)
                .array());
    }

    public KeyRange<Bytes, VersionedValue> messages(Store store) {
        return range(store, start(MESSAGE, 0).array(), BOUNDS, Map::entry);
    }

    /** Returns the values of the gaps by the first ID of each gap. */
    KeyRange<Long, Bytes> gaps(Store store) {
        return range(store, start(GAP, 0).array(), ID_BOUNDS, (key, stored) -> Map.entry(idOf(key), stored.value()));
    }

    boolean isMessage(Bytes key) {
        return HiddenKeys.nameOf(key)[prefix.length] == MESSAGE;
    }

    long idOf(Bytes key) {
        return ByteBuffer.wrap(HiddenKeys.nameOf(key)).getLong(prefix.length + 1);
    }

    /** Returns the interval of all keys of the queue, which excludes the directory entry. */
    public KeyInterval interval() {
        return KeyInterval.withPrefix(UnsafeBytes.array(HiddenKeys.prefix(HiddenKeys.QUEUE, slot, prefix)));
    }

    public KeyRange<Bytes, VersionedValue> everything(Store store) {
        return range(store, prefix, BOUNDS, Map::entry);
    }

    private <K, V> KeyRange<K, V> range(
            Store store,
            byte[] namePrefix,
            Codec<K> bounds,
            BiFunction<Bytes, VersionedValue, Map.Entry<K, V>> decoder) {
        byte[] keyPrefix = UnsafeBytes.array(HiddenKeys.prefix(HiddenKeys.QUEUE, slot, namePrefix));
        return new StoreRange<>(store, new PartitionSource(slot), new RangeFormat<>(keyPrefix, bounds, decoder));
    }
}
