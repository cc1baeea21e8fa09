package io.elastickv.redis.internal.pubsub;

import io.elastickv.api.Bytes;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.KeySlot;
import io.elastickv.api.Transaction;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.shared.KeyspaceEvents;
import io.elastickv.embedded.internal.shared.Message;
import io.elastickv.embedded.internal.shared.MessageBus;
import io.elastickv.embedded.internal.shared.MessageBus.Scope;
import io.elastickv.redis.internal.command.Call;
import io.elastickv.redis.internal.command.Messaging;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.resp.Reply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Publishes the messages of Redis clients and the keyspace notifications of their commands. Thread-safe.
 *
 * <p>The subscribers are counted before the message is written. Otherwise, a subscriber that receives the message and
 * unsubscribes at once could be missing from the count.
 */
final class Publisher implements Messaging {
    private final MessageBus bus;
    private final Duration timeout;

    Publisher(MessageBus bus, Duration timeout) {
        this.bus = bus;
        this.timeout = timeout;
    }

    private static Message message(byte[] channel, byte[] payload, boolean sharded) {
        try {
            return Message.checked(
                    sharded ? Message.Kind.SHARDED : Message.Kind.PLAIN,
                    UnsafeBytes.wrap(channel),
                    UnsafeBytes.wrap(payload));
        } catch (InvalidRequestException e) {
            throw new CommandException("ERR " + e.getMessage());
        }
    }

    private CompletableFuture<long[]> receivers(List<Bytes> channels, boolean sharded) {
        return bus.count(sharded ? Scope.SHARD_CHANNEL : Scope.CHANNEL, channels, !sharded);
    }

    /** Runs calls of {@code PUBLISH} or {@code SPUBLISH} with one commit. All channels must be in the same slot. */
    void publish(List<? extends Call> calls, boolean sharded) {
        List<Message> messages = calls.stream()
                .map(call -> message(call.raw(1), call.raw(2), sharded))
                .toList();
        List<Bytes> channels =
                messages.stream().map(Message::channel).distinct().toList();
        CompletableFuture<long[]> published = receivers(channels, sharded)
                .thenCompose(counts -> bus.publish(messages, timeout).thenApply(done -> counts));
        for (Call call : calls) {
            int index = channels.indexOf(call.bytes(1));
            call.reply(published, counts -> Reply.integer(counts[index]));
        }
    }

    /** Returns the events to publish. A configured setting must not make writes fail during a rolling upgrade. */
    private KeyspaceEvents events() {
        KeyspaceEvents events = bus.keyspaceEvents();
        return events.enabled() && bus.isAvailable() ? events : KeyspaceEvents.NONE;
    }

    @Override
    public boolean notifies() {
        return events().enabled();
    }

    @Override
    public boolean notifiesOfNewKeys() {
        return events().reportsNewKeys();
    }

    @Override
    public Outbox open(Transaction transaction) {
        return new TransactionOutbox(transaction);
    }

    private record Outgoing(Message message, int slot) {}

    private final class TransactionOutbox implements Outbox {
        private final Transaction transaction;
        private final List<Outgoing> outgoing = new ArrayList<>(0);

        /** The counts that are already known, so that a script that publishes in a loop asks the cluster only once. */
        private final Map<Map.Entry<Boolean, Bytes>, Long> counts = new HashMap<>();

        TransactionOutbox(Transaction transaction) {
            this.transaction = transaction;
        }

        /** Publishes the notifications in the key's slot, so that they add no further shard to the commit. */
        @Override
        public boolean event(char eventClass, String event, Bytes storeKey) {
            List<Message> messages = events().messages(eventClass, event, storeKey);
            for (Message message : messages) {
                outgoing.add(new Outgoing(message, KeySlot.of(storeKey)));
            }
            return !messages.isEmpty();
        }

        @Override
        public long publish(byte[] channel, byte[] payload, boolean sharded) {
            Message message = message(channel, payload, sharded);
            outgoing.add(new Outgoing(message, message.slot()));
            return counts.computeIfAbsent(
                    Map.entry(sharded, message.channel()),
                    any -> receivers(List.of(message.channel()), sharded).join()[0]);
        }

        @Override
        public void flush() {
            outgoing.forEach(item -> item.message.publishIn(transaction, item.slot));
            outgoing.clear();
        }
    }
}
