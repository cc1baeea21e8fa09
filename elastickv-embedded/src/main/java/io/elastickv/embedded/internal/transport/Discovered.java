package io.elastickv.embedded.internal.transport;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of a node's discovery.
 *
 * @param others the addresses that the nodes announce which were found, without this one
 * @param gap why there may be more nodes than these; null if all that were found have answered, and this node is among
 *     them
 */
public record Discovered(List<PeerAddress> others, @Nullable String gap) {}
