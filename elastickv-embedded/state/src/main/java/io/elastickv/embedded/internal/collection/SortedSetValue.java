package io.elastickv.embedded.internal.collection;

import io.elastickv.api.Bytes;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A set of byte strings that is ordered by a score, and by the members' bytes where scores are equal. A
 * {@link FieldTable} maps each member to its score. A {@link CountedTree} whose keys are the score followed by the
 * member provides the order and the ranks.
 *
 * <p>The scores -0.0 and 0.0 are equal. As in Redis, a small set stores both as 0.0, and a large set keeps the sign.
 */
public final class SortedSetValue {
    /** The value in the tree for a member whose score is -0.0. All other members have an empty value. */
    private static final byte[] NEGATIVE_ZERO = {1};

    /** A member and its score. */
    @SuppressWarnings("ArrayRecordComponent")
    public record Scored(byte[] member, double score) {}

    private final StoredCollection collection;
    private final FieldTable scores;
    private final CountedTree order;

    private SortedSetValue(StoredCollection collection) {
        this.collection = collection;
        this.scores = collection.table();
        this.order = collection.tree(0);
    }

    /** Returns the sorted set of a key, or null if the key does not exist. */
    public static @Nullable SortedSetValue find(Keyspace keyspace, Bytes key) {
        StoredCollection collection = keyspace.find(key, ValueType.SORTED_SET);
        return collection == null ? null : new SortedSetValue(collection);
    }

    /** Returns the sorted set of a key, which is empty if the key does not exist. */
    public static SortedSetValue findOrCreate(Keyspace keyspace, Bytes key) {
        return new SortedSetValue(keyspace.findOrCreate(key, ValueType.SORTED_SET));
    }

    public long size() {
        return order.size();
    }

    /** Returns the score of a member, or null if the set does not contain the member. */
    public @Nullable Double score(byte[] member) {
        byte[] score = scores.get(member);
        return score == null ? null : decodeScore(score);
    }

    /**
     * Adds a member or changes its score. Setting the score that a member already has is not a change.
     *
     * @return the previous score, or null if the member is new
     * @throws IllegalArgumentException if the score is NaN
     */
    public @Nullable Double put(byte[] member, double score) {
        if (Double.isNaN(score)) {
            throw new IllegalArgumentException("score = NaN: must be a number");
        }
        Double previous = score(member);
        if (previous != null && previous == score) {
            return previous;
        }
        if (previous != null) {
            order.remove(orderKey(previous, member));
        } else if (size() >= collection.thresholds().sortedSetMembers()
                || member.length > collection.thresholds().sortedSetMemberBytes()) {
            scores.dropOrder();
        }
        double stored = scores.isOrdered() ? score + 0.0 : score;
        scores.put(member, ByteBuffer.allocate(Double.BYTES).putDouble(stored).array());
        order.put(orderKey(stored, member), Double.compare(stored, -0.0) == 0 ? NEGATIVE_ZERO : Node.NO_BYTES);
        return previous;
    }

    /** Removes a member, and returns whether the set contained it. */
    public boolean remove(byte[] member) {
        byte[] score = scores.remove(member);
        if (score != null) {
            order.remove(orderKey(decodeScore(score), member));
        }
        return score != null;
    }

    /** Reads the pages that hold the scores of several members with one request. */
    public void prefetch(List<byte[]> members) {
        scores.prefetch(members);
    }

    /** Returns the position of a member in ascending order, or -1 if the set does not contain the member. */
    public long rank(byte[] member) {
        Double score = score(member);
        return score == null ? -1 : rankOf(score, member, false);
    }

    /** Returns the number of members with a lower score, plus those with an equal score if {@code after} is true. */
    public long rankOfScore(double score, boolean after) {
        return order.rank(ByteBuffer.allocate(Long.BYTES)
                .putLong(sortable(score) + (after ? 1 : 0))
                .array());
    }

    /**
     * Returns the number of members whose bytes are less than the given bytes, plus an equal member if {@code after} is
     * true. The result is meaningful only if all members have the same score.
     */
    public long rankOfMember(byte[] member, boolean after) {
        return size() == 0 ? 0 : rankOf(at(0).score(), member, after);
    }

    /**
     * Returns the number of members that are ordered before a score and a member, which need not be in the set. If
     * {@code after} is true, an entry with exactly that score and member is counted too.
     */
    public long rankOf(double score, byte[] member, boolean after) {
        byte[] key = orderKey(score, member);
        return order.rank(after ? Arrays.copyOf(key, key.length + 1) : key);
    }

    /** Returns the member at a position from 0 to {@code size() - 1}. */
    public Scored at(long index) {
        return decode(order.at(index));
    }

    /** Returns the members from a position on, as described for {@link CountedTree#from}. */
    public Iterator<Scored> from(long index, boolean reverse) {
        return new MappedIterator<>(order.from(index, reverse), SortedSetValue::decode);
    }

    /** Removes the members from position {@code from} up to, but not including, position {@code to}. */
    public void removeRange(long from, long to) {
        Objects.checkFromToIndex(from, to, size());
        long kept = size() - (to - from);
        if (kept < (to - from) / 8 || (kept == 0 && to > 0)) {
            keepOnlyOutside(from, to);
            return;
        }
        Iterator<Scored> range = from(from, false);
        for (long left = to - from; left > 0; left -= Pages.MAX_PREFETCH) {
            List<byte[]> members = take(range, Math.min(left, Pages.MAX_PREFETCH)).stream()
                    .map(Scored::member)
                    .toList();
            scores.prefetch(members);
            members.forEach(scores::remove);
        }
        order.removeRange(from, to);
    }

    /** Builds the set again from the members outside a range, so that the members in the range need not be read. */
    private void keepOnlyOutside(long from, long to) {
        List<Scored> kept = take(from(0, false), from);
        kept.addAll(take(from(to, false), size() - to));
        boolean large = !scores.isOrdered();
        collection.clear();
        if (large) {
            scores.dropOrder();
        }
        kept.forEach(scored -> put(scored.member(), scored.score()));
    }

    private static List<Scored> take(Iterator<Scored> members, long count) {
        List<Scored> taken = new ArrayList<>();
        while (taken.size() < count) {
            taken.add(members.next());
        }
        return taken;
    }

    /** Removes and returns up to {@code count} members, starting with the lowest or the highest score. */
    public List<Scored> pop(long count, boolean highest) {
        long taken = Math.min(count, size());
        List<Scored> popped = take(from(highest ? size() - 1 : 0, highest), taken);
        long first = highest ? size() - taken : 0;
        removeRange(first, first + taken);
        return popped;
    }

    /** Returns a random member of a set that is not empty. */
    public Scored random(RandomGenerator random) {
        return at(random.nextLong(size()));
    }

    /** Returns {@code count} distinct random members, or all members if the set has no more than that. */
    public List<Scored> sample(long count, RandomGenerator random) {
        if (Sampling.shouldReadAll(count, size())) {
            return Sampling.fromAll(from(0, false), count, random);
        }
        Set<Long> positions = new LinkedHashSet<>();
        while (positions.size() < count) {
            positions.add(random.nextLong(size()));
        }
        return positions.stream().map(this::at).toList();
    }

    /**
     * Visits some members and returns the next cursor, as described for {@link FieldTable#scan}. A small set is visited
     * completely and in ascending order.
     */
    public long scan(long cursor, int count, Consumer<Scored> visitor) {
        if (scores.isOrdered()) {
            from(0, false).forEachRemaining(visitor);
            return 0;
        }
        return scores.scan(cursor, count, entry -> visitor.accept(new Scored(entry.key(), decodeScore(entry.value()))));
    }

    /** Returns the name of the encoding that Redis would use for this set. */
    public String encoding() {
        return scores.isOrdered() ? "listpack" : "skiplist";
    }

    /** Returns bits whose unsigned order is the numeric order of the scores. Adding 0.0 turns -0.0 into 0.0. */
    private static long sortable(double score) {
        long bits = Double.doubleToLongBits(score + 0.0);
        return bits < 0 ? ~bits : bits ^ Long.MIN_VALUE;
    }

    private static byte[] orderKey(double score, byte[] member) {
        return ByteBuffer.allocate(Long.BYTES + member.length)
                .putLong(sortable(score))
                .put(member)
                .array();
    }

    private static Scored decode(Entry entry) {
        byte[] key = entry.key();
        if (key.length < Long.BYTES) {
            throw Input.damaged("a member of a sorted set has no score");
        }
        long bits = ByteBuffer.wrap(key).getLong();
        double score = Double.longBitsToDouble(bits < 0 ? bits ^ Long.MIN_VALUE : ~bits);
        return new Scored(Arrays.copyOfRange(key, Long.BYTES, key.length), entry.value().length > 0 ? -0.0 : score);
    }

    private static double decodeScore(byte[] score) {
        if (score.length != Double.BYTES) {
            throw Input.damaged("a member of a sorted set has no score");
        }
        return ByteBuffer.wrap(score).getDouble();
    }
}
