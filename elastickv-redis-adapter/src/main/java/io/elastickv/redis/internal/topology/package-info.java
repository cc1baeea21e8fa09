/** Describes the cluster's nodes and slots to cluster-aware Redis clients. */
@NullMarked
package io.elastickv.redis.internal.topology;

import org.jspecify.annotations.NullMarked;
