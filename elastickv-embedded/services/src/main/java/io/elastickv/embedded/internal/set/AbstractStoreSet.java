package io.elastickv.embedded.internal.set;

import io.elastickv.api.Bytes;
import io.elastickv.api.Expiry;
import io.elastickv.embedded.internal.set.SetRequest.Operation;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Implements the methods that sets and sorted sets have in common. Immutable. */
abstract class AbstractStoreSet<E> {
    final SetTarget<E> target;

    AbstractStoreSet(SetTarget<E> target) {
        this.target = target;
    }

    public String name() {
        return target.name();
    }

    public Bytes storeKey() {
        return target.key();
    }

    public boolean remove(E member) {
        return target.run(target.onOne(Operation.REMOVE, member, 0));
    }

    public int removeAll(Collection<? extends E> members) {
        return target.run(target.removeAll(members));
    }

    public long size() {
        return target.run(target.size());
    }

    public void clear() {
        target.run(target.clear());
    }

    public boolean expire(Expiry expiry) {
        return target.run(target.expire(expiry));
    }

    @Override
    public String toString() {
        return target.toString();
    }

    /** Implements the methods that the asynchronous views of sets and sorted sets have in common. */
    abstract class AbstractAsyncView {
        public CompletableFuture<Boolean> remove(E member) {
            return target.start(() -> target.onOne(Operation.REMOVE, member, 0));
        }

        public CompletableFuture<Integer> removeAll(Collection<? extends E> members) {
            return target.start(() -> target.removeAll(members));
        }

        public CompletableFuture<Long> size() {
            return target.start(target::size);
        }

        public CompletableFuture<@Nullable Void> clear() {
            return target.start(target::clear).thenAccept(existed -> {});
        }

        public CompletableFuture<Boolean> expire(Expiry expiry) {
            return target.start(() -> target.expire(expiry));
        }
    }
}
