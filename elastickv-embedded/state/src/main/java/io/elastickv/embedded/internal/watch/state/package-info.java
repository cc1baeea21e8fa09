/** The replicated state of watches: their registrations and histories. Start reading at {@link Feeds}. */
@NullMarked
package io.elastickv.embedded.internal.watch.state;

import org.jspecify.annotations.NullMarked;
