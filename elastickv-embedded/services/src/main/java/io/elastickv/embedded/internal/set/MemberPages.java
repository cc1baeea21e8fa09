package io.elastickv.embedded.internal.set;

import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.set.SetRequest.Operation;
import io.elastickv.embedded.internal.set.SetTarget.Call;
import io.elastickv.embedded.internal.shared.PageReads;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** One iteration over a set or a sorted set, which reads a page of members with each request. Not thread-safe. */
final class MemberPages<T> implements Iterator<T> {
    private final PageReads pages = PageReads.take();
    private final SetTarget<?> target;
    private final Function<SetMember, T> decode;
    private Iterator<SetMember> page = Collections.emptyIterator();

    /** The request for the next page, or null after the last page. */
    private @Nullable SetRequest next;

    MemberPages(SetTarget<?> target, Function<SetMember, T> decode) {
        this.target = target;
        this.decode = decode;
        this.next = target.request(Operation.PAGE);
    }

    @Override
    public boolean hasNext() {
        while (!page.hasNext() && next != null) {
            Call<SetReply> call = new Call<>(next, reply -> reply);
            accept(pages.read(() -> target.run(call)));
        }
        return page.hasNext();
    }

    @Override
    public T next() {
        if (!hasNext()) {
            throw new NoSuchElementException();
        }
        return decode.apply(page.next());
    }

    /** A set continues at the cursor in the reply, and a sorted set continues after the last member of the reply. */
    private void accept(SetReply reply) {
        List<SetMember> members = reply.members();
        page = members.iterator();
        next = reply.number() == 0
                ? null
                : target.request(
                        Operation.PAGE,
                        reply.number(),
                        0,
                        target.sorted() ? List.of(members.get(members.size() - 1)) : List.of());
    }

    /** Passes all members to an action on the callback executor, without blocking between the pages. */
    CompletableFuture<@Nullable Void> forEachAsync(Consumer<? super T> action) {
        CompletableFuture<@Nullable Void> done = new CompletableFuture<>();
        continueAsync(action, done);
        return done;
    }

    private void continueAsync(Consumer<? super T> action, CompletableFuture<@Nullable Void> done) {
        SetRequest request = next;
        if (request == null || done.isDone()) {
            done.complete(null);
            return;
        }
        CompletableFuture<Boolean> visited = target.start(() -> new Call<SetReply>(request, reply -> reply))
                .thenApplyAsync(
                        reply -> {
                            accept(reply);
                            while (page.hasNext() && !done.isDone()) {
                                action.accept(decode.apply(page.next()));
                            }
                            return true;
                        },
                        target.sets()::callback);
        Futures.consume(visited, _ -> continueAsync(action, done), done::completeExceptionally);
    }
}
