package io.elastickv.spring.integration;

import io.elastickv.api.Coordination;
import io.elastickv.api.FencedLock;
import java.util.Objects;
import org.springframework.integration.support.locks.LockRegistry;

/**
 * Gives out the locks of a {@link Coordination}. It keeps none, so there is nothing to expire, and their node renews
 * those that are held. Thread-safe.
 */
public final class ElastickvLockRegistry implements LockRegistry {
    private final Coordination coordination;
    private final String prefix;

    /** The lock of a key is {@code coordination.lock(name + ":" + key)}. */
    public ElastickvLockRegistry(Coordination coordination, String name) {
        this.coordination = Objects.requireNonNull(coordination, "coordination");
        this.prefix = Objects.requireNonNull(name, "name") + ":";
    }

    /**
     * The lock of a key.
     *
     * @throws IllegalArgumentException if that is no string: the text of other objects may differ between processes
     */
    @Override
    public FencedLock obtain(Object lockKey) {
        if (lockKey instanceof String key) {
            return coordination.lock(prefix + key);
        }
        throw new IllegalArgumentException("the key of a lock must be a String, not of " + lockKey.getClass());
    }
}
