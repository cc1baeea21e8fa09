/** The routing table, which maps each slot to a shard, its replicas and its leader. */
@NullMarked
package io.elastickv.embedded.internal.routing.table;

import org.jspecify.annotations.NullMarked;
