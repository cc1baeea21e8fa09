/** The holder's side of locks, semaphores, latches and elections (ADR 0032). */
@NullMarked
package io.elastickv.embedded.internal.client.coordination;

import org.jspecify.annotations.NullMarked;
