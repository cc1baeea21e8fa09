package io.elastickv.embedded.internal.raft.log;

import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.raft.log.LogBatch.NodeRecord;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Brings the records of a frame to the logs of their groups: before it is written, to see that they fit; once it is
 * durable, to show them. Where the heap is full both end in an {@link OutOfMemoryError}; called again with the same
 * frame, they go on where they were, as each batch knows how far it got. Of who has the {@link WriterRole}.
 */
final class GroupPublisher {

    private final NodeLog log;

    GroupPublisher(NodeLog log) {
        this.log = log;
    }

    /**
     * Takes the records as the next ones of their groups.
     *
     * @throws LogMisuseException if one does not follow what is there
     */
    void accept(List<LogBatch> frame) {
        for (int i = 0; i < frame.size(); i++) {
            accept(frame.get(i));
        }
    }

    private void accept(LogBatch batch) {
        if (batch.groups.length < batch.size()) {
            batch.groups = new @Nullable GroupLog[batch.size()];
        }
        int lastId = 0;
        GroupLog last = null;
        for (int i = batch.accepted; i < batch.size(); i++) {
            if (!(batch.item(i) instanceof NodeRecord)) {
                int id = batch.groupId(i);
                if (last == null || id != lastId) {
                    last = log.group(id);
                    lastId = id;
                }
                batch.groups[i] = last;
                String refusal = last.accept(batch, i);
                if (refusal != null) {
                    throw new LogMisuseException(GroupName.of(id) + ": " + refusal);
                }
            }
            batch.accepted = i + 1;
        }
    }

    /** Shows the records, the first of which is at {@code position}, in the groups, in order. */
    void publish(List<LogBatch> frame, long position) {
        long next = position;
        for (int i = 0; i < frame.size(); i++) {
            LogBatch batch = frame.get(i);
            if (batch.published == 0) {
                batch.position = next;
            }
            publish(batch);
            next = batch.position;
        }
    }

    private static void publish(LogBatch batch) {
        while (batch.published < batch.size()) {
            GroupLog group = batch.groups[batch.published];
            int end = batch.published + 1;
            while (end < batch.size() && batch.groups[end] == group) {
                end++;
            }
            if (group != null) {
                group.publish(batch, end);
            } else {
                batch.shown(end); // by nobody: they are the node's own
            }
        }
    }
}
