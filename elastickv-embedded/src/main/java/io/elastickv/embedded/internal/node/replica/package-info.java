/** The replicas on a node: how they are made, recovered, split off, run and removed. Start at {@code LocalReplicas}. */
@NullMarked
package io.elastickv.embedded.internal.node.replica;

import org.jspecify.annotations.NullMarked;
