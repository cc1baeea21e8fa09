package io.elastickv.spring.cache;

import io.elastickv.api.ElastickvException;
import io.elastickv.api.OverloadedException;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Runs one of three actions, depending on how the Spring transaction of the current thread ends. Only this class needs
 * spring-tx. Not thread-safe.
 *
 * <p>Spring's {@code TransactionAwareCacheDecorator} would add spring-context-support to the class path, which changes
 * the cache provider that Spring Boot chooses. That decorator also loses the changes that follow a failed change.
 */
final class TransactionEnd implements TransactionSynchronization {
    private static final RareWarning FAILED = new RareWarning("A cache could not be changed after a transaction. The"
            + " old value is removed when the cluster is available again.");

    private final Runnable committed;
    private final Runnable rolledBack;
    private final Runnable unknown;

    /** A rollback to one of these savepoints keeps the work that preceded this object. */
    private final Set<Object> laterSavepoints = Collections.newSetFromMap(new IdentityHashMap<>(1));

    private boolean suspended;
    private boolean undone;
    private boolean done;

    private TransactionEnd(Runnable committed, Runnable rolledBack, Runnable unknown) {
        this.committed = committed;
        this.rolledBack = rolledBack;
        this.unknown = unknown;
    }

    /** Returns whether the current thread is in a transaction. */
    static boolean isAhead() {
        return TransactionSynchronizationManager.isSynchronizationActive()
                && TransactionSynchronizationManager.isActualTransactionActive();
    }

    /** Runs a change after the commit, or another action if the transaction's outcome is unknown. */
    static void defer(Runnable change, Runnable ifUnknown) {
        TransactionSynchronizationManager.registerSynchronization(new TransactionEnd(change, () -> {}, ifUnknown));
    }

    /** Runs an action after a rollback, or if the transaction's outcome is unknown. */
    static void unlessCommitted(Runnable undo) {
        TransactionSynchronizationManager.registerSynchronization(new TransactionEnd(() -> {}, undo, undo));
    }

    @Override
    public void suspend() {
        suspended = true;
    }

    @Override
    public void savepoint(Object savepoint) {
        laterSavepoints.add(savepoint);
    }

    @Override
    public void savepointRollback(Object savepoint) {
        if (!laterSavepoints.contains(savepoint)) {
            // The action waits for the end, because an exception here would prevent the rollback.
            undone = true;
        }
    }

    @Override
    public void afterCommit() {
        finish(committed);
    }

    /** Spring skips {@link #afterCommit} if an earlier callback has failed, or has registered this object. */
    @Override
    public void afterCompletion(int status) {
        finish(status == STATUS_COMMITTED ? committed : status == STATUS_ROLLED_BACK ? rolledBack : unknown);
    }

    @SuppressWarnings("ReferenceEquality")
    private void finish(Runnable action) {
        if (!done) {
            done = true;
            try {
                (undone ? rolledBack : action).run();
                if (suspended && !undone && action == committed) {
                    unknown.run(); // An inner transaction may have outdated the value.
                }
            } catch (OverloadedException noRoomForState) {
                throw noRoomForState;
            } catch (ElastickvException e) {
                FAILED.log(e); // The database has committed, and no CacheErrorHandler sees this failure.
            }
        }
    }
}
