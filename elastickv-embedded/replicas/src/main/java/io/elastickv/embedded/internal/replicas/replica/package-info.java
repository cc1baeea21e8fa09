/** Creates, recovers, splits, runs and removes the replicas on a node. Start reading at {@code LocalReplicas}. */
@NullMarked
package io.elastickv.embedded.internal.replicas.replica;

import org.jspecify.annotations.NullMarked;
