package io.elastickv.embedded.internal.simulation;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedQueue;
import io.elastickv.api.QueueMessage;
import io.elastickv.api.Transaction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Enqueues, receives and settles the messages of one work queue, also in transactions. Consumers abandon some messages
 * and cancel some receives. When the cluster is healthy again, a listener must empty the queue without further help.
 */
final class QueueWorkload extends Workload {
    private static final String NAME = "jobs{a}";
    private static final Bytes OTHER_KEY = Bytes.utf8("last job{e}");
    private static final Duration VISIBILITY = Duration.ofMillis(700);

    private final List<Job> jobs = new ArrayList<>();
    private final List<DistributedQueue.Listener> listeners = new ArrayList<>();
    private final int maxDeliveries;

    /** The state of the queue after the final listener has started, or null while the state is being read. */
    private DistributedQueue.@Nullable Counts finalCounts;

    private @Nullable ClientLayer finalClient;
    private boolean counting;

    /** The history of one message. The message's value is its position in {@link #jobs}. */
    private static final class Job {
        final ServiceCall enqueue;
        final Set<Integer> deliveryNumbers = new HashSet<>();

        /** The acknowledgements that have not reported a stale delivery. */
        final List<ServiceCall> acknowledgements = new ArrayList<>();

        /** The stamp at which an acknowledgement has reported success. */
        long acknowledged = Long.MAX_VALUE;

        /** Whether the final listener has handled the message, which the listener then acknowledges. */
        boolean handled;

        Job(ServiceCall enqueue) {
            this.enqueue = enqueue;
        }
    }

    QueueWorkload(ServiceRun run, SplittableRandom random) {
        super(run, random);
        maxDeliveries = random.nextBoolean() ? 2 : 1_000;
    }

    private DistributedQueue<Long> queue(ClientLayer client) {
        return client.queues
                .queue(NAME, Codecs.int64())
                .withVisibilityTimeout(VISIBILITY)
                .withMaxDeliveries(maxDeliveries);
    }

    private Duration anyDelay() {
        return Duration.ofMillis(random.nextInt(3) == 0 ? random.nextInt(1_000) : 0);
    }

    @Override
    void startCall(ClientLayer client) {
        if (random.nextInt(5) < 2) {
            enqueue(client);
        } else {
            receive(client);
        }
    }

    private void enqueue(ClientLayer client) {
        long number = jobs.size();
        ServiceCall call = run.call(client, "enqueue of job " + number);
        jobs.add(new Job(call));
        DistributedQueue<Long> queue = queue(client);
        Duration delay = anyDelay();
        switch (random.nextInt(4)) {
            case 0 -> call.blocking(() -> queue.enqueue(number, delay), id -> {});
            case 1 ->
                transact(
                        call,
                        List.of(queue.storeKey(), OTHER_KEY),
                        number,
                        tx -> {
                            tx.enqueue(queue, number, delay);
                            return true;
                        },
                        done -> {});
            default -> call.async(() -> queue.enqueueAsync(number, delay), id -> {});
        }
    }

    /** Runs a queue operation in a transaction that also writes a key in another slot. */
    private void transact(
            ServiceCall call, List<Bytes> keys, long number, Predicate<Transaction> body, Consumer<Boolean> onSuccess) {
        if (!call.client.isUpgraded()) {
            call.withoutTimeout(); // The body waits for cluster version 3.
        }
        Function<Transaction, Bytes> whole = tx -> {
            tx.put(OTHER_KEY, bytes(number));
            return bytes(body.test(tx) ? 1 : 0);
        };
        Consumer<Bytes> decoded = result -> onSuccess.accept(result.equals(bytes(1)));
        if (random.nextBoolean()) {
            call.blocking(() -> call.client.store.blocking().transact(whole), decoded);
        } else {
            call.async(() -> call.client.store.async().transact(keys, whole), decoded);
        }
    }

    private void receive(ClientLayer client) {
        ServiceCall call = run.call(client, "receive").withoutTimeout();
        int maxMessages = 1 + random.nextInt(3);
        Duration timeout = Duration.ofMillis(random.nextBoolean() ? 0 : random.nextInt(2_000));
        long giveUpNanos = random.nextInt(5) == 0 ? random.nextLong(20 * MILLI) : -1;
        call.async(
                () -> {
                    CompletableFuture<List<QueueMessage<Long>>> received =
                            queue(client).receiveAsync(maxMessages, timeout);
                    if (giveUpNanos >= 0) {
                        client.scheduler.schedule(giveUpNanos, () -> received.complete(List.of()));
                    }
                    return received;
                },
                messages -> messages.forEach(message -> {
                    delivered(message, call.began);
                    Duration work = random.nextInt(5) == 0 ? VISIBILITY.multipliedBy(2) : anyDelay();
                    client.scheduler.schedule(work.toNanos(), () -> settle(client, message));
                }));
    }

    /** @param since the stamp of a moment before the receive began */
    private Job delivered(QueueMessage<Long> message, long since) {
        Job job = jobs.get(message.value().intValue());
        if (job.acknowledged < since) {
            run.violated("queue", "job " + message.value() + " was delivered after its acknowledgement");
        }
        // Requeuing a dead letter resets the number of deliveries.
        if (!job.deliveryNumbers.add(message.deliveries()) && finalClient == null) {
            run.violated("queue", "two consumers got delivery " + message.deliveries() + " of job " + message.value());
        }
        if (message.deliveries() > 1) {
            run.reached(ServiceSituation.MESSAGE_DELIVERED_AGAIN);
        }
        return job;
    }

    private void settle(ClientLayer client, QueueMessage<Long> message) {
        if (client.closing || finalClient != null) {
            return;
        }
        switch (random.nextInt(7)) {
            case 0 -> run.trace(() -> client + " abandons job " + message.value());
            case 1 ->
                run.call(client, "rejection of job " + message.value())
                        .async(() -> message.rejectAsync(anyDelay()), valid -> {});
            case 2 ->
                run.call(client, "extension of job " + message.value())
                        .async(() -> message.extendAsync(anyDelay().plusMillis(1)), valid -> settle(client, message));
            default -> acknowledge(client, message, random.nextInt(3) == 0);
        }
    }

    private void acknowledge(ClientLayer client, QueueMessage<Long> message, boolean inTransaction) {
        Job job = jobs.get(message.value().intValue());
        ServiceCall call = run.call(client, "acknowledgement of job " + message.value());
        job.acknowledgements.add(call);
        Consumer<Boolean> answered = valid -> {
            if (!valid) {
                job.acknowledgements.remove(call);
                run.reached(ServiceSituation.STALE_ACKNOWLEDGEMENT);
            } else if (job.acknowledged != Long.MAX_VALUE) {
                run.violated("queue", "job " + message.value() + " was acknowledged twice");
            } else {
                job.acknowledged = call.ended;
            }
        };
        if (inTransaction) {
            transact(call, List.of(OTHER_KEY), message.value(), tx -> tx.acknowledge(message), answered);
        } else {
            call.async(message::acknowledgeAsync, answered);
        }
    }

    @Override
    void readFinalState(ClientLayer client) {
        finalClient = client;
        long since = run.stamp();
        DistributedQueue<Long> queue = queue(client).withMaxDeliveries(Integer.MAX_VALUE);
        client.scheduler.execute(() ->
                listeners.add(queue.listen(4, message -> delivered(message, since).handled = true)));
    }

    /** Counts the messages and requeues the dead letters. Neither wakes the listener unless there are dead letters. */
    @Override
    @Nullable
    String unmetCondition() {
        DistributedQueue.Counts counts = finalCounts;
        if (counts != null && counts.size() + counts.deadLetters() == 0) {
            return null;
        }
        if (!counting) {
            counting = true;
            ClientLayer client = Objects.requireNonNull(finalClient);
            run.call(client, "count of the jobs")
                    .blocking(
                            () -> {
                                DistributedQueue.Counts found = queue(client).counts();
                                if (found.deadLetters() > 0) {
                                    queue(client).requeueDeadLetters();
                                }
                                return found;
                            },
                            found -> {
                                finalCounts = found;
                                counting = false;
                            });
        }
        return "messages are stuck in the queue: " + counts;
    }

    @Override
    void stop() {
        run.call(Objects.requireNonNull(finalClient), "close of the listener")
                .blocking(
                        () -> {
                            listeners.forEach(DistributedQueue.Listener::close);
                            return true;
                        },
                        closed -> {});
    }

    @Override
    void check() {
        for (Job job : jobs) {
            if (job.enqueue.result == ServiceCall.Result.NOT_APPLIED && !job.deliveryNumbers.isEmpty()) {
                throw new Violation("queue", "a message was delivered although " + job.enqueue + " had no effect");
            }
            if (job.enqueue.result == ServiceCall.Result.OK
                    && !job.handled
                    && job.acknowledgements.stream().allMatch(call -> call.result == ServiceCall.Result.NOT_APPLIED)) {
                throw new Violation("queue", "the message of " + job.enqueue + " was lost without an acknowledgement");
            }
        }
    }
}
