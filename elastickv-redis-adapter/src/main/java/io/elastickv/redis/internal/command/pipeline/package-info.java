/** Combines pipelined and concurrent commands into shared requests to the store. */
@NullMarked
package io.elastickv.redis.internal.command.pipeline;

import org.jspecify.annotations.NullMarked;
