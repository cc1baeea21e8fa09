/** Interfaces and key layouts that the node shares with the Redis adapter and the integrations. */
@NullMarked
package io.elastickv.embedded.internal.shared;

import org.jspecify.annotations.NullMarked;
