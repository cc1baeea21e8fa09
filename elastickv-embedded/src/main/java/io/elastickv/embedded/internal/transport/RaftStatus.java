package io.elastickv.embedded.internal.transport;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What operators are shown of a replica.
 *
 * @param leader the node that leads its group; null if none is known
 * @param members the nodes of the voters
 */
public record RaftStatus(
        boolean leads, @Nullable String leader, long term, long commitIndex, long lastAppended, List<String> members) {}
