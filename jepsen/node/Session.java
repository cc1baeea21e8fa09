import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.Batch;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedQueue;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Grant;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.NotAppliedException;
import io.elastickv.api.OutcomeUnknownException;
import io.elastickv.api.QueueMessage;
import io.elastickv.api.Transaction;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;

/**
 * Serves one connection to the application port. The requests call the Java API in the node's own process, so faults
 * hit the lock holders, transaction coordinators, subscribers and consumers too.
 *
 * <p>A request is a line of words. The response is a line of EDN: {@code [:ok value]}, {@code [:fail message]} if the
 * request had no effect, {@code [:info message]} if its outcome is unknown, or {@code [:error message]} after an
 * unexpected exception.
 */
final class Session implements Runnable {

    private final ElastickvNode node;
    private final Watchers watchers;
    private final Socket socket;

    /** The unacknowledged deliveries of this connection, by receipt. */
    private final Map<String, QueueMessage<Long>> deliveries = new HashMap<>();

    /** The latest grant, even after its release, or null. */
    private Grant grant;

    Session(ElastickvNode node, Watchers watchers, Socket socket) {
        this.node = node;
        this.watchers = watchers;
        this.socket = socket;
    }

    @Override
    public void run() {
        try (socket) {
            socket.setTcpNoDelay(true);
            BufferedReader requests = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
            for (String line = requests.readLine(); line != null; line = requests.readLine()) {
                socket.getOutputStream().write((respond(line.split(" ")) + "\n").getBytes(UTF_8));
            }
        } catch (IOException e) {
            // The client closes its connection after a timeout, and has already recorded an unknown outcome.
        } finally {
            dropGrant(); // Otherwise the node would renew the lease forever.
        }
    }

    private String respond(String[] words) {
        try {
            return "[:ok " + perform(words) + "]";
        } catch (InvalidRequestException e) {
            return unexpected(e);
        } catch (NotAppliedException e) {
            return "[:fail " + quote(e.getMessage()) + "]";
        } catch (OutcomeUnknownException e) {
            return "[:info " + quote(e.getMessage()) + "]";
        } catch (RuntimeException | InterruptedException e) {
            return unexpected(e);
        }
    }

    private static String unexpected(Exception e) {
        e.printStackTrace();
        return "[:error " + quote(e.toString()) + "]";
    }

    /** Returns the text as an EDN string on one line. */
    static String quote(String text) {
        return '"' + text.replace("\\", "\\\\").replace("\"", "\\\"").replaceAll("\\R", " ") + '"';
    }

    /** Performs a request, and returns an object whose string form is the result in EDN. */
    private Object perform(String[] words) throws InterruptedException {
        return switch (words[0]) {
            case "acquire" -> acquire(words[1], millis(words[2]), millis(words[3]));
            case "increment" -> increment(Bytes.utf8(words[1]));
            case "release" -> release();
            case "transact" -> transact(Boolean.parseBoolean(words[1]), Arrays.copyOfRange(words, 2, words.length));
            case "cursor" -> quote(node.watchPrefix(Bytes.utf8(words[1])).now().text());
            case "subscribe" -> quote(watchers.subscribe(words[1], words[2]));
            case "changes" -> watchers.changes(words[1], Integer.parseInt(words[2]), millis(words[3]));
            case "enqueue" -> queue(words[1]).enqueue(Long.parseLong(words[2]));
            case "receive" -> receive(queue(words[1]).withVisibilityTimeout(millis(words[2])), millis(words[3]));
            case "acknowledge" -> acknowledge(words[1]);
            case "count" -> queue(words[1]).counts().size();
            case "ready" -> ready();
            default -> throw new IllegalArgumentException("unknown request " + words[0]);
        };
    }

    private static Duration millis(String word) {
        return Duration.ofMillis(Long.parseLong(word));
    }

    /** Returns the ID of the cluster if the node is ready and can read a key. */
    private String ready() {
        node.awaitReady(Duration.ofSeconds(1));
        node.store().get(Bytes.utf8("ready"));
        return quote(node.cluster().clusterId());
    }

    /** Acquires a mutex. Returns the fencing token, or nil if the wait elapsed. */
    private Object acquire(String mutex, Duration lease, Duration wait) throws InterruptedException {
        dropGrant();
        grant = node.coordination()
                .withLease(lease)
                .mutex(mutex)
                .tryAcquire(wait)
                .orElse(null);
        return grant == null ? "nil" : grant.fence().token();
    }

    /** Increments a counter with a read and a fenced write. Returns the new count, or nil if the fence is lost. */
    private Object increment(Bytes key) {
        long next = 1
                + node.store()
                        .get(key)
                        .map(found -> Long.parseLong(found.value().toUtf8()))
                        .orElse(0L);
        Batch batch = Batch.builder()
                .require(grant.fence())
                .put(key, Bytes.utf8(Long.toString(next)))
                .build();
        return node.store().execute(batch).applied() ? next : "nil";
    }

    /** Releases the mutex, and returns whether the mutex was still held. */
    private boolean release() {
        boolean held = grant.isHeld();
        grant.close();
        return held;
    }

    private void dropGrant() {
        Grant dropped = grant;
        grant = null;
        if (dropped != null) {
            dropped.close();
        }
    }

    /** Returns a queue whose messages never become dead letters. */
    private DistributedQueue<Long> queue(String name) {
        return node.queue(name, Codecs.int64()).withMaxDeliveries(Integer.MAX_VALUE);
    }

    /** Receives a message. Returns nil if the wait elapsed. */
    private String receive(DistributedQueue<Long> queue, Duration wait) {
        QueueMessage<Long> message = queue.receive(wait).orElse(null);
        if (message == null) {
            return "nil";
        }
        String receipt = UUID.randomUUID().toString();
        deliveries.put(receipt, message);
        return "{:message " + message.value() + " :id " + message.id() + " :delivery " + message.deliveries()
                + " :receipt " + quote(receipt) + "}";
    }

    /** Acknowledges a message. Returns false if the delivery is stale, or belonged to an earlier connection. */
    private boolean acknowledge(String receipt) {
        QueueMessage<Long> message = deliveries.remove(receipt);
        return message != null && message.acknowledge();
    }

    /**
     * Runs a transaction on lists of numbers. A step is {@code KEY} for a read, or {@code KEY=NUMBER} for an append.
     * Returns the list that each step has found.
     */
    private List<String> transact(boolean declareKeys, String[] steps) {
        List<String[]> parsed =
                Arrays.stream(steps).map(step -> step.split("=")).toList();
        Function<Transaction, List<String>> body = transaction -> {
            List<String> found = new ArrayList<>();
            for (String[] step : parsed) {
                Bytes key = Bytes.utf8(step[0]);
                String list = transaction.get(key).map(Bytes::toUtf8).orElse("");
                if (step.length > 1) {
                    transaction.put(key, Bytes.utf8(list + step[1] + " "));
                }
                found.add("[" + list + "]");
            }
            return found;
        };
        List<Bytes> keys =
                parsed.stream().map(step -> Bytes.utf8(step[0])).distinct().toList();
        return declareKeys ? node.store().transact(keys, body) : node.store().transact(body);
    }
}
