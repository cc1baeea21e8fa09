/**
 * Durable work queues (ADR 0062). {@code StoredQueue} changes a queue inside a transaction. {@code QueueCalls} combines
 * a node's concurrent operations into calls of a function that runs {@code StoredQueue} at the leader.
 *
 * <p>This package is large because the stored entries, the calls that change them and the consumers share small types,
 * such as receipts and keys, that no other package should see.
 */
@NullMarked
package io.elastickv.embedded.internal.client.queue;

import org.jspecify.annotations.NullMarked;
