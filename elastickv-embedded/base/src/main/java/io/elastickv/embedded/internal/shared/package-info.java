/**
 * The interface between the node and its adapters: the Redis adapter, Lua, S3, the status page and the integrations.
 * Start reading at {@code NodeInternals}.
 *
 * <p>An adapter may also use the data types in {@code collection}, and the few utilities that {@code ArchitectureTest}
 * lists. Anything else that an adapter needs from the node must be declared here.
 */
@NullMarked
package io.elastickv.embedded.internal.shared;

import org.jspecify.annotations.NullMarked;
