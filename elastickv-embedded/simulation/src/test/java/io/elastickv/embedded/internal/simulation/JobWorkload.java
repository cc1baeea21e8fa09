package io.elastickv.embedded.internal.simulation;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedQueue;
import io.elastickv.api.DistributedQueue.Enqueued;
import io.elastickv.api.EnqueueOptions;
import io.elastickv.api.KeySlot;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.QueueMessage;
import io.elastickv.api.Transaction;
import io.elastickv.embedded.internal.client.PartitionSource;
import io.elastickv.embedded.internal.client.RangeFormat;
import io.elastickv.embedded.internal.client.StoreRange;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Uses a queue with a size limit, deduplication keys, cancellations and single requeues, also in transactions. When all
 * messages have been cancelled at the end, the queue must have no entry except its head.
 */
final class JobWorkload extends Workload {
    private static final String NAME = "tasks{b}";
    private static final int MAX_SIZE = 6;
    private static final Duration PARKED = Duration.ofDays(1);

    /** The messages whose enqueue has succeeded, by their IDs. */
    private final Map<Long, Job> jobs = new LinkedHashMap<>();

    /** The acknowledgements and cancellations by message ID, without those that have returned false. */
    private final Map<Long, List<ServiceCall>> removals = new LinkedHashMap<>();

    private long lastValue;
    private boolean finished;

    /** @param heldKey the deduplication key if the message is delayed too long to become a dead letter, or null */
    private record Job(
            long id, long value, boolean limited, @Nullable String heldKey) {}

    JobWorkload(ServiceRun run, SplittableRandom random) {
        super(run, random);
    }

    private static DistributedQueue<Long> queue(ClientLayer client) {
        return client.queues
                .queue(NAME, Codecs.int64())
                .withVisibilityTimeout(Duration.ofMillis(700))
                .withMaxDeliveries(2)
                .withMaxSize(MAX_SIZE);
    }

    private List<ServiceCall> removalsOf(long id) {
        return removals.computeIfAbsent(id, any -> new ArrayList<>());
    }

    private boolean isCertainlyStored(long id) {
        return jobs.containsKey(id)
                && removalsOf(id).stream().allMatch(call -> call.result == ServiceCall.Result.NOT_APPLIED);
    }

    private boolean wasRemovedBefore(long id, long stamp) {
        return removalsOf(id).stream().anyMatch(call -> call.result == ServiceCall.Result.OK && call.ended < stamp);
    }

    @Override
    void startCall(ClientLayer client) {
        int choice = random.nextInt(10);
        if (choice < 4 || jobs.isEmpty()) {
            enqueue(client);
        } else if (choice < 7) {
            receive(client);
        } else {
            List<Long> ids = List.copyOf(jobs.keySet());
            List<Long> stored = ids.stream().filter(this::isCertainlyStored).toList();
            long id = anyOf(stored.isEmpty() || random.nextInt(4) == 0 ? ids : stored);
            if (choice < 9) {
                cancel(client, id);
            } else {
                run.call(client, "requeue of message " + id)
                        .blocking(() -> queue(client).requeueDeadLetter(id), requeued -> {});
            }
        }
    }

    /** Chooses between an operation of the queue and the same operation in a transaction. */
    private <R> Supplier<CompletableFuture<R>> anyForm(
            ServiceCall call, Supplier<CompletableFuture<R>> direct, Function<Transaction, R> body) {
        if (random.nextInt(3) > 0 || !call.client.isUpgraded()) {
            return direct;
        }
        List<Bytes> declared = random.nextBoolean() ? List.of(queue(call.client).storeKey()) : List.of();
        return () -> call.client.store.async().transact(declared, body);
    }

    private void enqueue(ClientLayer client) {
        long value = ++lastValue;
        if (!client.isUpgraded() && value <= MAX_SIZE) {
            // These messages have the format of cluster version 3, which has no size limit.
            Duration delay = random.nextBoolean() ? PARKED : Duration.ZERO;
            run.call(client, "unlimited enqueue of task " + value)
                    .async(
                            () -> client.queues.queue(NAME, Codecs.int64()).enqueueAsync(value, delay),
                            id -> added(new Job(id, value, false, null)));
            return;
        }
        String key = random.nextBoolean() ? "key " + random.nextInt(2) : null;
        boolean parked = random.nextInt(4) == 0;
        EnqueueOptions delayed = EnqueueOptions.defaults().delay(parked ? PARKED : Duration.ZERO);
        EnqueueOptions options = key == null ? delayed : delayed.deduplicate(key);
        ServiceCall call = run.call(client, "enqueue of task " + value + " with " + key);
        Supplier<CompletableFuture<Enqueued>> enqueue = anyForm(
                call,
                () -> queue(client).enqueueAsync(value, options),
                tx -> tx.enqueue(queue(client), value, options));
        call.async(
                () -> enqueue.get().thenApply(Optional::of).exceptionally(JobWorkload::emptyIfFull),
                result -> result.ifPresent(enqueued -> {
                    if (!enqueued.duplicate()) {
                        added(new Job(enqueued.id(), value, true, parked ? key : null));
                    } else if (key == null || wasRemovedBefore(enqueued.id(), call.began)) {
                        run.violated("jobs", call + " was a duplicate of a message that held no key");
                    }
                }));
    }

    private static Optional<Enqueued> emptyIfFull(Throwable failure) {
        Throwable cause = Futures.cause(failure);
        if (cause instanceof OverloadedException && cause.getMessage().contains("size limit of " + MAX_SIZE)) {
            return Optional.empty();
        }
        throw new CompletionException(cause);
    }

    private void added(Job job) {
        if (jobs.put(job.id, job) != null) {
            run.violated("jobs", "two messages got the ID " + job.id);
        }
        List<Job> stored = jobs.values().stream()
                .filter(each -> isCertainlyStored(each.id))
                .toList();
        if (stored.stream().filter(Job::limited).count() > MAX_SIZE) {
            run.violated("jobs", "the queue exceeds its size limit with " + stored);
        }
        if (job.heldKey != null
                && stored.stream()
                                .filter(each -> job.heldKey.equals(each.heldKey))
                                .count()
                        > 1) {
            run.violated("jobs", "two messages hold one deduplication key in " + stored);
        }
    }

    private void cancel(ClientLayer client, long id) {
        ServiceCall call = run.call(client, "cancellation of message " + id);
        // A leader that does not know of the upgrade yet may move an old message while a cancellation looks for it.
        boolean mustFind = jobs.get(id).limited || run.clients().stream().allMatch(ClientLayer::isUpgraded);
        remove(call, id, anyForm(call, () -> queue(client).cancelAsync(id), tx -> tx.cancel(queue(client), id)), () -> {
            if (mustFind && isCertainlyStored(id)) {
                run.violated("jobs", call + " did not find the message");
            }
        });
    }

    private void remove(ServiceCall call, long id, Supplier<CompletableFuture<Boolean>> removal, Runnable ifFalse) {
        removalsOf(id).add(call);
        call.async(removal, removed -> {
            if (!removed) {
                removalsOf(id).remove(call);
                ifFalse.run();
            } else if (wasRemovedBefore(id, call.ended)) {
                run.violated("jobs", "message " + id + " was removed twice");
            }
        });
    }

    private void receive(ClientLayer client) {
        ServiceCall call = run.call(client, "receive of tasks").withoutTimeout();
        call.async(() -> queue(client).receiveAsync(2, Duration.ZERO), messages -> {
            for (QueueMessage<Long> message : messages) {
                Job job = jobs.get(message.id());
                if (wasRemovedBefore(message.id(), call.began) || (job != null && job.value != message.value())) {
                    run.violated("jobs", call + " got the removed or wrong " + message);
                }
                if (!client.closing && !finished) {
                    settle(client, message);
                }
            }
        });
    }

    private void settle(ClientLayer client, QueueMessage<Long> message) {
        switch (random.nextInt(4)) {
            case 0 -> run.trace(() -> client + " abandons " + message);
            case 1 ->
                run.call(client, "rejection of " + message)
                        .async(() -> message.rejectAsync(Duration.ZERO, "failed"), valid -> {});
            default ->
                remove(
                        run.call(client, "acknowledgement of " + message),
                        message.id(),
                        message::acknowledgeAsync,
                        () -> {});
        }
    }

    @Override
    void readFinalState(ClientLayer client) {
        finished = true;
        run.call(client, "cancellation of all tasks").withoutTimeout().blocking(() -> cancelAll(client), leftovers -> {
            if (leftovers.stream().anyMatch(name -> name[0] != 'h')) {
                run.violated(
                        "jobs",
                        "the empty queue has the entries "
                                + leftovers.stream().map(name -> (char) name[0]).toList());
            }
        });
    }

    /** Cancels all messages, and returns the entries that remain. */
    private List<byte[]> cancelAll(ClientLayer client) {
        List<Long> ids = entries(client).stream()
                .filter(name -> name[0] == 'm')
                .map(name -> ByteBuffer.wrap(name).getLong(1))
                .toList();
        if (jobs.keySet().stream().anyMatch(id -> isCertainlyStored(id) && !ids.contains(id))) {
            run.violated("jobs", "a message was lost; the queue has only " + ids);
        }
        ids.forEach(queue(client)::cancel);
        return entries(client);
    }

    /** Returns the part of each of the queue's keys that follows the queue's name. */
    private static List<byte[]> entries(ClientLayer client) {
        int slot = KeySlot.of(Bytes.utf8(NAME));
        byte[] name = ByteWriter.encode(out -> out.putBytes(Bytes.utf8(NAME).toByteArray()));
        byte[] prefix = HiddenKeys.prefix(HiddenKeys.QUEUE, slot, name).toByteArray();
        return new StoreRange<>(
                        client.store, new PartitionSource(slot), new RangeFormat<>(prefix, Codecs.bytes(), Map::entry))
                .list(1_000).stream()
                        .map(entry -> HiddenKeys.nameOf(entry.getKey()))
                        .map(whole -> Arrays.copyOfRange(whole, name.length, whole.length))
                        .toList();
    }
}
