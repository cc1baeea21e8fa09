package io.elastickv.embedded.internal.set;

import io.elastickv.api.DistributedSet;
import io.elastickv.api.Transaction;
import io.elastickv.embedded.internal.set.SetRequest.Operation;
import io.elastickv.embedded.internal.set.SetTarget.Call;
import java.util.Collection;
import java.util.Iterator;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Implements {@link DistributedSet} and its asynchronous view. Immutable. */
final class StoreSet<E> extends AbstractStoreSet<E> implements DistributedSet<E> {

    StoreSet(SetTarget<E> target) {
        super(target);
    }

    private Call<Integer> adding(Collection<? extends E> members) {
        return target.onAll(Operation.ADD, members, member -> target.encode(member, 0));
    }

    private Call<Optional<E>> popping() {
        return new Call<>(
                target.pop(Operation.POP),
                reply -> reply.members().stream().findFirst().map(target::decode));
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

    private final class AsyncView extends AbstractAsyncView implements Async<E> {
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
        public CompletableFuture<@Nullable Void> forEach(Consumer<? super E> action) {
            return new MemberPages<E>(target, target::decode).forEachAsync(action);
        }
    }
}
