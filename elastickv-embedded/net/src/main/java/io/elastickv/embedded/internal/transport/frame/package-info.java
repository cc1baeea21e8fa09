/** Packs messages into frames, and unpacks received frames. */
@NullMarked
package io.elastickv.embedded.internal.transport.frame;

import org.jspecify.annotations.NullMarked;
