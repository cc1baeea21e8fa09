/** Forms and joins clusters, and exchanges node status by gossip. Start reading at {@code ClusterEntry}. */
@NullMarked
package io.elastickv.embedded.internal.lifecycle.membership;

import org.jspecify.annotations.NullMarked;
