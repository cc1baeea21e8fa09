package io.elastickv.api;

/**
 * Counts the operations that a node has sent to shards since the node started. The counts include the application's
 * operations and a few that the node sends for its own maintenance.
 *
 * @param operations the number of operations started; a request for keys in several slots counts as several operations
 * @param retries the number of times that an operation was sent again, for example after a leader change
 * @param pending the number of the application's operations that are currently in flight
 * @see ElastickvNode#callMetrics()
 */
public record CallMetrics(long operations, long retries, int pending) {}
