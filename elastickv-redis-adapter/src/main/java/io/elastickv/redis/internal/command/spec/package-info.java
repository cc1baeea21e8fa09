/** Describes each command's name, arguments, keys and handler. Start reading at {@link CommandSpec}. */
@NullMarked
package io.elastickv.redis.internal.command.spec;

import org.jspecify.annotations.NullMarked;
