/** Requests and responses between nodes. Start reading at {@link Rpc}. */
@NullMarked
package io.elastickv.embedded.internal.transport.rpc;

import org.jspecify.annotations.NullMarked;
