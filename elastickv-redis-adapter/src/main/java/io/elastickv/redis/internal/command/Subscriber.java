package io.elastickv.redis.internal.command;

import io.elastickv.api.Bytes;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.shared.Backlog;
import io.elastickv.embedded.internal.shared.Message;
import io.elastickv.embedded.internal.shared.MessageBus;
import io.elastickv.embedded.internal.shared.MessageBus.Scope;
import io.elastickv.redis.internal.acl.User;
import io.elastickv.redis.internal.glob.Glob;
import io.elastickv.redis.internal.resp.Reply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The subscriptions of one connection, and the messages that wait to be sent to it. Unless a method says otherwise, it
 * must be called on the connection's event loop.
 *
 * <p>Messages do not wait behind the replies to earlier commands, because a blocking command could delay them without
 * limit. A subscription's messages are sent only after the confirmation of {@code SUBSCRIBE} has been written, and only
 * until the confirmation of {@code UNSUBSCRIBE} has been written.
 */
public final class Subscriber {
    /** The limit for the messages that wait for one client. A client that exceeds the limit is disconnected. */
    public static final long MAX_WAITING_BYTES = 32 << 20;

    private static final Logger LOG = LoggerFactory.getLogger(Subscriber.class);
    private static final Reply MESSAGE = Reply.bulk("message");
    private static final Reply PATTERN_MESSAGE = Reply.bulk("pmessage");
    private static final Reply SHARD_MESSAGE = Reply.bulk("smessage");
    private static final Set<String> ALLOWED_WHILE_SUBSCRIBED =
            Set.of("subscribe psubscribe ssubscribe unsubscribe punsubscribe sunsubscribe ping quit reset".split(" "));

    /** The operations that a subscriber needs from its connection. */
    public interface Connection {
        /** Schedules a task on the connection's event loop. May be called from any thread. */
        void execute(Runnable task);

        /** Returns whether the connection can currently accept more output. */
        boolean writable();

        /** Buffers a reply until {@link #flush} is called. */
        void write(Reply reply, boolean resp3);

        /** Sends the buffered replies. */
        void flush();

        /** Closes the connection immediately. May be called from any thread. */
        void kill();
    }

    private record Delivery(Entry entry, Message message) {}

    /** One subscription of the connection. */
    final class Entry implements MessageBus.Receiver {
        private final Scope scope;
        private final Bytes name;
        private final List<Delivery> early = new ArrayList<>(0);
        private MessageBus.@Nullable Subscription subscription;
        private boolean confirmed;

        private Entry(Scope scope, Bytes name) {
            this.scope = scope;
            this.name = name;
        }

        /** Starts to receive the cluster's messages. */
        CompletableFuture<?> register(MessageBus bus, Duration timeout) {
            if (!entries.contains(this)) {
                return CompletableFuture.completedFuture(true);
            }
            if (account == null) {
                account = bus.backlog()
                        .open(MAX_WAITING_BYTES, () -> disconnect("too many messages were waiting for the client"));
            }
            Glob glob = scope == Scope.PATTERN ? Glob.of(UnsafeBytes.array(name), false) : null;
            subscription = bus.subscribe(
                    scope,
                    name,
                    glob == null ? null : channel -> glob.matches(UnsafeBytes.array(channel)),
                    this,
                    timeout);
            return subscription.registered();
        }

        /** Starts to send messages, because the client has been sent the confirmation. */
        void confirm() {
            confirmed = true;
            early.forEach(Subscriber.this::send);
            early.clear();
        }

        /** Stops receiving the cluster's messages. The messages that have been received can still be sent. */
        void unregister() {
            if (subscription != null) {
                subscription.close();
            }
        }

        /** Ends the subscription, and drops its unsent messages. */
        void end() {
            unregister();
            entries.remove(this);
            confirm();
        }

        @Override
        public void message(Message message) {
            Objects.requireNonNull(account).add(message);
            inbox.add(new Delivery(this, message));
            if (disconnecting.get()) {
                dropInbox();
            } else if (sendScheduled.compareAndSet(false, true)) {
                connection.execute(() -> {
                    sendScheduled.set(false);
                    sendMessages();
                });
            }
        }

        @Override
        public void gap() {
            disconnect("the node may have missed messages, and Redis has no other way to report that");
        }
    }

    private final ClientState client;
    private final Connection connection;

    /** The subscriptions as of the last command that has arrived, even if that command has not run yet. */
    private final Map<Scope, Map<Bytes, Entry>> byName = new EnumMap<>(Scope.class);

    /** All subscriptions that have not ended. */
    private final Set<Entry> entries = new LinkedHashSet<>();

    private final Queue<Delivery> inbox = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean sendScheduled = new AtomicBoolean();
    private final AtomicBoolean disconnecting = new AtomicBoolean();

    /** The total number of subscriptions in {@link #byName}. */
    private final AtomicInteger size = new AtomicInteger();

    /** The memory that the subscriptions in {@link #byName} occupy. */
    private long memoryBytes;

    /** Counts the waiting messages. Null until the first subscription is registered. */
    private volatile Backlog.@Nullable Account account;

    /** Creates the subscriber of a client, which has no subscriptions yet. */
    public Subscriber(ClientState client, Connection connection) {
        this.client = client;
        this.connection = connection;
        for (Scope scope : Scope.values()) {
            byName.put(scope, new ConcurrentHashMap<>());
        }
    }

    private Map<Bytes, Entry> of(Scope scope) {
        return Objects.requireNonNull(byName.get(scope));
    }

    /** Returns the number of subscriptions of one kind. May be called from any thread. */
    public int count(Scope scope) {
        return of(scope).size();
    }

    /** Returns the memory that one subscription occupies. A parsed pattern can be far larger than its text. */
    public static long memoryBytes(boolean pattern, int nameLength) {
        return 512 + (pattern ? 40L : 2L) * nameLength;
    }

    /** Returns the memory that all subscriptions of the client occupy. */
    public long memoryBytes() {
        return memoryBytes;
    }

    /** Returns whether the client has a subscription. May be called from any thread. */
    public boolean isSubscribed() {
        return size.get() > 0;
    }

    /** Returns whether the client is in the mode of RESP2 in which it can only subscribe, unsubscribe and ping. */
    public boolean isRestricted() {
        return size.get() > 0 && !client.resp3();
    }

    /** Returns whether the client's subscriptions allow the command with the given full name. */
    public boolean allows(String command) {
        return !isRestricted() || ALLOWED_WHILE_SUBSCRIBED.contains(command);
    }

    Connection connection() {
        return connection;
    }

    List<Bytes> names(Scope scope) {
        return List.copyOf(of(scope).keySet());
    }

    /** Adds a subscription and returns it, or returns null if the client already has the subscription. */
    @Nullable
    Entry add(Scope scope, Bytes name) {
        Entry entry = new Entry(scope, name);
        if (of(scope).putIfAbsent(name, entry) != null) {
            return null;
        }
        if (!disconnecting.get()) {
            entries.add(entry);
        }
        size.incrementAndGet();
        memoryBytes += memoryBytes(scope == Scope.PATTERN, name.length());
        return entry;
    }

    /**
     * Removes a subscription from the counts and returns it, or returns null if the client has no such subscription.
     */
    @Nullable
    Entry remove(Scope scope, Bytes name) {
        Entry entry = of(scope).remove(name);
        if (entry != null) {
            size.decrementAndGet();
            memoryBytes -= memoryBytes(scope == Scope.PATTERN, name.length());
        }
        return entry;
    }

    /** Sends the waiting messages for as long as the connection is writable. */
    public void sendMessages() {
        if (inbox.isEmpty()) {
            return;
        }
        while (connection.writable()) {
            Delivery delivery = inbox.poll();
            if (delivery == null) {
                break;
            }
            if (delivery.entry.confirmed) {
                send(delivery);
            } else {
                delivery.entry.early.add(delivery);
            }
        }
        connection.flush();
    }

    private void send(Delivery delivery) {
        Entry entry = delivery.entry;
        Objects.requireNonNull(account).remove(delivery.message);
        if (entries.contains(entry) && !disconnecting.get()) {
            Reply channel = Reply.bulk(UnsafeBytes.array(delivery.message.channel()));
            Reply payload = Reply.bulk(UnsafeBytes.array(delivery.message.payload()));
            List<Reply> items = entry.scope == Scope.PATTERN
                    ? List.of(PATTERN_MESSAGE, Reply.bulk(UnsafeBytes.array(entry.name)), channel, payload)
                    : List.of(entry.scope == Scope.CHANNEL ? MESSAGE : SHARD_MESSAGE, channel, payload);
            connection.write(new Reply.Push(items), client.resp3());
        }
    }

    /** Drops the messages of a client that is being disconnected. May be called from any thread. */
    private void dropInbox() {
        for (Delivery delivery = inbox.poll(); delivery != null; delivery = inbox.poll()) {
            Objects.requireNonNull(account).remove(delivery.message);
        }
    }

    /** Disconnects the client if its user may no longer use one of the subscriptions. May be called from any thread. */
    public void checkPermissions() {
        connection.execute(() -> {
            User user = client.user();
            if (user != null
                    && entries.stream()
                            .anyMatch(entry ->
                                    !user.mayUseChannel(UnsafeBytes.array(entry.name), entry.scope == Scope.PATTERN))) {
                disconnect("its user has lost the permission for a subscribed channel");
            }
        });
    }

    private void disconnect(String reason) {
        if (disconnecting.compareAndSet(false, true)) {
            LOG.warn(
                    "The connection of Redis subscriber {} was closed because {}. The client must subscribe again.",
                    client.remoteAddress(),
                    reason);
            dropInbox();
            connection.execute(connection::kill);
        }
    }

    /** Ends all subscriptions without a confirmation. */
    public void reset() {
        List.copyOf(entries).forEach(Entry::end);
        byName.values().forEach(Map::clear);
        size.set(0);
        memoryBytes = 0;
    }

    /** Ends all subscriptions for good, because the connection has been closed. */
    public void close() {
        disconnecting.set(true);
        List.copyOf(entries).forEach(Entry::end);
        dropInbox();
    }
}
