/**
 * Looks up and runs Redis commands, alone or in a transaction. Start reading at {@link CommandSpec} and
 * {@link CommandRunner}. The families of commands build on this package, and {@code server.Commands} lists them.
 */
@NullMarked
package io.elastickv.redis.internal.command;

import org.jspecify.annotations.NullMarked;
