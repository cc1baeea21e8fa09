package io.elastickv.redis.internal.command;

import io.elastickv.api.Bytes;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.shared.MessageBus;
import io.elastickv.embedded.internal.shared.MessageBus.Scope;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * One call of {@code SUBSCRIBE}, {@code UNSUBSCRIBE} or one of their variants. A call has three phases:
 *
 * <ol>
 *   <li>On arrival, the call changes the client's counts, because they decide which later commands are allowed.
 *   <li>After the earlier commands have completed, the call starts or stops receiving the cluster's messages.
 *   <li>When its reply is due, the call writes one confirmation for each name, and starts or stops sending messages.
 * </ol>
 */
public final class SubscriptionChange {
    /** The number of subscriptions that are registered at a time. Each registration queries the cluster. */
    private static final int WINDOW = 64;

    private final Subscriber subscriber;
    private final Scope scope;
    private final Reply command;
    private final boolean resp3;
    private final List<Subscriber.Entry> changed = new ArrayList<>();
    private final List<Reply> confirmations = new ArrayList<>();

    public SubscriptionChange(Call call, String command, Scope scope) {
        this.subscriber = call.client().subscriber();
        this.scope = scope;
        this.command = Reply.bulk(command);
        this.resp3 = call.client().resp3();
    }

    /** Runs the first phase of subscribing, and returns the handler for the second phase. */
    public Handler subscribe(List<Bytes> names, MessageBus bus, Duration timeout) {
        for (Bytes name : names) {
            Subscriber.Entry entry = subscriber.add(scope, name);
            if (entry != null) {
                changed.add(entry);
            }
            addConfirmation(Reply.bulk(UnsafeBytes.array(name)));
        }
        return call -> register(call, 0, bus, timeout);
    }

    private void register(Call call, int from, MessageBus bus, Duration timeout) {
        if (from >= changed.size()) {
            confirm(call, Subscriber.Entry::confirm);
            return;
        }
        CompletableFuture<?>[] window = changed.subList(from, Math.min(from + WINDOW, changed.size())).stream()
                .map(entry -> entry.register(bus, timeout))
                .toArray(CompletableFuture<?>[]::new);
        Futures.whenDone(
                CompletableFuture.allOf(window).thenApply(done -> true),
                (done, failure) -> subscriber.connection().execute(() -> {
                    if (failure == null) {
                        register(call, from + WINDOW, bus, timeout);
                    } else {
                        // Later commands have already been accepted as if the subscription existed. Closing the
                        // connection makes the client start again from a known state.
                        call.client().closeAfterReplies();
                        call.fail(failure);
                    }
                }));
    }

    /** Runs the first phase of unsubscribing, and returns the handler for the second phase. No names means all. */
    public Handler unsubscribe(List<Bytes> names) {
        for (Bytes name : names.isEmpty() ? subscriber.names(scope) : names) {
            Subscriber.Entry entry = subscriber.remove(scope, name);
            if (entry != null) {
                changed.add(entry);
            }
            addConfirmation(Reply.bulk(UnsafeBytes.array(name)));
        }
        if (confirmations.isEmpty()) {
            addConfirmation(Replies.NULL);
        }
        return call -> {
            changed.forEach(Subscriber.Entry::unregister);
            confirm(call, Subscriber.Entry::end);
        };
    }

    private void addConfirmation(Reply name) {
        int count = scope == Scope.SHARD_CHANNEL
                ? subscriber.count(scope)
                : subscriber.count(Scope.CHANNEL) + subscriber.count(Scope.PATTERN);
        confirmations.add(new Reply.Push(List.of(command, name, Reply.integer(count))));
    }

    private void confirm(Call call, Consumer<Subscriber.Entry> afterConfirmation) {
        call.whenWritten(() -> {
            subscriber.sendMessages();
            confirmations.forEach(confirmation -> subscriber.connection().write(confirmation, resp3));
            changed.forEach(afterConfirmation);
            subscriber.connection().flush();
        });
        call.reply(Replies.NONE);
    }
}
