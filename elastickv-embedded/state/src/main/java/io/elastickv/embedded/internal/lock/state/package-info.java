/**
 * The replicated state of locks, lock sessions and ephemeral entries. Start reading at {@link Locks}.
 *
 * <p>{@code Locks} decides the order of grants, and {@code TicketIndex} finds the stored tickets.
 */
@NullMarked
package io.elastickv.embedded.internal.lock.state;

import org.jspecify.annotations.NullMarked;
