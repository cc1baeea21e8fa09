package io.elastickv.embedded.internal.raft.log;

import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.raft.log.LogBatch.NodeRecord;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Passes each record of a frame to the log of the record's Raft group. A frame is a list of record batches that are
 * written to disk together. Before the write, {@link #accept} validates the records. Once the records are durable,
 * {@link #publish} makes them visible to readers.
 *
 * <p>{@link #accept} and {@link #publish} throw an {@link OutOfMemoryError} if the heap is full. Calling the method
 * again with the same frame resumes at the record that failed. Only the thread that holds the right to write to the log
 * (the {@link WriterRole}) may use this class.
 */
final class GroupPublisher {

    private final NodeLog log;

    GroupPublisher(NodeLog log) {
        this.log = log;
    }

    /**
     * Validates each record and registers the record with the log of its Raft group. The records are not visible to
     * readers yet.
     *
     * @throws LogMisuseException if a record is inconsistent with its group's earlier records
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

    /** Makes the records visible in their groups, in order. The first record is stored at {@code position}. */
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
                batch.markPublished(end); // Node records belong to no group.
            }
        }
    }
}
