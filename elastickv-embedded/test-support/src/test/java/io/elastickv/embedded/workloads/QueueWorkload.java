package io.elastickv.embedded.workloads;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedQueue;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.NotAppliedException;
import io.elastickv.api.OutcomeUnknownException;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.QueueMessage;
import io.elastickv.api.UnavailableException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Produces and consumes the messages of a work queue, also in transactions. No enqueued message may be lost or stay in
 * the queue forever, and no acknowledged message may be delivered again.
 */
public final class QueueWorkload extends Workload {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final Bytes LAST_JOB = Bytes.utf8("last job");

    /** Producers pause at this backlog, so that the final check can empty the queue quickly. */
    private static final int MAX_BACKLOG = 2_000;

    private final AtomicLong numbers = new AtomicLong();
    private final AtomicLong redeliveries = new AtomicLong();
    private final Set<Long> enqueued = ConcurrentHashMap.newKeySet();
    private final Set<Long> refused = ConcurrentHashMap.newKeySet();
    private final Set<Long> delivered = ConcurrentHashMap.newKeySet();
    private final Set<Long> perhapsAcknowledged = ConcurrentHashMap.newKeySet();

    /** For each message, the time at which an acknowledgement reported success. */
    private final Map<Long, Long> acknowledgedNanos = new ConcurrentHashMap<>();

    public QueueWorkload(List<ElastickvNode> nodes, long seed) {
        super(nodes, seed);
        repeat(2, this::produce);
        repeat(3, (node, random) -> {
            for (QueueMessage<Long> message : receive(node, 1 + random.nextInt(4))) {
                switch (random.nextInt(12)) {
                    case 0 -> message.reject(Duration.ofMillis(random.nextInt(200)));
                    // The consumer abandons the message, which must be delivered again after the new timeout.
                    case 1 -> message.extend(Duration.ofMillis(1 + random.nextInt(500)));
                    default -> acknowledge(node, message, random.nextInt(4) == 0);
                }
            }
        });
    }

    private static DistributedQueue<Long> queue(ElastickvNode node) {
        return node.queue("jobs", Codecs.int64())
                .withVisibilityTimeout(Duration.ofSeconds(2))
                .withMaxDeliveries(3);
    }

    private void produce(ElastickvNode node, SplittableRandom random) {
        if (enqueued.size() - delivered.size() > MAX_BACKLOG) {
            return;
        }
        long number = numbers.incrementAndGet();
        Duration delay = Duration.ofMillis(random.nextInt(5) == 0 ? random.nextInt(500) : 0);
        try {
            if (random.nextInt(4) == 0) {
                node.store().transact(tx -> {
                    tx.put(LAST_JOB, Codecs.int64().encode(number));
                    return tx.enqueue(queue(node), number, delay);
                });
            } else {
                queue(node).enqueue(number, delay);
            }
            enqueued.add(number);
        } catch (NotAppliedException e) {
            refused.add(number);
            throw e;
        }
    }

    private List<QueueMessage<Long>> receive(ElastickvNode node, int maxMessages) {
        long beganNanos = System.nanoTime();
        List<QueueMessage<Long>> messages = queue(node).receive(maxMessages, Duration.ofMillis(500));
        for (QueueMessage<Long> message : messages) {
            Long acknowledged = acknowledgedNanos.get(message.value());
            expect(
                    acknowledged == null || acknowledged - beganNanos >= 0,
                    "job " + message.value() + " was delivered after its acknowledgement");
            if (!delivered.add(message.value())) {
                redeliveries.incrementAndGet();
            }
        }
        return messages;
    }

    private void acknowledge(ElastickvNode node, QueueMessage<Long> message, boolean inTransaction) {
        try {
            if (inTransaction ? node.store().<Boolean>transact(tx -> tx.acknowledge(message)) : message.acknowledge()) {
                expect(
                        acknowledgedNanos.put(message.value(), System.nanoTime()) == null,
                        "job " + message.value() + " was acknowledged twice");
            }
        } catch (OutcomeUnknownException e) {
            perhapsAcknowledged.add(message.value());
        }
    }

    /** Processes the available messages and requeues the dead letters. Returns whether the queue was empty. */
    private boolean drain(ElastickvNode node) {
        try {
            DistributedQueue.Counts counts = queue(node).counts();
            if (counts.size() + counts.deadLetters() == 0) {
                return true;
            }
            queue(node).requeueDeadLetters();
            receive(node, 16).forEach(message -> acknowledge(node, message, false));
        } catch (UnavailableException | OverloadedException | OutcomeUnknownException e) {
            System.out.println("the queue is emptied further after " + e);
        }
        return false;
    }

    @Override
    long check(ElastickvNode node) {
        long deadlineNanos = System.nanoTime() + PATIENCE.toNanos();
        boolean empty = false;
        while (!empty && System.nanoTime() - deadlineNanos < 0) {
            empty = drain(node);
        }
        expect(empty, "messages are stuck in the queue");
        for (long number : enqueued) {
            expect(
                    acknowledgedNanos.containsKey(number) || perhapsAcknowledged.contains(number),
                    "job " + number + " was lost");
        }
        refused.forEach(number -> expect(!delivered.contains(number), "the refused job " + number + " was delivered"));
        // In a short run, the faults may refuse every enqueue, so the attempts count as events.
        return numbers.get();
    }

    @Override
    public String toString() {
        return acknowledgedNanos.size() + " acknowledged, " + redeliveries + " redeliveries, "
                + perhapsAcknowledged.size() + " acknowledgements of unknown outcome";
    }
}
