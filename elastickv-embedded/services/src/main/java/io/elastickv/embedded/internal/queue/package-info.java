/**
 * Durable work queues (ADR 0062). {@code StoredQueue} changes a queue inside a transaction. {@code QueueCalls} combines
 * a node's concurrent operations into calls of a function that runs {@code StoredQueue} at the leader.
 */
@NullMarked
package io.elastickv.embedded.internal.queue;

import org.jspecify.annotations.NullMarked;
