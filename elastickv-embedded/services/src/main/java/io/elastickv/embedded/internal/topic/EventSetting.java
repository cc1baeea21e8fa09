package io.elastickv.embedded.internal.topic;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.client.Reconciler;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.command.field.KeySelector;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.shared.KeyspaceEvents;
import io.elastickv.embedded.internal.shared.Message;
import io.elastickv.embedded.internal.watch.ChangePolls;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * A node's copy of the cluster-wide setting for keyspace notifications, which is stored in a hidden entry. The node
 * that changes the setting announces the new value to the other nodes, and each node that did not know the value yet
 * announces it in turn. Watching the entry instead would make the nodes query the store continually, although most
 * clusters never use the setting. Thread-safe.
 */
final class EventSetting {

    private final Store store;
    private final ChangePolls polls;
    private final TopicPeers peers;
    private final Reconciler reader;
    private volatile KeyspaceEvents current = KeyspaceEvents.NONE;

    /** The version of the entry that {@link #current} came from. */
    private long version;

    EventSetting(Store store, ChangePolls polls, TopicPeers peers) {
        this.store = store;
        this.polls = polls;
        this.peers = peers;
        this.reader = reconciler(this::read);
    }

    private Reconciler reconciler(Supplier<CompletableFuture<Boolean>> pass) {
        return new Reconciler(
                store,
                "the setting for keyspace notifications",
                () -> pass.get().thenApply(announced -> true));
    }

    private static Bytes key() {
        return HiddenKeys.of(HiddenKeys.SETTING, 0, "notify-keyspace-events".getBytes(UTF_8));
    }

    KeyspaceEvents current() {
        return current;
    }

    /** Stores a new setting and announces it. */
    CompletableFuture<Boolean> write(Store caller, KeyspaceEvents events) {
        return caller.whenActive(ClusterFeature.MESSAGES)
                .thenCompose(active -> caller.evenIfFull().async().put(key(), Bytes.utf8(events.toString())))
                .thenCompose(written -> adopt(new PeerRequest.Setting(written, events.toString())))
                .thenCompose(announced -> requestExpirations(caller));
    }

    /** Uses a setting on this node at once, and keeps trying to store it. */
    void configure(KeyspaceEvents events) {
        current = events;
        reconciler(() -> write(store, events)).request();
    }

    /** Adopts a setting and passes it on to the other nodes, unless this node already knows it or a later setting. */
    CompletableFuture<Boolean> adopt(PeerRequest.Setting setting) {
        KeyspaceEvents events = KeyspaceEvents.parse(setting.letters());
        synchronized (this) {
            if (setting.version() <= version) {
                return completedFuture(false);
            }
            version = setting.version();
            current = events;
        }
        return peers.ask(setting, answer -> true).thenApply(answers -> true);
    }

    /** Reads the stored setting, in case this node has missed an announcement. Concurrent calls share one read. */
    void refresh() {
        reader.request();
    }

    private CompletableFuture<Boolean> read() {
        return store.whenActive(ClusterFeature.MESSAGES)
                .thenCompose(active -> store.async().get(key()))
                .thenCompose(found -> found.map(entry -> adopt(new PeerRequest.Setting(
                                entry.version(), entry.value().toUtf8())))
                        .orElseGet(this::restore));
    }

    /** Stores the setting again if {@code store.clear()} has deleted it, because a restarted node would not find it. */
    private CompletableFuture<Boolean> restore() {
        KeyspaceEvents events = current;
        return events.enabled()
                ? store.async()
                        .putIfAbsent(key(), Bytes.utf8(events.toString()))
                        .thenCompose(result -> read())
                : completedFuture(false);
    }

    /**
     * Asks all shards to publish a message whenever a key expires, if the setting for keyspace notifications includes
     * {@code expired} events. This method makes the request by registering a special watch. Shards drop a watch that is
     * not renewed, so the method must be called again every few minutes.
     */
    CompletableFuture<Boolean> requestExpirations(Store caller) {
        return current.reportsExpirations()
                ? polls.now(caller, new KeySelector(Message.expirationSwitch(), false), MessageStream.ALL_SLOTS)
                        .thenApply(position -> true)
                : completedFuture(false);
    }
}
