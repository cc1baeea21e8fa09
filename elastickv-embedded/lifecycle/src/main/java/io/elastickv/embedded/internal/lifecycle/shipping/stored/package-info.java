/** Writes, reads and replays the log in the meeting place. The format is in docs/formats/shipped-log.md. */
@NullMarked
package io.elastickv.embedded.internal.lifecycle.shipping.stored;

import org.jspecify.annotations.NullMarked;
