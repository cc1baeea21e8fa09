/** Copies keys between Redis servers and the Redis ports of Elastickv clusters. */
@NullMarked
package io.elastickv.cli.internal.redis;

import org.jspecify.annotations.NullMarked;
