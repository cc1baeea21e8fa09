/**
 * The network of a node: connections to its peers, frames that carry Raft group messages, and RPCs between nodes. Start
 * reading at {@code ClusterChannel}.
 *
 * <p>Two nodes have up to two connections. The fast connection ({@code Wire}) carries small messages, and an event loop
 * reads and writes it directly. The bulk connection belongs to the node's JGroups channel and carries everything else.
 *
 * <p>Only this package and its subpackages import {@code org.jgroups}. The transport does not depend on the higher
 * layers, and treats payloads as opaque bytes. ADR 0010 explains the design.
 */
@NullMarked
package io.elastickv.embedded.internal.transport;

import org.jspecify.annotations.NullMarked;
