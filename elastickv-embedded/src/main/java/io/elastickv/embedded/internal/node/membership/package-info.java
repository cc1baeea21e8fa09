/**
 * How a node forms or joins a cluster, and how it keeps up with the others by gossip. Start at {@code ClusterEntry}.
 */
@NullMarked
package io.elastickv.embedded.internal.node.membership;

import org.jspecify.annotations.NullMarked;
