package io.elastickv.embedded.internal.shared;

import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * Looks up the settings of caches by name. The settings of a cache can change when a cache with a similar name comes
 * into use, so a cache asks again before it reads or writes. {@link #apply} does not count as a use, and does not
 * block. Implementations are thread-safe.
 *
 * @param <S> the settings of one cache
 */
public interface ChangingSettings<S> extends Function<String, S> {

    /**
     * Records that a cache is in use, and returns its settings. Returns the same object until they change.
     *
     * @param mayWait returns whether the caller may wait for the cluster, and is called only if a wait is needed
     */
    S use(String name, BooleanSupplier mayWait);

    /** Returns whether a cache has settings that it may lose at its first use. Does not block. */
    boolean borrows(String name);
}
