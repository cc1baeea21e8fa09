/** The commands that inspect or configure the server and its connections. */
@NullMarked
package io.elastickv.redis.internal.command.admin;

import org.jspecify.annotations.NullMarked;
