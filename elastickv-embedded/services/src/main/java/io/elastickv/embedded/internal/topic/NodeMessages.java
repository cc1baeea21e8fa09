package io.elastickv.embedded.internal.topic;

import io.elastickv.api.Batch;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import io.elastickv.api.Topic;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.shared.Backlog;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.shared.KeyspaceEvents;
import io.elastickv.embedded.internal.shared.Message;
import io.elastickv.embedded.internal.shared.MessageBus;
import io.elastickv.embedded.internal.transport.ReachableNodes;
import io.elastickv.embedded.internal.transport.Responder;
import io.elastickv.embedded.internal.watch.ChangePolls;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Implements {@link MessageBus}, and creates the topics of a node. */
public final class NodeMessages implements MessageBus {
    private final Store store;
    private final Store background;
    private final Executor listeners;
    private final Subscriptions subscriptions = new Subscriptions();
    private final TopicPeers peers;
    private final EventSetting setting;
    private final MessageStream stream;
    private final PublishWindows windows;
    private final Backlog backlog = Backlog.forHeap();

    /**
     * Creates the service and registers its RPC handler.
     *
     * @param threads runs the service's own work
     * @param listeners runs the application's listeners
     */
    public NodeMessages(Store store, ChangePolls polls, ReachableNodes nodes, Executor threads, Executor listeners) {
        this.store = store;
        this.background = store.completingOn(threads);
        this.listeners = listeners;
        this.peers = new TopicPeers(background, nodes);
        this.setting = new EventSetting(background, polls, peers);
        this.stream = new MessageStream(background, polls, threads, subscriptions, setting);
        this.windows = new PublishWindows(
                background::callback,
                message -> CompletableFuture.allOf(stream.awaitFetched(message), peers.ask(message, answer -> true)));
        nodes.rpc.register(RpcMethods.SUBSCRIPTIONS, (from, payload, responder) -> {
            PeerRequest request = ByteReader.decode("a request about subscriptions", payload, PeerRequest::read);
            threads.execute(() -> answer(request, responder));
        });
    }

    /** Returns the topic with the given name. */
    public <T> Topic<T> topic(String name, Codec<T> codec) {
        return new StoreTopic<>(store, this, listeners, name, codec);
    }

    /** Returns the number of this node's Java and Redis subscribers for each topic. Patterns are not included. */
    public Map<String, Integer> subscribersByTopic() {
        return subscriptions.byTopic();
    }

    private void answer(PeerRequest request, Responder responder) {
        if (request instanceof PeerRequest.Count count) {
            long[] counts = countHere(count);
            responder.reply(ByteWriter.encode(out -> Arrays.stream(counts).forEach(out::putVarint)));
        } else if (request instanceof PeerRequest.Names list) {
            List<Bytes> names = subscriptions.names(list.scope());
            responder.reply(ByteWriter.encode(out -> PeerRequest.writeNames(out, names)));
        } else if (request instanceof PeerRequest.Fetched message) {
            Futures.ignore(
                    stream.awaitFetched(message).thenRun(() -> responder.reply(new byte[0])), "confirming a message");
        } else {
            Futures.ignore(
                    setting.adopt((PeerRequest.Setting) request).thenRun(() -> responder.reply(new byte[0])),
                    "adopting the setting for keyspace notifications");
        }
    }

    @Override
    public boolean isAvailable() {
        return store.isActive(ClusterFeature.MESSAGES);
    }

    @Override
    public Backlog backlog() {
        return backlog;
    }

    @Override
    public CompletableFuture<@Nullable Void> publish(List<Message> messages, Duration timeout) {
        return publish(messages, timeout, false).thenAccept(version -> {});
    }

    /**
     * Publishes messages of one slot, and returns the version of the commit.
     *
     * @param blocking whether a thread waits for the result, in which case a busy node does not refuse the messages
     */
    CompletableFuture<Long> publish(List<Message> messages, Duration timeout, boolean blocking) {
        Store caller = (blocking ? background.patient() : background).withTimeout(timeout);
        long deadlineNanos = caller.deadlineNanos();
        int slot = messages.get(0).slot();
        long bytes = messages.stream()
                .mapToLong(message -> (long) PublishWindows.HISTORY_BYTES_PER_MESSAGE + message.size())
                .sum();
        return caller.whenActive(ClusterFeature.MESSAGES)
                .thenCompose(active -> windows.submit(
                        firstSlotOfShard(slot),
                        slot,
                        bytes,
                        blocking,
                        () -> commit(caller.until(deadlineNanos), slot, messages)));
    }

    private int firstSlotOfShard(int slot) {
        List<SlotRange> shards = store.shards().byOwner(0, slot);
        return shards.isEmpty() ? 0 : shards.get(shards.size() - 1).first();
    }

    private static CompletableFuture<Long> commit(Store caller, int slot, List<Message> messages) {
        if (caller.timeout().toMillis() == 0) {
            throw new UnavailableException("the message was not published: it timed out behind earlier messages,"
                    + " because the shard or a subscriber's node is slow or unavailable");
        }
        Bytes key = Message.keyOf(slot);
        Batch.Builder batch = Batch.builder();
        messages.forEach(message -> batch.put(key, message.encode()));
        return caller.async()
                .execute(batch.delete(key).build())
                .thenApply(result -> result.results().get(0).version());
    }

    @Override
    public Subscription subscribe(
            Scope scope, Bytes name, @Nullable Predicate<Bytes> matcher, Receiver receiver, Duration timeout) {
        Store caller = background.withTimeout(timeout);
        Subscriptions.Entry entry = new Subscriptions.Entry(scope, name, matcher, receiver);
        subscriptions.add(entry);
        boolean anySlot = scope == Scope.PATTERN || KeyspaceEvents.isChannel(name);
        SlotRange slots = anySlot ? MessageStream.ALL_SLOTS : new SlotRange(KeySlot.of(name), KeySlot.of(name));
        long deadlineNanos = caller.deadlineNanos();
        CompletableFuture<@Nullable Void> registered = Futures.guarded(() -> stream.position(caller, slots))
                .thenAccept(position -> subscriptions.start(entry, position))
                .thenCompose(started -> anySlot
                        ? setting.requestExpirations(caller.until(deadlineNanos))
                        : CompletableFuture.completedFuture(false))
                .whenComplete((done, failure) -> {
                    if (failure != null) {
                        subscriptions.remove(entry);
                    }
                })
                .thenAccept(done -> {});
        return new Subscription() {
            @Override
            public CompletableFuture<@Nullable Void> registered() {
                return registered;
            }

            @Override
            public void close() {
                subscriptions.remove(entry);
            }
        };
    }

    @Override
    public CompletableFuture<long[]> count(Scope scope, List<Bytes> names, boolean withPatterns) {
        PeerRequest.Count request = new PeerRequest.Count(scope, withPatterns, names);
        long[] counts = countHere(request);
        return peers.ask(request, in -> in.getList(counts.length, in::getVarint))
                .thenApply(answers -> {
                    answers.forEach(answer -> Arrays.setAll(counts, i -> counts[i] + answer.get(i)));
                    return counts;
                });
    }

    private long[] countHere(PeerRequest.Count request) {
        return request.names().stream()
                .mapToLong(name -> subscriptions.count(request.scope(), name, request.withPatterns()))
                .toArray();
    }

    @Override
    public CompletableFuture<NavigableSet<Bytes>> names(Scope scope) {
        NavigableSet<Bytes> names = new TreeSet<>(subscriptions.names(scope));
        return peers.ask(new PeerRequest.Names(scope), PeerRequest::readNames).thenApply(answers -> {
            answers.forEach(names::addAll);
            return names;
        });
    }

    @Override
    public int localNames(Scope scope) {
        return subscriptions.nameCount(scope);
    }

    @Override
    public KeyspaceEvents keyspaceEvents() {
        return setting.current();
    }

    @Override
    public CompletableFuture<@Nullable Void> storeKeyspaceEvents(KeyspaceEvents events, Duration timeout) {
        return setting.write(background.withTimeout(timeout), events).thenAccept(done -> {});
    }

    @Override
    public void configureKeyspaceEvents(KeyspaceEvents events) {
        setting.configure(events);
    }

    @Override
    public void refreshKeyspaceEvents() {
        setting.refresh();
    }
}
