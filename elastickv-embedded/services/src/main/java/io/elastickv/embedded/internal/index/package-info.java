/**
 * Secondary indexes of maps (ADR 0101). On each node, an {@code IndexWorker} keeps one {@code ReplicaIndex} per replica
 * up to date. A {@code IndexSearch} asks one replica of each shard through {@code NodeSearch}, and uses
 * {@code IndexScans} for the shards without the index.
 */
@NullMarked
package io.elastickv.embedded.internal.index;

import org.jspecify.annotations.NullMarked;
