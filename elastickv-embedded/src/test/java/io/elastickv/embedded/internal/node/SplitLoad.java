package io.elastickv.embedded.internal.node;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.raft.contract.ProposalCallback;
import io.elastickv.embedded.internal.raft.core.model.Role;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs writers that increment keys across all slots, and that send their commands directly to the replicas. Each
 * increment carries the writer's session ID and a sequence number. A writer retries an increment with the same two
 * numbers until an answer arrives. Each retry goes to the shard that currently owns the slot.
 */
final class SplitLoad implements AutoCloseable {

    static final int KEYS = 200;
    private static final long ATTEMPT_MILLIS = 1_000;

    private final Supplier<List<EmbeddedNode>> nodes;
    private final List<Thread> threads = new ArrayList<>();
    private final Map<String, AtomicLong> counts = new ConcurrentHashMap<>();
    private final AtomicLong done = new AtomicLong();
    private final AtomicLong longestNanos = new AtomicLong();
    private volatile @Nullable Throwable failure;
    private volatile boolean stopped;

    SplitLoad(Supplier<List<EmbeddedNode>> nodes, int writers) {
        this.nodes = nodes;
        for (int writer = 0; writer < writers; writer++) {
            int number = writer;
            Thread thread = new Thread(() -> run(number), "split-load-" + writer);
            threads.add(thread);
        }
        threads.forEach(Thread::start);
    }

    static byte[] key(int number) {
        return ("key-" + number).getBytes(UTF_8);
    }

    /** A writer's session in a shard. */
    private static final class Session {
        final long id;
        long sequence;

        Session(long id) {
            this.id = id;
        }
    }

    private void run(int writer) {
        Map<Integer, Session> sessions = new HashMap<>();
        try {
            for (long round = 1; !stopped; round++) {
                byte[] key = key((int) ((round * 7 + writer * 31) % KEYS));
                long start = System.nanoTime();
                increment(sessions, key);
                longestNanos.accumulateAndGet(System.nanoTime() - start, Math::max);
                counts.computeIfAbsent(new String(key, UTF_8), any -> new AtomicLong())
                        .incrementAndGet();
                done.incrementAndGet();
            }
        } catch (Throwable e) {
            failure = e;
        }
    }

    private void increment(Map<Integer, Session> sessions, byte[] key) {
        int slot = KeySlot.of(key);
        while (true) {
            ShardHost owner = owner(nodes.get(), slot);
            int shard = owner == null ? -1 : owner.group().groupId();
            Session session = sessions.computeIfAbsent(shard, any -> open(slot));
            long sequence = ++session.sequence;
            CommandResult result =
                    call(slot, new Envelope(session.id, sequence, sequence, 0, new Command.Increment(key, 1)));
            if (result instanceof CommandResult.Incremented) {
                return;
            }
            if (!(result instanceof CommandResult.SessionUnknown)) {
                throw new AssertionError("unexpected " + result);
            }
            // The command was rejected because of a shard split: the session was opened in the parent shard after the
            // split, but the key's slot went to the child shard. The child has never known the session, so it has not
            // applied this command. Sending the command again in a new session therefore cannot increment the counter
            // twice.
            sessions.remove(shard);
        }
    }

    private Session open(int slot) {
        return new Session(
                ((CommandResult.SessionOpened) call(slot, Envelope.of(new Command.OpenSession("w")))).sessionId());
    }

    /** Applies a command exactly once on the shard that owns the slot, retrying for up to 30 s. */
    CommandResult call(int slot, Envelope envelope) {
        long deadline = System.nanoTime() + 30_000_000_000L;
        while (System.nanoTime() - deadline < 0) {
            ShardHost owner = owner(nodes.get(), slot);
            if (owner != null) {
                try {
                    CommandResult result = propose(owner, envelope).get(ATTEMPT_MILLIS, TimeUnit.MILLISECONDS);
                    if (!(result instanceof CommandResult.WrongShard)) {
                        return result;
                    }
                } catch (ExecutionException | TimeoutException e) {
                    // The command was not proposed or has an unknown outcome, so the same command is retried.
                } catch (InterruptedException e) {
                    throw new AssertionError(e);
                } catch (RuntimeException e) {
                    // The node is closing.
                }
            }
            LockSupport.parkNanos(200_000);
        }
        throw new AssertionError("no outcome for slot " + slot + " within 30 s");
    }

    /**
     * Returns the leader replica of the shard that owns the slot. If the replicas disagree about the owner, the claim
     * with the highest ownership epoch wins.
     */
    static @Nullable ShardHost owner(List<EmbeddedNode> nodes, int slot) {
        ShardHost best = null;
        for (EmbeddedNode node : nodes) {
            for (ShardHost host : node.hosts().values()) {
                var owned = host.stateMachine().ownership();
                if (host.group().groupId() < (1 << 30)
                        && host.group().status().role() == Role.LEADER
                        && owned.slots().contains(slot)
                        && (best == null
                                || owned.epoch()
                                        > best.stateMachine().ownership().epoch())) {
                    best = host;
                }
            }
        }
        return best;
    }

    /** Waits until {@code more} additional increments have completed. */
    void awaitProgress(int more) {
        long goal = done.get() + more;
        long deadline = System.nanoTime() + 30_000_000_000L;
        while (done.get() < goal) {
            if (failure != null || System.nanoTime() - deadline > 0) {
                throw new AssertionError("no progress", failure);
            }
            LockSupport.parkNanos(1_000_000);
        }
    }

    /** Returns the duration of the slowest increment since the last call. */
    long takeLongestMillis() {
        return longestNanos.getAndSet(0) / 1_000_000;
    }

    /** Stops the load and returns the number of increments of each key. */
    Map<String, AtomicLong> stop() {
        close();
        if (failure != null) {
            throw new AssertionError(failure);
        }
        return counts;
    }

    @Override
    public void close() {
        stopped = true;
        for (Thread thread : threads) {
            try {
                thread.join(40_000);
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        }
    }

    private static CompletableFuture<CommandResult> propose(ShardHost owner, Envelope envelope) {
        CompletableFuture<CommandResult> future = new CompletableFuture<>();
        ProposalCallback callback = new ProposalCallback() {
            @Override
            public void applied(Object result) {
                future.complete((CommandResult) result);
            }

            @Override
            public void notProposed(Refusal reason, @Nullable String leaderHint) {
                future.completeExceptionally(new IllegalStateException("not proposed: " + reason));
            }

            @Override
            public void unknown() {
                future.completeExceptionally(new IllegalStateException("the leadership was lost"));
            }
        };
        owner.loop().execute(() -> owner.endpoint().write(CommandCodec.encode(envelope), callback));
        return future;
    }
}
