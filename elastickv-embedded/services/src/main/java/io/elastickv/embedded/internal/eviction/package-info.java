/** Deletes keys of Redis clients when the memory of a node runs low (ADR 0072). */
@NullMarked
package io.elastickv.embedded.internal.eviction;

import org.jspecify.annotations.NullMarked;
