/** Reads and writes HyperLogLog sketches in the string format of Redis, and estimates their cardinality. */
@NullMarked
package io.elastickv.redis.internal.hyperloglog;

import org.jspecify.annotations.NullMarked;
