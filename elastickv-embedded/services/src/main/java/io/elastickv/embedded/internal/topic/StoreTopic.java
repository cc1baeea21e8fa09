package io.elastickv.embedded.internal.topic;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.Topic;
import io.elastickv.api.Watch;
import io.elastickv.embedded.internal.client.Decoding;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.shared.Message;
import io.elastickv.embedded.internal.shared.MessageBus;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Implements {@link Topic} by converting between the application's objects and the messages of one channel. */
final class StoreTopic<T> implements Topic<T>, Message.Source<T> {
    private static final Logger LOG = LoggerFactory.getLogger(StoreTopic.class);

    private final Store store;
    private final NodeMessages messages;
    private final Executor listeners;
    private final String name;
    private final Bytes channel;
    private final Codec<T> codec;

    StoreTopic(Store store, NodeMessages messages, Executor listeners, String name, Codec<T> codec) {
        ApiMapping.checkName(name);
        this.store = store;
        this.messages = messages;
        this.listeners = listeners;
        this.name = name;
        this.channel = Bytes.utf8(name);
        this.codec = Objects.requireNonNull(codec, "codec");
    }

    @Override
    public String name() {
        return name;
    }

    private Message encode(T value) {
        return Message.checked(Message.Kind.PLAIN, channel, codec.encode(Objects.requireNonNull(value, "message")));
    }

    private T decode(Bytes payload) {
        return Decoding.decode(codec, payload, () -> "topic " + name + ": a message");
    }

    @Override
    public Message forTransaction(T value) {
        if (!store.isActive(ClusterFeature.MESSAGES)) {
            store.await(false, here -> here.whenActive(ClusterFeature.MESSAGES));
        }
        return encode(value);
    }

    @Override
    public void publish(T message) {
        List<Message> encoded = List.of(encode(message));
        store.await(true, here -> messages.publish(encoded, store.timeout(), true));
    }

    @Override
    public CompletableFuture<@Nullable Void> publishAsync(T message) {
        Objects.requireNonNull(message, "message");
        return Futures.guarded(() -> messages.publish(List.of(encode(message)), store.timeout(), false))
                .whenCompleteAsync((version, failure) -> {}, store::callback)
                .thenAccept(done -> {});
    }

    @Override
    public Watch.Registration subscribe(Consumer<? super T> listener) {
        return subscribe(
                listener,
                failure -> LOG.error(
                        "A subscriber of topic \"{}\" failed to process a message, and continues with the next one.",
                        name,
                        failure),
                () -> LOG.warn(
                        "A subscriber of topic \"{}\" may have missed messages, for example because it fell too far"
                                + " behind. Use a queue for messages that must not be lost.",
                        name));
    }

    @Override
    public Watch.Registration subscribe(
            Consumer<? super T> listener, Consumer<? super Throwable> onError, Runnable onGap) {
        Objects.requireNonNull(listener, "listener");
        ListenerQueue queue = new ListenerQueue(
                messages.backlog(),
                listeners,
                message -> listener.accept(decode(message.payload())),
                Objects.requireNonNull(onError, "onError"),
                Objects.requireNonNull(onGap, "onGap"));
        MessageBus.Subscription subscription =
                messages.subscribe(MessageBus.Scope.CHANNEL, channel, null, queue, store.timeout());
        Watch.Registration registration = () -> {
            subscription.close();
            queue.close();
        };
        try {
            store.await(false, here -> subscription.registered().thenApply(done -> true));
        } catch (RuntimeException e) {
            registration.close();
            throw e;
        }
        return registration;
    }

    @Override
    public String toString() {
        return "Topic[" + name + "]";
    }
}
