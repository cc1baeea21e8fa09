package io.elastickv.shedlock;

import io.elastickv.api.Batch;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.Condition;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.PutOptions;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import net.javacrumbs.shedlock.core.AbstractSimpleLock;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.LockException;

/**
 * A ShedLock lock provider that stores each lock as an expiring entry of a {@link DistributedMap}. This class is
 * thread-safe.
 *
 * <pre>{@code
 * LockProvider locks = new ElastickvLockProvider(node);
 * Runnable report = () -> System.out.println("running the report");
 * new DefaultLockingTaskExecutor(locks).executeWithLock(
 *         report, new LockConfiguration(Instant.now(), "report", Duration.ofMinutes(10), Duration.ZERO));
 * }</pre>
 *
 * <p>Each entry identifies the lock's holder, and only that holder can extend or release the lock. The provider sends
 * durations to the store instead of timestamps, so the applications' clocks do not have to be synchronized.
 *
 * <p>If the store fails while a lock is being acquired, extended or released, the method throws an exception. Before
 * ShedLock 7, the exception is an {@link ElastickvException}. ShedLock 7 and later require a {@link LockException}, so
 * the {@code ElastickvException} is wrapped in that type.
 */
public final class ElastickvLockProvider implements ExtensibleLockProvider {
    /**
     * Whether ShedLock 7 or later is in use. ShedLock does not report its version at run time. Version 7 can be
     * recognized because it uses the null annotations of JSpecify instead of ShedLock's own.
     */
    private static final boolean SHEDLOCK_7 =
            LockException.class.getResource("/net/javacrumbs/shedlock/support/annotation/NonNull.class") == null;

    private final boolean wrapsFailures;
    private final ElastickvNode node;
    private final DistributedMap<String, String> locks;

    /**
     * Creates a provider that stores its locks in the map named {@code shedlock}.
     *
     * @param node the running node
     */
    public ElastickvLockProvider(ElastickvNode node) {
        this(node, "shedlock");
    }

    /**
     * Creates a provider that stores its locks in the given map. Use separate maps for applications that share a
     * cluster but have independent tasks.
     *
     * @param node the running node
     * @param mapName the name of the map that stores the locks
     */
    public ElastickvLockProvider(ElastickvNode node, String mapName) {
        this(node, mapName, SHEDLOCK_7);
    }

    ElastickvLockProvider(ElastickvNode node, String mapName, boolean wrapsFailures) {
        this.wrapsFailures = wrapsFailures;
        this.node = node;
        this.locks = node.map(mapName, Codecs.utf8(), Codecs.utf8()).exemptFromDefaultPolicy();
    }

    @Override
    public Optional<SimpleLock> lock(LockConfiguration configuration) {
        Bytes holder = Bytes.utf8(node.name() + " " + UUID.randomUUID());
        Hold hold = new Hold(configuration, holder);
        return hold.take() ? Optional.of(hold) : Optional.empty();
    }

    private final class Hold extends AbstractSimpleLock {
        private final Bytes key;
        private final Bytes holder;

        Hold(LockConfiguration configuration, Bytes holder) {
            super(configuration);
            this.key = locks.storeKey(configuration.getName());
            this.holder = holder;
        }

        boolean take() {
            PutOptions options = PutOptions.defaults()
                    .when(Condition.absent())
                    .expireAfter(positive(lockConfiguration.getLockAtMostFor()));
            return call("acquire", () -> node.store().put(key, holder, options)).applied();
        }

        @Override
        protected Optional<SimpleLock> doExtend(LockConfiguration longer) {
            boolean held = call("extend", () -> keepFor(longer.getLockAtMostFor()));
            return held ? Optional.of(new Hold(longer, holder)) : Optional.empty();
        }

        @Override
        protected void doUnlock() {
            // A cancelled task must also release its lock. Clear the interrupt status for the duration of the write,
            // because the store does not wait for a result on an interrupted thread.
            boolean interrupted = Thread.interrupted();
            try {
                Duration rest = Duration.between(ClockProvider.now(), lockConfiguration.getLockAtLeastUntil());
                if (rest.toMillis() > 0) {
                    call("release", () -> keepFor(rest));
                } else {
                    call("release", () -> node.store().delete(key, Condition.valueIs(holder)));
                }
            } finally {
                if (interrupted) {
                    Thread.currentThread().interrupt();
                }
            }
        }

        private <T> T call(String action, Supplier<T> operation) {
            try {
                return operation.get();
            } catch (ElastickvException e) {
                if (!wrapsFailures) {
                    throw e;
                }
                throw new LockException(
                        "Cannot " + action + " the lock " + lockConfiguration.getName() + ": " + e.getMessage(), e);
            }
        }

        /** Changes only the expiry of the lock, which also works on a node whose memory is full. */
        private boolean keepFor(Duration time) {
            Batch batch = Batch.builder()
                    .require(key, Condition.valueIs(holder))
                    .expire(key, positive(time))
                    .build();
            return node.store().execute(batch).applied();
        }

        /** Rounds up to one millisecond, because ShedLock allows a duration of zero and the store does not. */
        private static Duration positive(Duration time) {
            return Duration.ofMillis(Math.max(1, time.toMillis()));
        }
    }
}
