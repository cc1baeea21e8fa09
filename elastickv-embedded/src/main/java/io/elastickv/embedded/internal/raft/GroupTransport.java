package io.elastickv.embedded.internal.raft;

import io.elastickv.embedded.internal.raft.core.RaftMessage;

/** Sends a group's messages. May drop, delay, duplicate and reorder; must not block. */
public interface GroupTransport {

    /** Sends {@code message} to the member {@code peer} (its {@link MemberId}) of group {@code groupId}, if it can. */
    void send(String peer, int groupId, RaftMessage message);

    /**
     * Sends a message on the bulk connection, behind the earlier bulk messages to the same peer. The default is for
     * transports that have a single connection.
     *
     * @return false if the message was dropped because the send queue is full
     */
    default boolean sendBulk(String peer, int groupId, RaftMessage message) {
        send(peer, groupId, message);
        return true;
    }
}
