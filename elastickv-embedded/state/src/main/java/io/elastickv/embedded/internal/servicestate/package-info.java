/**
 * The building blocks of the state that a shard keeps in {@code watch.state}, {@code lock.state} and
 * {@code transaction.state}. All of this state is stored in system entries, which are entries of the store that the
 * application cannot see. Whenever the shard's slots change, the in-memory structures are rebuilt from the system
 * entries.
 *
 * <p>Only the apply thread may use the classes of these packages, unless a comment says otherwise.
 */
@NullMarked
package io.elastickv.embedded.internal.servicestate;

import org.jspecify.annotations.NullMarked;
