/** Tracks recently changed keys, for the reads of transactions and for merges. */
@NullMarked
package io.elastickv.embedded.internal.shard.journal;

import org.jspecify.annotations.NullMarked;
