package io.elastickv.embedded.internal.engine;

/**
 * The result of a ReadIndex round.
 *
 * @param index a committed index that covers every write that was acknowledged before the read started
 * @param leaderClockMillis the leader's {@link ReplicatedState#leaderClockMillis()} when the leader confirmed the read
 */
public record ReadIndex(long index, long leaderClockMillis) {}
