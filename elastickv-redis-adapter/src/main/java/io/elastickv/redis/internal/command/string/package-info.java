/** The commands on strings, counters and HyperLogLogs. */
@NullMarked
package io.elastickv.redis.internal.command.string;

import org.jspecify.annotations.NullMarked;
