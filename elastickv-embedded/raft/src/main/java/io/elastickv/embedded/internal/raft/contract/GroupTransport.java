package io.elastickv.embedded.internal.raft.contract;

import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage;

/**
 * Sends a group's Raft messages. An implementation may drop, delay, duplicate and reorder messages, but must not block.
 */
public interface GroupTransport {

    /**
     * Sends {@code message} on a best-effort basis to the member of group {@code groupId} whose {@link MemberId} is
     * {@code peer}.
     */
    void send(String peer, int groupId, RaftMessage message);

    /**
     * Sends a message on the bulk connection, which is a separate connection for large messages. The message is queued
     * behind the earlier bulk messages to the same peer. A transport that has only one connection can use the default
     * implementation.
     *
     * @return false if the message was dropped because the send queue is full
     */
    default boolean sendBulk(String peer, int groupId, RaftMessage message) {
        send(peer, groupId, message);
        return true;
    }
}
