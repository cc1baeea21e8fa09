/**
 * Queues the requests that a transaction blocks, at the shard's leader. The locks of the public API are in the package
 * {@code lock}. Start reading at {@link LeaderQueue}.
 */
@NullMarked
package io.elastickv.embedded.internal.routing.locktable;

import org.jspecify.annotations.NullMarked;
