package io.elastickv.embedded.internal.transport;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of a node's discovery.
 *
 * @param others the addresses that the discovered nodes announce, excluding this node
 * @param gap the reason why the list of nodes may be incomplete, or null if the list is complete. The list is complete
 *     if all discovered nodes have answered and the discovery has also found this node itself.
 */
public record Discovered(List<PeerAddress> others, @Nullable String gap) {}
