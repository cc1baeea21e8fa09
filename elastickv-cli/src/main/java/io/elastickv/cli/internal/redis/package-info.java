/** Copies the keys of a running Redis server to the Redis port of an Elastickv cluster. */
@NullMarked
package io.elastickv.cli.internal.redis;

import org.jspecify.annotations.NullMarked;
