/** The direct TCP connections that the event loops read and write. */
@NullMarked
package io.elastickv.embedded.internal.transport.wire;

import org.jspecify.annotations.NullMarked;
