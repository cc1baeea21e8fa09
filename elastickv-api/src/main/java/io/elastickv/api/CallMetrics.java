package io.elastickv.api;

/**
 * What a node has sent to shards since it was started: for its callers, and a little for its own upkeep.
 *
 * @param operations how many it has begun; a call on keys of several slots has several
 * @param retries how often one was sent again, as after a change of leader
 * @param pending how many of its callers' are under way now
 */
public record CallMetrics(long operations, long retries, int pending) {}
