package io.elastickv.vertx;

import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterMember;
import io.elastickv.api.Codec;
import io.elastickv.api.Codecs;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.MemberCall;
import io.elastickv.api.Watch;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Waits until the other instances know a change of this instance's consumers.
 *
 * <p>Vert.x promises that a completed registration has reached all instances. Each instance caches the consumers of the
 * addresses to which it sends, and a watch updates that cache only after a delay. This class therefore asks every
 * instance to read the changed addresses again. One batch of addresses is in flight at a time, and the changes that
 * arrive meanwhile form the next batch.
 *
 * <p>Thread-safe, because only the worker uses the state.
 */
final class Propagation {
    static final String CALL = ElastickvClusterManager.PREFIX + "refresh";

    /** Is longer than the silence after which a failed instance stops being a member. */
    private static final Duration MAX_WAIT = Duration.ofSeconds(10);

    /** JSON needs at most six bytes for a character. */
    private static final int MAX_BATCH_CHARS = MemberCall.MAX_BYTES / 8;

    /** A request consists of the caller's ID, followed by the addresses. */
    static final Codec<List<String>> REQUESTS = Codecs.of(
            "addresses",
            request -> Bytes.copyOf(new JsonArray(request).toBuffer().getBytes()),
            bytes -> new JsonArray(Buffer.buffer(bytes.toByteArray()))
                    .stream().map(String.class::cast).toList());

    private static final long CONFIRMED = 1;
    private static final long TRY_AGAIN = 0;

    private record Change(String address, CompletableFuture<Void> known) {}

    private final String id;
    private final Worker worker;
    private final Membership membership;
    private final MemberCall<List<String>, Long> call;
    private final Queue<Change> waiting = new ArrayDeque<>();
    private boolean sending;
    private volatile Watch.@Nullable Registration handler;

    Propagation(ElastickvNode node, String id, Worker worker, Membership membership) {
        this.id = id;
        this.worker = worker;
        this.membership = membership;
        this.call = node.members().call(CALL, REQUESTS, Codecs.int64()).withTimeout(MAX_WAIT);
    }

    /**
     * Starts to answer the other instances.
     *
     * @param refresh reads the consumers of the given addresses again, and passes them to Vert.x
     */
    void start(Function<List<String>, CompletableFuture<Void>> refresh) {
        handler = call.handle(request -> {
            if (!membership.nodes().contains(request.get(0))) {
                return TRY_AGAIN; // This instance would still ignore the caller's consumers.
            }
            try {
                refresh.apply(request.subList(1, request.size())).get(MAX_WAIT.toMillis(), TimeUnit.MILLISECONDS);
                return CONFIRMED;
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return TRY_AGAIN;
            } catch (ExecutionException | TimeoutException e) {
                return TRY_AGAIN;
            }
        });
    }

    void close() {
        Optional.ofNullable(handler).ifPresent(Watch.Registration::close);
    }

    /**
     * Announces a change that is already stored. The future never fails, because one faulty instance must not prevent
     * all other instances from registering consumers.
     */
    CompletableFuture<Void> announce(String address) {
        Change change = new Change(address, new CompletableFuture<>());
        worker.execute(() -> {
            waiting.add(change);
            sendNextBatch();
        });
        return change.known();
    }

    private void sendNextBatch() {
        if (sending || waiting.isEmpty()) {
            return;
        }
        sending = true;
        List<Change> batch = new ArrayList<>();
        List<String> request = new ArrayList<>(List.of(id));
        long chars = 0;
        while (!waiting.isEmpty()) {
            chars += waiting.element().address().length() + 1;
            if (chars > MAX_BATCH_CHARS && !batch.isEmpty()) {
                break;
            }
            request.add(waiting.element().address());
            batch.add(waiting.remove());
        }
        long deadlineNanos = System.nanoTime() + MAX_WAIT.toNanos();
        var answers = membership.nodes().stream()
                .filter(other -> !other.equals(id))
                .map(other -> ask(other, request, deadlineNanos))
                .toArray(CompletableFuture<?>[]::new);
        var _ = CompletableFuture.allOf(answers)
                .whenCompleteAsync(
                        (done, failure) -> {
                            sending = false;
                            batch.forEach(change -> change.known().complete(null));
                            sendNextBatch();
                        },
                        worker);
    }

    /** Repeats the request until the instance has confirmed it, the instance has left, or the deadline has passed. */
    private CompletableFuture<Void> ask(String instance, List<String> request, long deadlineNanos) {
        ClusterMember member = membership.memberOf(instance).orElse(null);
        if (member == null) {
            return CompletableFuture.allOf();
        }
        long remainingNanos = deadlineNanos - System.nanoTime();
        if (remainingNanos <= 0) {
            Worker.LOG.log(
                    System.Logger.Level.WARNING,
                    "The Vert.x instance on node " + member.name() + " has not confirmed a change of consumers within "
                            + MAX_WAIT.toSeconds() + " seconds, and may still send to the previous consumers."
                            + " Check that node's connections, and whether its event loops are blocked.");
            return CompletableFuture.allOf();
        }
        return worker.start(
                        () -> call.withTimeout(Duration.ofNanos(remainingNanos)).on(member, request))
                // An instance has no handler if it runs release 0.5.0, or if it is leaving.
                .handle((answer, failure) -> failure == null
                        ? answer == CONFIRMED
                        : Worker.cause(failure) instanceof InvalidRequestException)
                .thenCompose(finished -> finished
                        ? CompletableFuture.allOf()
                        : CompletableFuture.completedFuture(instance)
                                .thenComposeAsync(again -> ask(again, request, deadlineNanos), worker::later));
    }
}
