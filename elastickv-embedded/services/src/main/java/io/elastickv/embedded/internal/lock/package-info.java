/**
 * The calling node's side of locks, semaphores, latches, elections and ephemeral entries (ADR 0032). The replicas' side
 * is {@code lock.state}, in the module {@code state}.
 */
@NullMarked
package io.elastickv.embedded.internal.lock;

import org.jspecify.annotations.NullMarked;
