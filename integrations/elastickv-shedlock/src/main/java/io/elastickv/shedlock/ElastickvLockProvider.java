package io.elastickv.shedlock;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.Condition;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.PutOptions;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import net.javacrumbs.shedlock.core.AbstractSimpleLock;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;

/**
 * ShedLock's locks as entries of a map that expire. Each names its holder, and only that one can change it. The store
 * is given durations, so the clocks of the applications need not agree. Thread-safe.
 */
public final class ElastickvLockProvider implements ExtensibleLockProvider {
    private final ElastickvNode node;
    private final DistributedMap<String, String> locks;

    /** With the map {@code shedlock}. */
    public ElastickvLockProvider(ElastickvNode node) {
        this(node, "shedlock");
    }

    /** With a map of its own, for applications that share a cluster but not their tasks. */
    public ElastickvLockProvider(ElastickvNode node, String mapName) {
        this.node = node;
        this.locks = node.map(mapName, Codecs.utf8(), Codecs.utf8());
    }

    @Override
    public Optional<SimpleLock> lock(LockConfiguration configuration) {
        Bytes holder = Bytes.utf8(node.name() + " " + UUID.randomUUID());
        return new Hold(configuration, holder).take(Condition.absent());
    }

    private final class Hold extends AbstractSimpleLock {
        private final Bytes key;
        private final Bytes holder;

        Hold(LockConfiguration configuration, Bytes holder) {
            super(configuration);
            this.key = locks.storeKey(configuration.getName());
            this.holder = holder;
        }

        Optional<SimpleLock> take(Condition condition) {
            return keepFor(lockConfiguration.getLockAtMostFor(), condition) ? Optional.of(this) : Optional.empty();
        }

        @Override
        protected Optional<SimpleLock> doExtend(LockConfiguration longer) {
            return new Hold(longer, holder).take(Condition.valueIs(holder));
        }

        @Override
        protected void doUnlock() {
            // A task that was cancelled unlocks too, and the store does not wait for an interrupted thread.
            boolean interrupted = Thread.interrupted();
            try {
                Duration rest = Duration.between(ClockProvider.now(), lockConfiguration.getLockAtLeastUntil());
                if (rest.toMillis() > 0) {
                    keepFor(rest, Condition.valueIs(holder));
                } else {
                    node.store().delete(key, Condition.valueIs(holder));
                }
            } finally {
                if (interrupted) {
                    Thread.currentThread().interrupt();
                }
            }
        }

        private boolean keepFor(Duration time, Condition condition) {
            // ShedLock allows zero, and the store does not.
            Duration positive = Duration.ofMillis(Math.max(1, time.toMillis()));
            PutOptions options = PutOptions.defaults().when(condition).expireAfter(positive);
            return node.store().put(key, holder, options).applied();
        }
    }
}
