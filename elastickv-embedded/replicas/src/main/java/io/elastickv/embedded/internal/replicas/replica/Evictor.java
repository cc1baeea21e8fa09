package io.elastickv.embedded.internal.replicas.replica;

import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.node.base.NodeThreads;
import io.elastickv.embedded.internal.raft.contract.ProposalCallback;
import java.util.ArrayList;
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
 * Deletes the expired keys of the shards that this node leads. Thread-safe.
 *
 * <p>Finding the expired keys is expensive. A shard stores its keys in several hash maps, and every map that contains
 * an expired key must be scanned. Deleting the keys is not urgent, because expired keys are already invisible to
 * readers. To limit the cost, each scan is followed by a pause that is proportional to the scan's duration.
 */
public final class Evictor {

    private static final Logger LOG = LoggerFactory.getLogger(Evictor.class);
    private static final long POLL_MILLIS = 100;

    /** The maximum number of keys collected from one shard in one scan. They occupy a few megabytes. */
    private static final int MOST_KEYS = 100_000;

    /** The maximum number of keys in one log entry. */
    private static final int KEYS_OF_A_COMMAND = 1_000;

    private static final long BYTES_OF_A_COMMAND = 8 << 20;

    /**
     * After a scan for expired keys, the evictor pauses 19 times as long as the scan took. Scans therefore use only 5 %
     * of a processor. If keys expire faster than they are deleted, the pause is only as long as the scan, so that the
     * evictor catches up.
     */
    private static final int PAUSES = 19;

    /**
     * The maximum pause between two scans for expired keys. A pause is proportional to the duration of the previous
     * scan. If the process is suspended during a scan, the scan seems very long. Without this limit, a very long pause
     * would follow.
     */
    private static final long LONGEST_PAUSE_NANOS = 5_000_000_000L;

    private final Collection<? extends LocalShard> shards;
    private final Executor readers;
    private final LongSupplier wallMillis;
    private final LongSupplier nanos;
    private final Set<LocalShard> evicting = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean scanning = new AtomicBoolean();
    private volatile long pauseUntilNanos;

    /**
     * Creates an evictor, which does nothing until {@link #begin} is called.
     *
     * @param shards a live view of the replicas on this node
     * @param readers runs the scans
     */
    public Evictor(
            Collection<? extends LocalShard> shards, Executor readers, LongSupplier wallMillis, LongSupplier nanos) {
        this.shards = shards;
        this.readers = readers;
        this.wallMillis = wallMillis;
        this.nanos = nanos;
        this.pauseUntilNanos = nanos.getAsLong();
    }

    /**
     * Schedules periodic scans, which run only while {@code open} reports that the node is taking part in the cluster.
     */
    public void begin(NodeThreads threads, BooleanSupplier open) {
        threads.every(POLL_MILLIS, () -> {
            if (open.getAsBoolean()) {
                poll();
            }
        });
    }

    /** Starts a scan for expired keys, unless a scan is in progress or the pause after the last scan has not ended. */
    void poll() {
        if (nanos.getAsLong() - pauseUntilNanos < 0) {
            return;
        }
        List<LocalShard> led = new ArrayList<>();
        for (LocalShard host : shards) {
            if (host.stateMachine().mayHaveExpiries() && host.isLeader() && !evicting.contains(host)) {
                led.add(host);
            }
        }
        if (led.isEmpty() || !scanning.compareAndSet(false, true)) {
            return;
        }
        try {
            readers.execute(() -> scan(led));
        } catch (RuntimeException | Error e) {
            scanning.set(false);
            throw e;
        }
    }

    private void scan(List<LocalShard> led) {
        long began = nanos.getAsLong();
        boolean behind = false;
        for (LocalShard host : led) {
            try {
                behind |= evict(host) == MOST_KEYS;
            } catch (RuntimeException | Error e) {
                // A scan can fail, for example because the replica was closed in the meantime. Continue with the other
                // shards.
                LOG.debug(
                        "expired keys of {} could not be deleted; the next scan tries again",
                        GroupName.of(host.groupId()),
                        e);
            }
        }
        long now = nanos.getAsLong();
        pauseUntilNanos = now + Math.min((behind ? 1 : PAUSES) * (now - began), LONGEST_PAUSE_NANOS);
        scanning.set(false);
    }

    private int evict(LocalShard host) {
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
     * Proposes the deletion of the keys, one batch after another. If a batch fails, the next scan finds its keys again.
     * Runs on the shard's event loop.
     */
    private void propose(LocalShard host, List<byte[]> keys) {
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
