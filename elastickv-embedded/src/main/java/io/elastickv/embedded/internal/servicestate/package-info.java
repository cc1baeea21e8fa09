/**
 * The state that a shard keeps for watches, locks and transactions. All of this state is stored in system entries. The
 * in-memory structures are rebuilt from those entries whenever the shard's slots change. Only the apply thread may use
 * the classes, unless their comments say otherwise.
 *
 * <p>Large because watches, locks and transactions call each other while a command is applied, and they share the
 * package-private access to system entries.
 */
@NullMarked
package io.elastickv.embedded.internal.servicestate;

import org.jspecify.annotations.NullMarked;
