package io.elastickv.embedded.internal.simulation;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedQueue;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.QueueMessage;
import io.elastickv.embedded.internal.common.Futures;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Opens and closes listeners whose codecs and handlers are slow, fail, or settle their messages themselves. Under
 * faults, no job may be lost, and a job may be done twice only after a warning or the end of a process.
 *
 * <p>The run ends with a round of jobs on a healthy cluster, which only refuses some requests. In that round, every job
 * must be done exactly once, and every delivery must reach the application.
 */
final class ListenerWorkload extends Workload {
    private static final String LOST = "listener loses a job";
    private static final String REPEATED = "listener repeats a job";
    private static final String WASTED = "listener wastes a delivery";

    private static final String NAME = "mails{a}";
    private static final Duration VISIBILITY = Duration.ofMillis(1_500);
    private static final int MAX_LISTENERS = 3;
    private static final int JOBS_OF_LAST_ROUND = 10;

    /** What the application does with a job. Each failure happens only at the first attempt. */
    private enum Behavior {
        RETURNS,
        IS_SLOW,
        DECODES_SLOWLY,
        FAILS_TO_DECODE,
        THROWS,
        POSTPONES,
        ACKNOWLEDGES,
        EXTENDS,
        ACKNOWLEDGES_IN_TRANSACTION
    }

    /** A run of a handler that has done its job. */
    private record Completion(ClientLayer client, QueueMessage<Long> message) {}

    private static final class Job {
        final Behavior behavior;
        final boolean ofLastRound;
        final List<Completion> completions = new ArrayList<>();
        boolean enqueued;

        /** The number of deliveries that have failed in the codec or reached a handler. */
        int attempts;

        Job(Behavior behavior, boolean ofLastRound) {
            this.behavior = behavior;
            this.ofLastRound = ofLastRound;
        }
    }

    private record Open(ClientLayer client, DistributedQueue.Listener listener) {}

    private final List<Job> jobs = new ArrayList<>();
    private final List<Open> listeners = new ArrayList<>();
    private @Nullable ClientLayer finalClient;
    private boolean lastRoundBegan;
    private boolean counting;
    private boolean drained;

    ListenerWorkload(ServiceRun run, SplittableRandom random) {
        super(run, random);
    }

    private DistributedQueue<Long> queue(ClientLayer client) {
        Codec<Long> codec = Codecs.of("Job", Workload::bytes, bytes -> decode(client, bytes));
        return client.queues
                .queue(NAME, codec)
                .withVisibilityTimeout(VISIBILITY)
                .withRetryDelay(Duration.ofMillis(5))
                .withMaxDeliveries(Integer.MAX_VALUE);
    }

    @Override
    void startCall(ClientLayer client) {
        listeners.removeIf(open -> !open.client.isAlive() || open.client.closing);
        if (listeners.isEmpty() || (random.nextInt(4) == 0 && listeners.size() < MAX_LISTENERS)) {
            listen(client);
        } else if (random.nextInt(6) == 0) {
            close(listeners.remove(random.nextInt(listeners.size())));
        } else {
            enqueue(client, false);
        }
    }

    private void enqueue(ClientLayer client, boolean ofLastRound) {
        long number = jobs.size();
        Job job = new Job(anyOf(List.of(Behavior.values())), ofLastRound);
        jobs.add(job);
        run.call(client, "enqueue of job " + number + ", which " + job.behavior)
                .async(() -> queue(client).enqueueAsync(number), id -> job.enqueued = true);
    }

    private void listen(ClientLayer client) {
        int concurrency = 2 + random.nextInt(3);
        client.scheduler.execute(() ->
                listeners.add(new Open(client, queue(client).listen(concurrency, message -> handle(client, message)))));
    }

    private void close(Open open) {
        run.call(open.client, "close of a listener")
                .blocking(
                        () -> {
                            open.listener.close();
                            return true;
                        },
                        closed -> {});
    }

    private Long decode(ClientLayer client, Bytes bytes) {
        int number = Integer.parseInt(bytes.toUtf8());
        Job job = jobs.get(number);
        if (job.behavior == Behavior.FAILS_TO_DECODE && job.attempts == 0) {
            job.attempts++;
            throw new ApplicationError();
        }
        if (job.behavior == Behavior.DECODES_SLOWLY) {
            client.sleep(random.nextLong(2 * VISIBILITY.toNanos()));
        }
        return (long) number;
    }

    private void handle(ClientLayer client, QueueMessage<Long> message) {
        Job job = jobs.get(message.value().intValue());
        run.trace(() -> client + " handles delivery " + message.deliveries() + " of job " + message.value());
        boolean first = ++job.attempts == 1;
        // The listener may have returned a message while the codec was failing, so fewer deliveries are possible.
        if (job.ofLastRound && message.deliveries() > job.attempts) {
            run.violated(
                    WASTED,
                    "attempt " + job.attempts + " at job " + message.value() + " is delivery " + message.deliveries());
        }
        switch (job.behavior) {
            case IS_SLOW -> client.sleep(VISIBILITY.toNanos() + random.nextLong(VISIBILITY.toNanos()));
            case THROWS -> {
                if (first) {
                    throw new ApplicationError();
                }
            }
            case POSTPONES -> {
                if (first) {
                    Futures.ignore(message.rejectAsync(Duration.ofMillis(50)), "postponing a job");
                    client.sleep(random.nextLong(100 * MILLI));
                    return;
                }
            }
            case EXTENDS -> Futures.ignore(message.extendAsync(VISIBILITY.multipliedBy(2)), "extending a job");
            case ACKNOWLEDGES -> Futures.ignore(message.acknowledgeAsync(), "acknowledging a job");
            default -> {}
        }
        job.completions.add(new Completion(client, message));
        if (job.behavior == Behavior.ACKNOWLEDGES_IN_TRANSACTION) {
            acknowledgeInTransaction(client, message);
        }
    }

    private void acknowledgeInTransaction(ClientLayer client, QueueMessage<Long> message) {
        try {
            client.store.blocking().transact(tx -> tx.acknowledge(message));
        } catch (ElastickvException e) {
            run.trace(() -> client + " leaves the acknowledgement of job " + message.value() + " to the listener");
        }
    }

    @Override
    void readFinalState(ClientLayer client) {
        finalClient = client;
        listeners.removeIf(open -> !open.client.isAlive() || open.client.closing);
        if (listeners.isEmpty()) {
            listen(client);
        }
    }

    @Override
    @Nullable
    String unmetCondition() {
        if (drained && !lastRoundBegan) {
            beginLastRound();
        } else if (!drained && !counting) {
            counting = true;
            ClientLayer client = Objects.requireNonNull(finalClient);
            boolean allEnqueued = jobs.stream().allMatch(job -> job.enqueued || !job.ofLastRound);
            run.call(client, "count of the mails")
                    .then(() -> counting = false)
                    .blocking(() -> queue(client).counts(), counts -> drained = allEnqueued && counts.size() == 0);
        }
        return drained ? null : "the listeners have not emptied their queue";
    }

    /** Enqueues jobs for the open listeners and for a new listener, which is closed in the middle of its work. */
    private void beginLastRound() {
        lastRoundBegan = true;
        drained = false;
        ClientLayer client = anyOf(run.clients());
        listen(client);
        for (int i = 0; i < JOBS_OF_LAST_ROUND; i++) {
            enqueue(client, true);
        }
        refuseOnceEnqueued(client);
        client.scheduler.schedule(
                50 * MILLI + random.nextLong(500 * MILLI), () -> close(listeners.remove(listeners.size() - 1)));
    }

    private void refuseOnceEnqueued(ClientLayer client) {
        if (jobs.stream().allMatch(job -> job.enqueued || !job.ofLastRound)) {
            run.requestFaults.keepRefusing(NAME);
        } else {
            client.scheduler.schedule(MILLI, () -> refuseOnceEnqueued(client));
        }
    }

    @Override
    void stop() {
        listeners.forEach(this::close);
    }

    @Override
    void check() {
        for (int number = 0; number < jobs.size(); number++) {
            Job job = jobs.get(number);
            String name = "job " + number + ", which " + job.behavior + ",";
            if (job.enqueued && job.completions.isEmpty()) {
                throw new Violation(LOST, name + " was deleted, but no handler has done the job");
            }
            long unexplained = job.completions.stream()
                    .filter(each -> job.ofLastRound || !isExplained(each))
                    .count();
            if (unexplained > 1) {
                throw new Violation(REPEATED, name + " was done " + job.completions.size() + " times");
            }
            if (job.completions.size() > 1) {
                run.reached(ServiceSituation.LISTENER_COULD_NOT_PREVENT_REPEAT);
            }
        }
    }

    private boolean isExplained(Completion completion) {
        return !completion.client.isAlive() || run.simulation.oracle.warnedAbout.contains(completion.message);
    }
}
