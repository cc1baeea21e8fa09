import io.elastickv.api.Bytes;
import io.elastickv.api.Change;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.UnavailableException;
import io.elastickv.api.WatchCursor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The watch subscriptions of a node. A subscription outlives the client's connection, and keeps all its events, so a
 * client can ask for them again after a lost response. Thread-safe.
 */
final class Watchers {

    private final ElastickvNode node;
    private final Map<String, Subscription> subscriptions = new ConcurrentHashMap<>();
    private volatile boolean stopping;

    Watchers(ElastickvNode node) {
        this.node = node;
        Runtime.getRuntime().addShutdownHook(new Thread(() -> stopping = true));
    }

    /** Subscribes to the changes after a cursor, and returns the ID of the subscription. */
    String subscribe(String prefix, String cursor) {
        Subscription subscription = new Subscription();
        String id = UUID.randomUUID().toString();
        subscriptions.put(id, subscription);
        node.watchPrefix(Bytes.utf8(prefix)).from(WatchCursor.of(cursor)).listen(subscription::add, failure -> {
            if (stopping && failure instanceof UnavailableException) {
                // Closing a node ends its subscriptions. The watcher continues from its cursor on the next instance.
                subscriptions.remove(id);
            } else {
                subscription.fail(failure);
            }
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

        synchronized void fail(Throwable failure) {
            failure.printStackTrace();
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
