/**
 * Manages client connections: their life cycle, the order of their commands and their memory limits. Only this package
 * uses Netty's channels.
 */
@NullMarked
package io.elastickv.redis.internal.server;

import org.jspecify.annotations.NullMarked;
