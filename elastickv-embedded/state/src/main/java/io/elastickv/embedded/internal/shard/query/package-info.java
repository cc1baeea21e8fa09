/** Answers queries from a replica's state. Start reading at {@link QueryExecutor}. */
@NullMarked
package io.elastickv.embedded.internal.shard.query;

import org.jspecify.annotations.NullMarked;
