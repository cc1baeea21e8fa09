package io.elastickv.embedded.internal.transport.diagnostics;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The status of a replica as it is shown to operators.
 *
 * @param leader the node that leads the group, or null if no leader is known
 * @param members the nodes of the voters
 */
public record GroupDiagnosis(
        boolean leads, @Nullable String leader, long term, long commitIndex, long lastAppended, List<String> members) {}
