package io.elastickv.embedded.internal.shared;

import io.elastickv.api.MapPolicy;
import java.time.Duration;

/**
 * Tracks the policies that maps have borrowed from the properties for a similar name. The cluster stores that origin
 * with the policy, because the application may set an equal policy itself. Implementations are thread-safe.
 */
public interface BorrowedPolicies {

    /** Reports that the builder's lookup function is about to return a borrowed policy for a map. Does not block. */
    void borrowing(String map);

    /**
     * Replaces the policy of a map in one atomic step, unless the map has a policy that is not known to be borrowed.
     *
     * @throws io.elastickv.api.ElastickvException if the cluster does not answer in time
     */
    void replaceBorrowed(String map, MapPolicy policy, Duration timeout);
}
