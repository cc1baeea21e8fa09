/** Runs Redis commands. {@link Commands} lists the classes that register each family of commands. */
@NullMarked
package io.elastickv.redis.internal.command;

import org.jspecify.annotations.NullMarked;
