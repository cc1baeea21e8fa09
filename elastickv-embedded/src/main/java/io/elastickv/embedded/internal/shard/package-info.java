/**
 * The deterministic state machine of a shard: what its log's entries do to its storage, exactly once, and how it is
 * read.
 *
 * <p>Large because commands, sessions and meters all change in the one step that applies an entry.
 */
@NullMarked
package io.elastickv.embedded.internal.shard;

import org.jspecify.annotations.NullMarked;
