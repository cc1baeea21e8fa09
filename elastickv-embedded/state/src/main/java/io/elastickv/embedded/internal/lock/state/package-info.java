/** The replicated state of locks, lock sessions and ephemeral entries. Start reading at {@link Locks}. */
@NullMarked
package io.elastickv.embedded.internal.lock.state;

import org.jspecify.annotations.NullMarked;
