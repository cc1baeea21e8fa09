package io.elastickv.embedded.internal.set;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.Expiry;
import io.elastickv.api.Transaction;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.collection.Keyspace;
import io.elastickv.embedded.internal.collection.SetValue;
import io.elastickv.embedded.internal.collection.SortedSetValue;
import io.elastickv.embedded.internal.collection.SortedSetValue.Scored;
import io.elastickv.embedded.internal.collection.WrongTypeException;
import io.elastickv.embedded.internal.routing.Scheduler;
import io.elastickv.embedded.internal.shared.Directory;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.function.DoublePredicate;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Performs one {@link SetRequest} in a transaction, either at the shard's leader or in the application's own body. */
final class SetOperations {
    private static final int PAGE_MEMBERS = 500;
    private static final int PAGE_BYTES = 512 << 10;
    private static final int SCAN_STEP = 64;
    private static final int MAX_RANGE_BYTES = 8 << 20;

    private final Transaction tx;
    private final Scheduler scheduler;
    private final Keyspace keyspace;
    private final Bytes key;
    private final SetRequest request;

    private SetOperations(Transaction tx, Scheduler scheduler, Bytes key, SetRequest request) {
        this.tx = tx;
        this.scheduler = scheduler;
        this.keyspace = new Keyspace(tx, scheduler::randomId);
        this.key = key;
        this.request = request;
    }

    /** @param toResult converts the reply. If this function throws, the operation writes nothing. */
    static <R extends @Nullable Object> R perform(
            Transaction tx, Scheduler scheduler, Bytes key, SetRequest request, Function<SetReply, R> toResult) {
        try {
            return new SetOperations(tx, scheduler, key, request).perform(toResult);
        } catch (WrongTypeException e) {
            return toResult.apply(SetReply.refused(String.valueOf(e.getMessage())));
        }
    }

    private <R extends @Nullable Object> R perform(Function<SetReply, R> toResult) {
        long size = request.sorted() ? sortedSet().size() : set().size();
        SetReply reply = switch (request.operation()) {
            case SIZE -> SetReply.of(size);
            case CLEAR -> SetReply.of(keyspace.delete(key) ? 1 : 0);
            case PERSIST -> expire(Expiry.never());
            case EXPIRE_AFTER -> expire(Expiry.after(Duration.ofMillis(request.number())));
            case EXPIRE_AT -> expire(Expiry.at(Instant.ofEpochMilli(request.number())));
            default -> request.sorted() ? perform(sortedSet()) : perform(set());
        };
        R result = toResult.apply(reply);
        if (keyspace.changeCount() > 0 && !popsUnreadableMember(reply)) {
            keyspace.flush();
            if (!keyspace.exists(key)) {
                tx.delete(directoryKey());
            } else if (size == 0) {
                tx.put(directoryKey(), key);
            }
        }
        return result;
    }

    /** Such a member stays in the set. The caller still gets the member, and reports the failure of its own codec. */
    private boolean popsUnreadableMember(SetReply reply) {
        if (!request.isPop()) {
            return false;
        }
        Codec<?> codec = SetRequest.CODECS_OF_LEADER.get((int) request.number());
        try {
            reply.members().forEach(member -> codec.decode(member.bytes()));
            return false;
        } catch (RuntimeException e) {
            return true;
        }
    }

    private SetValue set() {
        return SetValue.findOrCreate(keyspace, key);
    }

    private SortedSetValue sortedSet() {
        return SortedSetValue.findOrCreate(keyspace, key);
    }

    private Bytes directoryKey() {
        String name = key.toUtf8().substring(SetTarget.prefix(request.sorted()).length());
        return Directory.key(request.sorted() ? Directory.SORTED_SET : Directory.SET, name, key);
    }

    private SetReply expire(Expiry expiry) {
        if (!keyspace.expire(key, expiry)) {
            return SetReply.of(0);
        }
        tx.put(directoryKey(), key, expiry);
        return SetReply.of(1);
    }

    private SetReply perform(SetValue set) {
        set.prefetch(request.members().stream().map(SetMember::array).toList());
        return switch (request.operation()) {
            case ADD -> count(member -> set.add(member.array()));
            case REMOVE -> count(member -> set.remove(member.array()));
            case FIND -> count(member -> set.contains(member.array()));
            case POP ->
                SetReply.of(
                        0,
                        set.pop(1, scheduler.random()).stream()
                                .map(SetOperations::member)
                                .toList());
            case PAGE -> page(set);
            default -> throw new IllegalArgumentException(request.operation() + " needs a sorted set");
        };
    }

    private SetReply perform(SortedSetValue set) {
        set.prefetch(request.members().stream()
                .filter(member -> !member.bytes().isEmpty())
                .map(SetMember::array)
                .toList());
        return switch (request.operation()) {
            case ADD -> count(member -> set.put(member.array(), member.score()) == null);
            case ADD_IF_HIGHER -> count(member -> putIf(set, member, current -> member.score() > current));
            case ADD_IF_LOWER -> count(member -> putIf(set, member, current -> member.score() < current));
            case REMOVE -> count(member -> set.remove(member.array()));
            case FIND -> {
                Double score = set.score(first().array());
                yield SetReply.of(0, score == null ? List.of() : List.of(new SetMember(Bytes.empty(), score)));
            }
            case POP -> pop(set, false);
            case POP_HIGHEST -> pop(set, true);
            case PAGE -> page(set);
            case INCREMENT -> increment(set);
            case RANK -> SetReply.of(set.rank(first().array()));
            case DESCENDING_RANK -> {
                long rank = set.rank(first().array());
                yield SetReply.of(rank < 0 ? -1 : set.size() - 1 - rank);
            }
            case RANGE -> range(set.from(request.number(), false), request.limit());
            case DESCENDING_RANGE -> range(set.from(set.size() - 1 - request.number(), true), request.limit());
            default -> byScore(set);
        };
    }

    private SetMember first() {
        return request.members().get(0);
    }

    /** Applies a function to each member of the request, and counts the members for which it returns true. */
    private SetReply count(Predicate<SetMember> action) {
        long count = 0;
        for (SetMember member : request.members()) {
            count += action.test(member) ? 1 : 0;
        }
        return SetReply.of(count);
    }

    /** Writes a member if the member is new or its current score meets a condition. */
    private static boolean putIf(SortedSetValue set, SetMember member, DoublePredicate replaces) {
        Double current = set.score(member.array());
        if (current != null && !replaces.test(current)) {
            return false;
        }
        set.put(member.array(), member.score());
        return true;
    }

    private static SetReply pop(SortedSetValue set, boolean highest) {
        return SetReply.of(
                0, set.pop(1, highest).stream().map(SetOperations::member).toList());
    }

    private SetReply increment(SortedSetValue set) {
        double score = Objects.requireNonNullElse(set.score(first().array()), 0.0) + first().score();
        if (Double.isNaN(score)) {
            return SetReply.refused("the sum of opposite infinite scores is not a number; set the score with add");
        }
        set.put(first().array(), score);
        return SetReply.of(0, List.of(new SetMember(Bytes.empty(), score)));
    }

    private SetReply byScore(SortedSetValue set) {
        long from = set.rankOfScore(first().score(), false);
        long to = Math.max(from, set.rankOfScore(request.members().get(1).score(), true));
        if (request.operation() == SetRequest.Operation.RANGE_BY_SCORE) {
            return range(set.from(from, false), Math.min(to - from, request.limit()));
        }
        if (request.operation() == SetRequest.Operation.DESCENDING_RANGE_BY_SCORE) {
            return range(set.from(to - 1, true), Math.min(to - from, request.limit()));
        }
        if (request.operation() == SetRequest.Operation.REMOVE_BY_SCORE) {
            set.removeRange(from, to);
        }
        return SetReply.of(to - from);
    }

    private static SetReply range(Iterator<Scored> source, long limit) {
        List<SetMember> members = take(source, limit, MAX_RANGE_BYTES);
        return members.size() < limit && source.hasNext()
                ? SetReply.refused("the members in the range have more than 8 MiB; pass a smaller limit")
                : SetReply.of(0, members);
    }

    /** Returns the members that follow the member in the request, or the first members if the request has none. */
    private SetReply page(SortedSetValue set) {
        long rank = request.members().isEmpty() ? 0 : set.rankOf(first().score(), first().array(), true);
        Iterator<Scored> source = set.from(rank, false);
        List<SetMember> members = take(source, PAGE_MEMBERS, PAGE_BYTES);
        return SetReply.of(source.hasNext() ? 1 : 0, members);
    }

    private SetReply page(SetValue set) {
        List<SetMember> members = new ArrayList<>();
        long cursor = request.number();
        long bytes = 0;
        do {
            int before = members.size();
            cursor = set.scan(cursor, SCAN_STEP, member -> members.add(member(member)));
            for (SetMember member : members.subList(before, members.size())) {
                bytes += member.bytes().length();
            }
        } while (cursor != 0 && members.size() < PAGE_MEMBERS && bytes < PAGE_BYTES);
        return SetReply.of(cursor, members);
    }

    private static List<SetMember> take(Iterator<Scored> source, long limit, int maxBytes) {
        List<SetMember> members = new ArrayList<>();
        long bytes = 0;
        while (members.size() < limit && bytes <= maxBytes && source.hasNext()) {
            SetMember member = member(source.next());
            members.add(member);
            bytes += member.bytes().length();
        }
        return members;
    }

    private static SetMember member(byte[] bytes) {
        return new SetMember(UnsafeBytes.wrap(bytes), 0);
    }

    private static SetMember member(Scored scored) {
        return new SetMember(UnsafeBytes.wrap(scored.member()), scored.score());
    }
}
