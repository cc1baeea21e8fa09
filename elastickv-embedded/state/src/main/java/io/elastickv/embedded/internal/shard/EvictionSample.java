package io.elastickv.embedded.internal.shard;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.collection.EvictionMarks;
import io.elastickv.embedded.internal.collection.Head;
import io.elastickv.embedded.internal.collection.Owner;
import io.elastickv.embedded.internal.collection.ValueType;
import io.elastickv.embedded.internal.command.field.ScanPosition;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.storage.ScanResult;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.SlotReader;
import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Takes a random sample of the keys that may be evicted from local replicas (ADR 0072). These are the keys of the Redis
 * databases 1 to 15, and the keys of database 0 that have a mark. The sample reads no other key, so the data of the
 * Java API adds no cost. Must not be used on an event loop.
 *
 * <p>Each slot contributes keys in proportion to its size. Within a slot, the keys come from a random position in the
 * order of their hashes, so similar names are not sampled together.
 */
public final class EvictionSample {
    private static final List<Byte> SPACES = IntStream.rangeClosed(1, HiddenKeys.MARK)
            .mapToObj(space -> (byte) space)
            .filter(space -> HiddenKeys.isDatabase(space) || space == HiddenKeys.MARK)
            .toList();

    static final int HASHES = 1 << 24;
    private static final int KEYS_PER_SCAN = 32;
    static final int MAX_KEY_BYTES = 2 << 20;
    static final int ENTRY_OVERHEAD_BYTES = 128;
    private static final int PAGE_BYTES = 1024;
    private static final int MAX_HEAD_BYTES = 64 << 10;
    private static final byte[] JAVA_SET = "set:".getBytes(US_ASCII);
    private static final byte[] JAVA_SORTED_SET = "zset:".getBytes(US_ASCII);

    /**
     * The pages of a large collection.
     *
     * @param bytes the approximate memory of the pages
     */
    public record Pages(long id, long ownerVersion, long bytes) {}

    /**
     * An entry that may be evicted, as the local replica stored it when the sample was taken.
     *
     * @param key the store key, or the key of a mark that no longer belongs to the stored key
     */
    @SuppressWarnings("ArrayRecordComponent") // Candidates are never compared.
    public record Candidate(
            ShardStateMachine replica, byte[] key, long version, long expiresAtMillis, int valueLength) {

        public boolean isStaleMark() {
            return HiddenKeys.spaceOf(key) == HiddenKeys.MARK;
        }

        /** Returns the approximate memory of the entry, without its pages. */
        public long bytes() {
            return (long) ENTRY_OVERHEAD_BYTES + key.length + valueLength;
        }

        /** Returns the pages of the entry, or null if the entry is not a collection with pages. */
        public @Nullable Pages pages() {
            return valueLength > MAX_HEAD_BYTES ? null : read(this::pages);
        }

        private @Nullable Pages pages(SlotReader reader) {
            StoredValue head = reader.get(key);
            long id = head == null || head.version() != version
                    ? 0
                    : Head.idOf(UnsafeBytes.wrap(key), UnsafeBytes.wrap(head.value()));
            EntryInfo owner = id == 0 ? null : reader.describe(ownerKey(id));
            if (owner == null) {
                return null;
            }
            KeyInterval pages = KeyInterval.withPrefix(UnsafeBytes.array(Owner.pagePrefix(KeySlot.of(key), id)));
            return new Pages(id, owner.version(), PAGE_BYTES * reader.count(pages));
        }

        /** Returns the value, or null if the entry has changed since the sample was taken. */
        public @Nullable Bytes value() {
            StoredValue stored = read(reader -> reader.get(key));
            return stored == null || stored.version() != version ? null : UnsafeBytes.wrap(stored.value());
        }

        private byte[] ownerKey(long id) {
            return UnsafeBytes.array(Owner.key(KeySlot.of(key), id));
        }

        /** Returns whether the local replica may still use memory for the entry or for the given pages. */
        public boolean isHeld(@Nullable Pages pages) {
            EntryInfo entry = read(reader -> reader.describe(key));
            return (entry != null && entry.version() == version)
                    || (pages != null
                            && (read(reader -> reader.describe(ownerKey(pages.id()))) != null
                                    || replica.read(state -> state.store.needsMaintenance())));
        }

        private <T> @Nullable T read(Function<SlotReader, @Nullable T> read) {
            int slot = KeySlot.of(key);
            return replica.<@Nullable T>read(
                    state -> state.owned.contains(slot) ? state.store.<@Nullable T>read(slot, read) : null);
        }
    }

    private final List<Candidate> found = new ArrayList<>();
    private final boolean needsExpiry;
    private final RandomGenerator random;

    /** The share of all evictable keys that the sample should contain. */
    private final double share;

    /**
     * A slot is read only if this many keys are owed, because reading one key costs almost as much as reading several.
     */
    private final int leastPerSlot;

    /** The number of keys that the slots so far should have contributed but have not. */
    private double owed;

    private long keyBytes;

    private EvictionSample(double share, boolean needsExpiry, RandomGenerator random) {
        this.share = share;
        this.needsExpiry = needsExpiry;
        this.random = random;
        this.leastPerSlot = share < 1 ? 8 : 1;
        this.owed = random.nextDouble(leastPerSlot);
    }

    /**
     * Examines about {@code size} keys, and returns those that may be evicted, in random order.
     *
     * @param needsExpiry whether only keys with an expiry time may be evicted
     */
    public static List<Candidate> take(
            List<ShardStateMachine> replicas, int size, boolean needsExpiry, RandomGenerator random) {
        long total = 0;
        for (ShardStateMachine replica : replicas) {
            total += replica.read(EvictionSample::count);
        }
        EvictionSample sample = new EvictionSample(Math.min(1, (double) size / total), needsExpiry, random);
        for (ShardStateMachine replica : replicas) {
            replica.read(state -> sample.addFrom(replica, state));
        }
        List<Candidate> found = sample.found;
        for (int i = found.size() - 1; i > 0; i--) {
            found.set(i, found.set(random.nextInt(i + 1), found.get(i)));
        }
        return found;
    }

    private static long count(AppliedState state) {
        return state.owned.isEmpty()
                ? 0
                : SPACES.stream()
                        .map(ReservedKeys::systemPrefix)
                        .mapToLong(prefix -> state.store.countMap(prefix, state.owned.first(), state.owned.last(), 0))
                        .sum();
    }

    private boolean addFrom(ShardStateMachine replica, AppliedState state) {
        if (state.owned.isEmpty()) {
            return false;
        }
        ShardStore store = state.store;
        for (byte space : SPACES) {
            byte[] prefix = ReservedKeys.systemPrefix(space);
            KeyInterval keys = KeyInterval.withPrefix(prefix);
            for (int slot = store.nextSlot(state.owned.first(), prefix);
                    slot <= state.owned.last();
                    slot = store.nextSlot(slot + 1, prefix)) {
                long count = store.read(
                        slot,
                        reader -> needsExpiry && !reader.mayHaveExpired(Long.MAX_VALUE - 1) ? 0L : reader.count(keys));
                owed += share * count;
                if (count > 0 && owed >= leastPerSlot) {
                    int wanted = (int) Math.min(count, (long) owed);
                    owed -= wanted;
                    long start = ScanPosition.order(slot, random.nextInt(HASHES));
                    int missing = scan(replica, store, space, start, ScanPosition.order(slot + 1, 0), wanted);
                    scan(replica, store, space, ScanPosition.order(slot, 0), start, missing);
                }
            }
        }
        return true;
    }

    /** Examines up to {@code wanted} keys of one slot, and returns how many of the wanted keys were missing. */
    private int scan(ShardStateMachine replica, ShardStore store, byte space, long from, long end, int wanted) {
        int missing = wanted;
        long position = from;
        while (missing > 0 && position < end && keyBytes < MAX_KEY_BYTES) {
            ScanResult page = store.scan(space, position, end, Math.min(missing, KEYS_PER_SCAN));
            for (byte[] key : page.keys()) {
                Candidate candidate =
                        store.<@Nullable Candidate>read(KeySlot.of(key), reader -> examine(replica, reader, key));
                if (candidate != null) {
                    found.add(candidate);
                    keyBytes += key.length;
                }
            }
            missing -= page.keys().size();
            position = page.nextOrder();
        }
        return missing;
    }

    private @Nullable Candidate examine(ShardStateMachine replica, SlotReader reader, byte[] scanned) {
        byte[] key = scanned;
        EntryInfo entry = reader.describe(scanned);
        if (entry != null && HiddenKeys.spaceOf(scanned) == HiddenKeys.MARK) {
            key = EvictionMarks.markedKey(scanned);
            EntryInfo marked = reader.describe(key);
            if (marked == null || marked.version() != entry.version()) {
                // A range delete has removed the key, and has left the mark behind.
                return new Candidate(replica, scanned, entry.version(), entry.expiresAtMillis(), 0);
            }
            entry = mayBeJavaSet(reader, key) ? null : marked;
        }
        return entry == null || (needsExpiry && entry.expiresAtMillis() == 0)
                ? null
                : new Candidate(replica, key, entry.version(), entry.expiresAtMillis(), entry.valueLength());
    }

    /** The sets of the Java API are Redis sets with a prefix, and a Redis client may have changed such a set last. */
    private static boolean mayBeJavaSet(SlotReader reader, byte[] key) {
        boolean sorted = ReservedKeys.startsWith(key, JAVA_SORTED_SET);
        StoredValue value = sorted || ReservedKeys.startsWith(key, JAVA_SET) ? reader.get(key) : null;
        if (value == null) {
            return false;
        }
        Bytes head = UnsafeBytes.wrap(value.value());
        return Head.typeOf(UnsafeBytes.wrap(key), head) == (sorted ? ValueType.SORTED_SET : ValueType.SET);
    }
}
