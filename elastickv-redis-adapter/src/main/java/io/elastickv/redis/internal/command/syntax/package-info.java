/** Parses the arguments of commands, and describes the positions of their keys. */
@NullMarked
package io.elastickv.redis.internal.command.syntax;

import org.jspecify.annotations.NullMarked;
