/**
 * What a shard keeps for watches, locks and transactions. All of it is entries of its store, from which the structures
 * here are made anew whenever its slots change. For the apply thread, unless said otherwise.
 */
@NullMarked
package io.elastickv.embedded.internal.system;

import org.jspecify.annotations.NullMarked;
