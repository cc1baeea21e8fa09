package io.elastickv.embedded.internal.node.replica;

import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.node.base.NodeThreads;
import io.elastickv.embedded.internal.raft.ProposalCallback;
import io.elastickv.embedded.internal.raft.core.Role;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes expired keys of the shards that are led here. Nobody sees them any more, so there is no hurry: to find them
 * is a pass over all keys that share a bucket with one that is due, and after each look there is a pause in proportion.
 * Thread-safe.
 */
public final class Evictor {

    private static final Logger LOG = LoggerFactory.getLogger(Evictor.class);
    private static final long POLL_MILLIS = 100;

    /** Of one shard in one look: some megabytes. */
    private static final int MOST_KEYS = 100_000;

    /** Of one entry in the log. */
    private static final int KEYS_OF_A_COMMAND = 1_000;

    private static final long BYTES_OF_A_COMMAND = 8 << 20;

    /**
     * A pause is so many times as long as the look before it: 5 % of a processor at most, unless too many keys expire.
     */
    private static final int PAUSES = 19;

    /** However long a look took: perhaps the process stood still. */
    private static final long LONGEST_PAUSE_NANOS = 5_000_000_000L;

    private final Collection<ShardHost> shards;
    private final Executor readers;
    private final LongSupplier wallMillis;
    private final LongSupplier nanos;
    private final Set<ShardHost> evicting = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean looking = new AtomicBoolean();
    private volatile long restUntilNanos;

    /**
     * Does nothing yet.
     *
     * @param shards the replicas here, as they come and go
     * @param readers does the looking
     */
    public Evictor(Collection<ShardHost> shards, Executor readers, LongSupplier wallMillis, LongSupplier nanos) {
        this.shards = shards;
        this.readers = readers;
        this.wallMillis = wallMillis;
        this.nanos = nanos;
        this.restUntilNanos = nanos.getAsLong();
    }

    /** Begins to look every now and then, while {@code open} says that the node takes part. */
    public void begin(NodeThreads threads, BooleanSupplier open) {
        threads.every(POLL_MILLIS, () -> {
            if (open.getAsBoolean()) {
                poll();
            }
        });
    }

    /** Looks for expired keys unless that is going on, or was done too recently. */
    void poll() {
        if (nanos.getAsLong() - restUntilNanos < 0) {
            return;
        }
        List<ShardHost> led = shards.stream()
                .filter(host -> host.group().status().role() == Role.LEADER && !evicting.contains(host))
                .toList();
        if (led.isEmpty() || !looking.compareAndSet(false, true)) {
            return;
        }
        try {
            readers.execute(() -> look(led));
        } catch (RuntimeException | Error e) {
            looking.set(false);
            throw e;
        }
    }

    private void look(List<ShardHost> led) {
        long began = nanos.getAsLong();
        boolean behind = false;
        for (ShardHost host : led) {
            try {
                behind |= evict(host) == MOST_KEYS;
            } catch (RuntimeException | Error e) {
                // Such as a replica that was closed meanwhile; the others must have their turn.
                LOG.debug(
                        "expired keys of {} are not deleted now",
                        GroupName.of(host.group().groupId()),
                        e);
            }
        }
        long now = nanos.getAsLong();
        restUntilNanos = now + Math.min((behind ? 1 : PAUSES) * (now - began), LONGEST_PAUSE_NANOS);
        looking.set(false);
    }

    private int evict(ShardHost host) {
        long now = wallMillis.getAsLong() + host.group().clockAheadMillis();
        List<byte[]> expired = host.stateMachine().collectExpired(now, MOST_KEYS);
        if (!expired.isEmpty()) {
            evicting.add(host);
            try {
                host.loop().execute(() -> propose(host, expired));
            } catch (RuntimeException | Error e) {
                evicting.remove(host);
                throw e;
            }
        }
        return expired.size();
    }

    /**
     * Has the first of these keys deleted, then the others; on the loop. What does not work is found again by the next
     * look.
     */
    private void propose(ShardHost host, List<byte[]> keys) {
        List<byte[]> first = first(keys);
        byte[] envelope = CommandCodec.encode(Envelope.of(new Command.EvictExpired(first)));
        host.endpoint().write(envelope, new ProposalCallback() {
            @Override
            public void applied(Object result) {
                if (first.size() < keys.size()) {
                    host.loop().execute(() -> propose(host, keys.subList(first.size(), keys.size())));
                } else {
                    evicting.remove(host);
                }
            }

            @Override
            public void notProposed(Refusal reason, @Nullable String leaderHint) {
                evicting.remove(host);
            }

            @Override
            public void unknown() {
                evicting.remove(host);
            }
        });
    }

    private static List<byte[]> first(List<byte[]> keys) {
        long bytes = 0;
        for (int i = 0; i < keys.size(); i++) {
            if (i == KEYS_OF_A_COMMAND || bytes >= BYTES_OF_A_COMMAND) {
                return keys.subList(0, i);
            }
            bytes += keys.get(i).length;
        }
        return keys;
    }
}
