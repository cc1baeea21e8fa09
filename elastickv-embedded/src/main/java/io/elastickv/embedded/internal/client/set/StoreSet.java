package io.elastickv.embedded.internal.client.set;

import io.elastickv.api.Bytes;
import io.elastickv.api.DistributedSet;
import io.elastickv.api.Expiry;
import io.elastickv.api.Transaction;
import io.elastickv.embedded.internal.client.set.SetRequest.Operation;
import io.elastickv.embedded.internal.client.set.SetTarget.Call;
import java.util.Collection;
import java.util.Iterator;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Implements {@link DistributedSet} and its asynchronous view. Immutable. */
final class StoreSet<E> implements DistributedSet<E> {
    private final SetTarget<E> target;

    StoreSet(SetTarget<E> target) {
        this.target = target;
    }

    private Call<Integer> adding(Collection<? extends E> members) {
        return target.onAll(Operation.ADD, members, member -> target.encode(member, 0));
    }

    private Call<Optional<E>> popping() {
        return new Call<>(
                target.request(Operation.POP),
                reply -> reply.members().stream().findFirst().map(target::decode));
    }

    @Override
    public String name() {
        return target.name();
    }

    @Override
    public Bytes storeKey() {
        return target.key();
    }

    @Override
    public boolean add(E member) {
        return target.run(target.onOne(Operation.ADD, member, 0));
    }

    @Override
    public int addAll(Collection<? extends E> members) {
        return target.run(adding(members));
    }

    @Override
    public boolean contains(E member) {
        return target.run(target.onOne(Operation.FIND, member, 0));
    }

    @Override
    public Optional<E> pop() {
        return target.run(popping());
    }

    @Override
    public boolean remove(E member) {
        return target.run(target.onOne(Operation.REMOVE, member, 0));
    }

    @Override
    public int removeAll(Collection<? extends E> members) {
        return target.run(target.removeAll(members));
    }

    @Override
    public long size() {
        return target.run(target.size());
    }

    @Override
    public void clear() {
        target.run(target.clear());
    }

    @Override
    public boolean expire(Expiry expiry) {
        return target.run(target.expire(expiry));
    }

    @Override
    public Iterator<E> iterator() {
        return new MemberPages<>(target, target::decode);
    }

    @Override
    public DistributedSet<E> in(Transaction transaction) {
        return new StoreSet<>(target.in(transaction));
    }

    @Override
    public Async<E> async() {
        target.checkNotInTransaction();
        return new AsyncView();
    }

    @Override
    public String toString() {
        return target.toString();
    }

    private final class AsyncView implements Async<E> {
        @Override
        public CompletableFuture<Boolean> add(E member) {
            return target.start(() -> target.onOne(Operation.ADD, member, 0));
        }

        @Override
        public CompletableFuture<Integer> addAll(Collection<? extends E> members) {
            return target.start(() -> adding(members));
        }

        @Override
        public CompletableFuture<Boolean> contains(E member) {
            return target.start(() -> target.onOne(Operation.FIND, member, 0));
        }

        @Override
        public CompletableFuture<Optional<E>> pop() {
            return target.start(() -> popping());
        }

        @Override
        public CompletableFuture<Boolean> remove(E member) {
            return target.start(() -> target.onOne(Operation.REMOVE, member, 0));
        }

        @Override
        public CompletableFuture<Integer> removeAll(Collection<? extends E> members) {
            return target.start(() -> target.removeAll(members));
        }

        @Override
        public CompletableFuture<Long> size() {
            return target.start(target::size);
        }

        @Override
        public CompletableFuture<@Nullable Void> clear() {
            return target.start(target::clear).thenAccept(existed -> {});
        }

        @Override
        public CompletableFuture<Boolean> expire(Expiry expiry) {
            return target.start(() -> target.expire(expiry));
        }

        @Override
        public CompletableFuture<@Nullable Void> forEach(Consumer<? super E> action) {
            return new MemberPages<E>(target, target::decode).forEachAsync(action);
        }
    }
}
