package io.elastickv.embedded.internal.set;

import io.elastickv.api.Bytes;
import io.elastickv.api.DistributedSortedSet;
import io.elastickv.api.Transaction;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.set.SetRequest.Operation;
import io.elastickv.embedded.internal.set.SetTarget.Call;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Implements {@link DistributedSortedSet} and its asynchronous view. Immutable. */
final class StoreSortedSet<E> extends AbstractStoreSet<E> implements DistributedSortedSet<E> {

    StoreSortedSet(SetTarget<E> target) {
        super(target);
    }

    private Scored<E> decode(SetMember member) {
        return new Scored<>(target.decode(member), member.score());
    }

    private List<Scored<E>> decodeAll(SetReply reply) {
        return reply.members().stream().map(this::decode).toList();
    }

    private static List<SetMember> bounds(double min, double max) {
        return List.of(
                new SetMember(Bytes.empty(), SetTarget.checkScore(min)),
                new SetMember(Bytes.empty(), SetTarget.checkScore(max)));
    }

    private Call<Integer> adding(Map<? extends E, Double> scores) {
        return target.onAll(Operation.ADD, scores.entrySet(), entry -> target.encode(entry.getKey(), entry.getValue()));
    }

    private Call<Double> incrementing(E member, double delta) {
        return new Call<>(
                target.request(Operation.INCREMENT, target.encode(member, delta)),
                reply -> reply.members().get(0).score());
    }

    private Call<OptionalDouble> scoreOf(E member) {
        return new Call<>(
                target.request(Operation.FIND, target.encode(member, 0)),
                reply -> reply.members().stream().mapToDouble(SetMember::score).findFirst());
    }

    private Call<OptionalLong> rankOf(Operation operation, E member) {
        return new Call<>(
                target.request(operation, target.encode(member, 0)),
                reply -> reply.number() < 0 ? OptionalLong.empty() : OptionalLong.of(reply.number()));
    }

    private Call<List<Scored<E>>> byRank(Operation operation, long rank, int limit) {
        if (rank < 0) {
            throw ApiMapping.invalid("rank = " + rank + ": must not be negative");
        }
        return new Call<>(target.request(operation, rank, limit, List.of()), this::decodeAll);
    }

    private Call<List<Scored<E>>> byScore(Operation operation, double min, double max, int limit) {
        return new Call<>(target.request(operation, 0, limit, bounds(min, max)), this::decodeAll);
    }

    private Call<Long> counting(Operation operation, double min, double max) {
        return new Call<>(target.request(operation, 0, 0, bounds(min, max)), SetReply::number);
    }

    private Call<Optional<Scored<E>>> popping(Operation operation) {
        return new Call<>(
                target.pop(operation), reply -> decodeAll(reply).stream().findFirst());
    }

    @Override
    public boolean add(E member, double score) {
        return target.run(target.onOne(Operation.ADD, member, score));
    }

    @Override
    public boolean addIfHigher(E member, double score) {
        return target.run(target.onOne(Operation.ADD_IF_HIGHER, member, score));
    }

    @Override
    public boolean addIfLower(E member, double score) {
        return target.run(target.onOne(Operation.ADD_IF_LOWER, member, score));
    }

    @Override
    public int addAll(Map<? extends E, Double> scores) {
        return target.run(adding(scores));
    }

    @Override
    public double incrementScore(E member, double delta) {
        return target.run(incrementing(member, delta));
    }

    @Override
    public OptionalDouble score(E member) {
        return target.run(scoreOf(member));
    }

    @Override
    public OptionalLong rank(E member) {
        return target.run(rankOf(Operation.RANK, member));
    }

    @Override
    public OptionalLong descendingRank(E member) {
        return target.run(rankOf(Operation.DESCENDING_RANK, member));
    }

    @Override
    public List<Scored<E>> range(long rank, int limit) {
        return target.run(byRank(Operation.RANGE, rank, limit));
    }

    @Override
    public List<Scored<E>> descendingRange(long rank, int limit) {
        return target.run(byRank(Operation.DESCENDING_RANGE, rank, limit));
    }

    @Override
    public List<Scored<E>> rangeByScore(double min, double max, int limit) {
        return target.run(byScore(Operation.RANGE_BY_SCORE, min, max, limit));
    }

    @Override
    public List<Scored<E>> descendingRangeByScore(ScoreRange scores, int limit) {
        return target.run(byScore(Operation.DESCENDING_RANGE_BY_SCORE, scores.min(), scores.max(), limit));
    }

    @Override
    public long countByScore(double min, double max) {
        return target.run(counting(Operation.COUNT_BY_SCORE, min, max));
    }

    @Override
    public long removeByScore(double min, double max) {
        return target.run(counting(Operation.REMOVE_BY_SCORE, min, max));
    }

    @Override
    public Optional<Scored<E>> popLowest() {
        return target.run(popping(Operation.POP));
    }

    @Override
    public Optional<Scored<E>> popHighest() {
        return target.run(popping(Operation.POP_HIGHEST));
    }

    @Override
    public Iterator<Scored<E>> iterator() {
        return new MemberPages<>(target, this::decode);
    }

    @Override
    public DistributedSortedSet<E> in(Transaction transaction) {
        return new StoreSortedSet<>(target.in(transaction));
    }

    @Override
    public Async<E> async() {
        target.checkNotInTransaction();
        return new AsyncView();
    }

    private final class AsyncView extends AbstractAsyncView implements Async<E> {
        @Override
        public CompletableFuture<Boolean> add(E member, double score) {
            return target.start(() -> target.onOne(Operation.ADD, member, score));
        }

        @Override
        public CompletableFuture<Boolean> addIfHigher(E member, double score) {
            return target.start(() -> target.onOne(Operation.ADD_IF_HIGHER, member, score));
        }

        @Override
        public CompletableFuture<Boolean> addIfLower(E member, double score) {
            return target.start(() -> target.onOne(Operation.ADD_IF_LOWER, member, score));
        }

        @Override
        public CompletableFuture<Integer> addAll(Map<? extends E, Double> scores) {
            return target.start(() -> adding(scores));
        }

        @Override
        public CompletableFuture<Double> incrementScore(E member, double delta) {
            return target.start(() -> incrementing(member, delta));
        }

        @Override
        public CompletableFuture<OptionalDouble> score(E member) {
            return target.start(() -> scoreOf(member));
        }

        @Override
        public CompletableFuture<OptionalLong> rank(E member) {
            return target.start(() -> rankOf(Operation.RANK, member));
        }

        @Override
        public CompletableFuture<OptionalLong> descendingRank(E member) {
            return target.start(() -> rankOf(Operation.DESCENDING_RANK, member));
        }

        @Override
        public CompletableFuture<List<Scored<E>>> range(long rank, int limit) {
            return target.start(() -> byRank(Operation.RANGE, rank, limit));
        }

        @Override
        public CompletableFuture<List<Scored<E>>> descendingRange(long rank, int limit) {
            return target.start(() -> byRank(Operation.DESCENDING_RANGE, rank, limit));
        }

        @Override
        public CompletableFuture<List<Scored<E>>> rangeByScore(double min, double max, int limit) {
            return target.start(() -> byScore(Operation.RANGE_BY_SCORE, min, max, limit));
        }

        @Override
        public CompletableFuture<List<Scored<E>>> descendingRangeByScore(ScoreRange scores, int limit) {
            return target.start(() -> byScore(Operation.DESCENDING_RANGE_BY_SCORE, scores.min(), scores.max(), limit));
        }

        @Override
        public CompletableFuture<Long> countByScore(double min, double max) {
            return target.start(() -> counting(Operation.COUNT_BY_SCORE, min, max));
        }

        @Override
        public CompletableFuture<Long> removeByScore(double min, double max) {
            return target.start(() -> counting(Operation.REMOVE_BY_SCORE, min, max));
        }

        @Override
        public CompletableFuture<Optional<Scored<E>>> popLowest() {
            return target.start(() -> popping(Operation.POP));
        }

        @Override
        public CompletableFuture<Optional<Scored<E>>> popHighest() {
            return target.start(() -> popping(Operation.POP_HIGHEST));
        }

        @Override
        public CompletableFuture<@Nullable Void> forEach(Consumer<? super Scored<E>> action) {
            return new MemberPages<Scored<E>>(target, StoreSortedSet.this::decode).forEachAsync(action);
        }
    }
}
