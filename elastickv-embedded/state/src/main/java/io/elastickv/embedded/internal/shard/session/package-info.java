/** Stores the results of recent writes, so that a retried write takes effect only once. */
@NullMarked
package io.elastickv.embedded.internal.shard.session;

import org.jspecify.annotations.NullMarked;
