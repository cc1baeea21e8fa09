package io.elastickv.embedded.internal.simulation;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MICRO;

import java.util.Arrays;
import java.util.SplittableRandom;

/**
 * A network that drops, delays, duplicates and reorders messages, and cuts links in one or both directions. Endpoints
 * are numbered from 0, with the nodes first and the clients after them.
 */
final class Network {

    private static final long BULK_NANOS_PER_BYTE = 10 * MICRO;
    private static final long MAX_BULK_QUEUE_NANOS = 40_000 * MICRO;

    private final VirtualTime time;
    private final SplittableRandom random;
    private final boolean[][] cut;
    private final long usualDelayNanos;
    private final long[][] bulkIdleAtNanos;

    double dropRate;
    double duplicateRate;
    long maxDelayNanos;
    long messages;

    Network(VirtualTime time, SplittableRandom random, int ends, long usualDelayNanos) {
        this.time = time;
        this.random = random;
        this.cut = new boolean[ends][ends];
        this.bulkIdleAtNanos = new long[ends][ends];
        this.usualDelayNanos = usualDelayNanos;
        this.maxDelayNanos = usualDelayNanos;
    }

    /** Sends a message between replicas. The message may be lost, delayed, duplicated or overtaken. */
    void send(int from, int to, Runnable delivery) {
        messages++;
        if (isLost(from, to)) {
            return;
        }
        time.after(delay(), delivery);
        if (duplicateRate > 0 && random.nextDouble() < duplicateRate) {
            time.after(delay() * (1 + random.nextInt(8)), delivery);
        }
    }

    /**
     * Sends a message on the bulk connection, which is slow, preserves order, and is shared by all groups of a node.
     *
     * @return false if the queue of the connection is full
     */
    boolean sendBulk(int from, int to, int bytes, Runnable delivery) {
        long queuedNanos = Math.max(0, bulkIdleAtNanos[from][to] - time.now());
        if (queuedNanos > MAX_BULK_QUEUE_NANOS) {
            return false;
        }
        messages++;
        queuedNanos += bytes * BULK_NANOS_PER_BYTE;
        bulkIdleAtNanos[from][to] = time.now() + queuedNanos;
        if (!isLost(from, to)) {
            time.after(queuedNanos + usualDelayNanos, delivery);
        }
        return true;
    }

    /**
     * Sends a client's request or a response. The network never duplicates these messages, because a client relies on
     * knowing how many attempts it has sent.
     */
    void call(int from, int to, Runnable delivery) {
        messages++;
        if (!isLost(from, to)) {
            time.after(delay(), delivery);
        }
    }

    private boolean isLost(int from, int to) {
        return cut[from][to] || (dropRate > 0 && random.nextDouble() < dropRate);
    }

    private long delay() {
        long most = random.nextInt(8) == 0 ? maxDelayNanos : Math.min(maxDelayNanos, usualDelayNanos) / 4;
        return 20 * MICRO + random.nextLong(most);
    }

    void setCut(int from, int to, boolean value) {
        cut[from][to] = value;
    }

    void isolate(int end, boolean value) {
        for (int i = 0; i < cut.length; i++) {
            cut[i][end] = value;
            cut[end][i] = value;
        }
    }

    /** Splits the nodes and clients into two partitions. Each bit of {@code sides} selects the side of one endpoint. */
    void halve(long sides) {
        for (int i = 0; i < cut.length; i++) {
            for (int j = 0; j < cut.length; j++) {
                cut[i][j] = (sides >>> i & 1) != (sides >>> j & 1);
            }
        }
    }

    void reconnect() {
        for (boolean[] row : cut) {
            Arrays.fill(row, false);
        }
    }

    void heal() {
        reconnect();
        dropRate = 0;
        duplicateRate = 0;
        maxDelayNanos = usualDelayNanos;
    }
}
