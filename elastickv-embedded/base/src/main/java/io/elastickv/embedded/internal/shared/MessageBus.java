package io.elastickv.embedded.internal.shared;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import java.time.Duration;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The service of a node that carries the messages of Java topics and Redis channels (ADR 0061). Implementations are
 * thread-safe, and no method blocks.
 *
 * <p>The methods that count or list subscriptions ask every node that is connected to this node. Their futures never
 * fail: a node that does not answer is left out of the result.
 */
public interface MessageBus {

    /** A node that carries messages. */
    interface Provider {
        MessageBus messages();
    }

    /** The kinds of names that can be subscribed to. */
    enum Scope {
        /** A topic or an ordinary Redis channel. */
        CHANNEL,
        /** A pattern that matches topics and ordinary Redis channels. */
        PATTERN,
        /** A Redis shard channel. */
        SHARD_CHANNEL
    }

    /** Receives the messages of one subscription. The methods are called one at a time and must not block. */
    interface Receiver {
        /** Receives the next message. */
        void message(Message message);

        /** Reports that messages may have been missed since the previous call. The subscription continues. */
        void gap();
    }

    /** The subscription of a receiver. */
    interface Subscription {
        /**
         * Returns a future that completes when the subscription is registered. The receiver gets every message that is
         * published afterwards. If the future fails, the subscription has ended.
         */
        CompletableFuture<@Nullable Void> registered();

        /** Ends the subscription. Calling this method again has no effect. */
        void close();
    }

    /** Returns the service of a node, or an empty optional if Elastickv did not create the node. */
    static Optional<MessageBus> find(ElastickvNode node) {
        return Wrapper.unwrap(node) instanceof Provider provider ? Optional.of(provider.messages()) : Optional.empty();
    }

    /** Returns whether the cluster version that messages need is active, as far as this node knows. */
    boolean isAvailable();

    /** Returns the common limit for the messages that wait for this node's subscribers. */
    Backlog backlog();

    /** Publishes messages with one commit, in the order of the list. All channels must be in the same slot. */
    CompletableFuture<@Nullable Void> publish(List<Message> messages, Duration timeout);

    /**
     * Starts a subscription. The receiver gets no message whose publication completed before this call.
     *
     * @param matcher decides which channels match the name if the name is a pattern, and is null otherwise
     */
    Subscription subscribe(
            Scope scope, Bytes name, @Nullable Predicate<Bytes> matcher, Receiver receiver, Duration timeout);

    /**
     * Returns the number of subscriptions in the cluster for each of the given names.
     *
     * @param withPatterns whether the subscriptions to matching patterns count too
     */
    CompletableFuture<long[]> count(Scope scope, List<Bytes> names, boolean withPatterns);

    /** Returns the names that have subscribers in the cluster. */
    CompletableFuture<NavigableSet<Bytes>> names(Scope scope);

    /** Returns the number of names that have subscribers on this node. */
    int localNames(Scope scope);

    /** Returns the cluster's setting for keyspace notifications, as far as this node knows it. */
    KeyspaceEvents keyspaceEvents();

    /** Stores the setting for keyspace notifications, and then waits until the connected nodes have adopted it. */
    CompletableFuture<@Nullable Void> storeKeyspaceEvents(KeyspaceEvents events, Duration timeout);

    /**
     * Stores the setting for keyspace notifications in the background, as soon as the cluster is available. This node
     * uses the setting immediately.
     */
    void configureKeyspaceEvents(KeyspaceEvents events);

    /** Reads the stored setting for keyspace notifications in the background, as soon as the cluster is available. */
    void refreshKeyspaceEvents();
}
