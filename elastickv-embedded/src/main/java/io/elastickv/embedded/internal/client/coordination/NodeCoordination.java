package io.elastickv.embedded.internal.client.coordination;

import io.elastickv.api.Bytes;
import io.elastickv.api.Coordination;
import io.elastickv.api.DistributedLatch;
import io.elastickv.api.DistributedSemaphore;
import io.elastickv.api.Election;
import io.elastickv.api.FencedLock;
import io.elastickv.api.FencedReadWriteLock;
import io.elastickv.api.Grant;
import io.elastickv.api.KeySlot;
import io.elastickv.api.Watch;
import io.elastickv.embedded.internal.client.ApiMapping;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.command.CoordinationAnswer;
import io.elastickv.embedded.internal.command.CoordinationQuery;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The {@link Coordination} of a node. Thread-safe. */
public final class NodeCoordination {
    private static final Logger LOG = LoggerFactory.getLogger(NodeCoordination.class);
    private static final Duration DEFAULT_LEASE = Duration.ofSeconds(10);
    private static final long CLOSE_NANOS = 2_000_000_000L;

    private final String node;
    private final Store store;
    private final Tickets tickets;
    private final Function<Bytes, Watch<Bytes, Bytes>> watches;
    private final Map<ThreadLock.Holder, ThreadLock.Hold> holds = new ConcurrentHashMap<>();
    private final Set<Candidacy> candidacies = ConcurrentHashMap.newKeySet();

    public NodeCoordination(String node, Store store, Function<Bytes, Watch<Bytes, Bytes>> watches) {
        this.node = node;
        this.store = store;
        this.tickets = new Tickets(store, node);
        this.watches = watches;
    }

    public Coordination view() {
        return new WithLease(DEFAULT_LEASE);
    }

    /** Resigns and gives all back, while the node still reaches the cluster. */
    public void close() {
        long deadlineNanos = System.nanoTime() + CLOSE_NANOS;
        candidacies.forEach(Candidacy::resign);
        candidacies.forEach(candidacy -> candidacy.awaitEnd(deadlineNanos - System.nanoTime()));
        try {
            tickets.close().get(CLOSE_NANOS, TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException e) {
            LOG.debug(
                    "node {}: could not release all locks and permits; they are freed when their leases expire",
                    node,
                    e);
        }
    }

    private record Sides(FencedLock readLock, FencedLock writeLock) implements FencedReadWriteLock {}

    /** @param one what is wanted for one permit */
    private record Permits(Tickets tickets, Tickets.Wanted one) implements DistributedSemaphore {
        @Override
        public Grant acquire(int permits) throws InterruptedException {
            return tryAcquire(permits, Duration.ofNanos(Tickets.FOR_EVER_NANOS)).orElseThrow();
        }

        @Override
        public Optional<Grant> tryAcquire(int permits, Duration wait) throws InterruptedException {
            checkPermits(permits, one.capacity() / one.permits());
            return tickets.acquire(
                            new Tickets.Wanted(one.name(), permits * one.permits(), one.capacity(), one.lease()),
                            TimeUnit.NANOSECONDS.convert(wait))
                    .map(Grant.class::cast);
        }
    }

    private static void checkPermits(int permits, int most) {
        if (permits < 1 || permits > most) {
            throw new IllegalArgumentException("permits = " + permits + ": must be within 1-" + most);
        }
    }

    private final class WithLease implements Coordination {
        private final Duration lease;

        WithLease(Duration lease) {
            this.lease = lease;
        }

        private Tickets.Wanted wanted(String name, int permits, int capacity) {
            ApiMapping.checkName(name);
            return new Tickets.Wanted(name, permits, capacity, lease);
        }

        private Tickets.Wanted exclusive(String name) {
            return wanted(name, Tickets.LOCK_PERMITS, Tickets.LOCK_PERMITS);
        }

        @Override
        public Coordination withLease(Duration other) {
            if (other.compareTo(Duration.ofSeconds(1)) < 0 || other.compareTo(Duration.ofDays(1)) > 0) {
                throw new IllegalArgumentException("lease = " + other + ": must be between 1 second and 1 day");
            }
            return new WithLease(other);
        }

        @Override
        public FencedReadWriteLock readWriteLock(String name) {
            return new Sides(
                    new ThreadLock(tickets, wanted(name, 1, Tickets.LOCK_PERMITS), holds),
                    new ThreadLock(tickets, exclusive(name), holds));
        }

        @Override
        public DistributedSemaphore mutex(String name) {
            return new Permits(tickets, exclusive(name));
        }

        @Override
        public DistributedSemaphore semaphore(String name, int permits) {
            checkPermits(permits, Integer.MAX_VALUE);
            return new Permits(tickets, wanted(name, 1, permits));
        }

        @Override
        public DistributedLatch latch(String name, long count) {
            ApiMapping.checkName(name);
            if (count < 0) {
                throw new IllegalArgumentException("count = " + count + ": must not be negative");
            }
            Bytes key = CounterLatch.keyOf(name);
            return new CounterLatch(store.blocking(), key, watches.apply(key), count);
        }

        @Override
        public Election elect(String name, Election.Listener listener) {
            Candidacy candidacy = new Candidacy(
                    node, tickets, exclusive(name), Objects.requireNonNull(listener), candidacies::remove);
            candidacies.add(candidacy);
            candidacy.start();
            return candidacy;
        }

        @Override
        public Optional<String> holder(String name) {
            byte[] encoded = ApiMapping.checkName(name);
            CoordinationAnswer.Turn first = store.await(
                    false,
                    here -> here.read(
                            new CoordinationQuery.Turn(KeySlot.of(encoded), encoded, 0),
                            CoordinationAnswer.Turn.class));
            return first.token() > 0 ? Optional.of(first.owner()) : Optional.empty();
        }
    }
}
