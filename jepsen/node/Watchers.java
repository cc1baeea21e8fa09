import io.elastickv.api.Bytes;
import io.elastickv.api.Change;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.WatchCursor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * The watch subscriptions of a node. A subscription outlives the client's connection, and keeps all its events, so a
 * client can ask for them again after a lost response. Thread-safe.
 */
final class Watchers {

    /**
     * Delays the report that a subscription has ended. A node that closes or fails ends its subscriptions shortly
     * before its process exits. That end is legal, and the watcher continues from its cursor in the next process.
     */
    private static final Executor UNLESS_EXITING = CompletableFuture.delayedExecutor(10, TimeUnit.SECONDS);

    private final ElastickvNode node;
    private final Map<String, Subscription> subscriptions = new ConcurrentHashMap<>();

    Watchers(ElastickvNode node) {
        this.node = node;
    }

    /** Subscribes to the changes after a cursor, and returns the ID of the subscription. */
    String subscribe(String prefix, String cursor) {
        Subscription subscription = new Subscription();
        String id = UUID.randomUUID().toString();
        subscriptions.put(id, subscription);
        node.watchPrefix(Bytes.utf8(prefix)).from(WatchCursor.of(cursor)).listen(subscription::add, failure -> {
            failure.printStackTrace();
            UNLESS_EXITING.execute(subscription::end);
        });
        return id;
    }

    /**
     * Returns a subscription's events from the index {@code from} on, and waits for the first of them if necessary.
     * Returns nil if this process does not have the subscription.
     */
    String changes(String id, int from, Duration wait) throws InterruptedException {
        Subscription subscription = subscriptions.get(id);
        return subscription == null ? "nil" : subscription.from(from, wait);
    }

    private static final class Subscription {
        private final List<String> events = new ArrayList<>();

        synchronized void add(Change<Bytes, Bytes> change) {
            String put = change.kind() != Change.Kind.PUT
                    ? ""
                    : " :key " + Session.quote(change.key().toUtf8()) + " :value "
                            + change.value().toUtf8() + " :version " + change.version();
            events.add("{:kind :" + change.kind() + " :cursor "
                    + Session.quote(change.cursor().text()) + put + "}");
            notifyAll();
        }

        synchronized void end() {
            events.add("{:kind :ENDED}");
            notifyAll();
        }

        synchronized String from(int from, Duration wait) throws InterruptedException {
            if (events.size() == from) {
                wait(wait.toMillis());
            }
            return events.subList(from, events.size()).toString();
        }
    }
}
