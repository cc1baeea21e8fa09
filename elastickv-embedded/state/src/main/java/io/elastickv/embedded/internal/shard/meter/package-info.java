/** Measures the load of a replica by slot and by key. */
@NullMarked
package io.elastickv.embedded.internal.shard.meter;

import org.jspecify.annotations.NullMarked;
