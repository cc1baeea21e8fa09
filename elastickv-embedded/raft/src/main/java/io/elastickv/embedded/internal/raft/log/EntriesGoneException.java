package io.elastickv.embedded.internal.raft.log;

import io.elastickv.embedded.internal.common.GroupName;

/**
 * Thrown when the requested entries have been compacted, possibly while the read was in progress. The log is not
 * damaged. A checkpoint contains the effects of the entries, so a replica that lacks the entries needs that checkpoint
 * instead.
 */
public final class EntriesGoneException extends IllegalArgumentException {

    private static final long serialVersionUID = 1L;

    public EntriesGoneException(int groupId, long index, long firstIndex) {
        super(GroupName.of(groupId) + ": entry " + index + " has been compacted; the first available entry is "
                + firstIndex);
    }
}
