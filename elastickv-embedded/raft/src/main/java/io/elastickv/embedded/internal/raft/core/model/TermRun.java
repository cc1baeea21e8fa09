package io.elastickv.embedded.internal.raft.core.model;

/**
 * A sequence of consecutive log entries that have the same term. A run ends where the next run starts.
 *
 * @param firstIndex the index of the run's first entry
 * @param term the term of all entries in the run
 */
public record TermRun(long firstIndex, long term) {}
