/**
 * Manages client connections. This package opens and closes connections, orders each connection's commands, and limits
 * the memory of commands and replies. No other package uses Netty's channels.
 *
 * <p>This package is large because the parts of a connection share state that only the connection's event loop may
 * access. That state can remain package-private only if the classes are in one package.
 */
@NullMarked
package io.elastickv.redis.internal.server;

import org.jspecify.annotations.NullMarked;
