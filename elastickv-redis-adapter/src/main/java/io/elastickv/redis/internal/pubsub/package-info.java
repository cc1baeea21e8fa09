/** Implements Redis's publish and subscribe commands and its keyspace notifications (ADR 0061). */
@NullMarked
package io.elastickv.redis.internal.pubsub;

import org.jspecify.annotations.NullMarked;
