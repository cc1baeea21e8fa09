/**
 * The stored form of a work queue, and the function that changes a queue at the shard's leader. Start reading at
 * {@link StoredQueue}.
 */
@NullMarked
package io.elastickv.embedded.internal.queue.state;

import org.jspecify.annotations.NullMarked;
