package io.elastickv.jgroupsraft.internal.protocol.model;

import io.elastickv.embedded.internal.engine.Identity;
import io.elastickv.embedded.internal.engine.Members;
import java.util.List;
import org.jgroups.Address;
import org.jgroups.protocols.raft.LogEntry;

/**
 * The content of a protocol message. {@code RaftWire} maps these records to jgroups-raft's headers. The protocol
 * tolerates messages that are lost, duplicated, delayed or reordered.
 *
 * <p>A <em>round</em> is a number that the leader puts into its messages and increases over time. A follower echoes the
 * number in its response. The echo proves that the follower still accepted the leader after that round began. The
 * number 0 means that the leader wants no response.
 */
public sealed interface RaftMessage {

    /** A message together with its sender. The cluster ID is 0 while the sender's log is empty. */
    record Received(Address from, Identity sender, long clusterId, long term, RaftMessage body) {}

    /** Carries entries. Without entries, the message is a heartbeat, a probe or a notice of a new commit index. */
    record Append(long prevIndex, long prevTerm, List<LogEntry> entries, long commitIndex, long round)
            implements RaftMessage {}

    /**
     * Tells a follower that it needs a snapshot. The follower needs the entries after {@code prevIndex}, but the
     * leader's log only has the entries after {@code index}.
     */
    record SnapshotOffer(long prevIndex, long index, long term, long round) implements RaftMessage {}

    /** States that the follower's log is durable and equal to the leader's log up to {@code index}. */
    record Accepted(long index, long commitIndex, long round) implements RaftMessage {}

    /**
     * Tells the leader that the follower cannot accept the entries after {@code prevIndex}. The follower suggests that
     * the leader resend the entries after {@code hint}.
     */
    record Rejected(long prevIndex, long hint, long round) implements RaftMessage {}

    /**
     * Asks for votes. If {@code preVote} is positive, the request is a pre-vote with that sequence number. A pre-vote
     * is a trial election that changes nothing on the receiver.
     */
    record Poll(long preVote) implements RaftMessage {}

    /**
     * Answers a request for votes. The answer contains the term and index of the voter's last log entry, the members
     * that the voter's log lists, and whether the voter is able to lead.
     */
    record Vote(long preVote, long lastTerm, long lastIndex, Members members, boolean eligible)
            implements RaftMessage {}

    /**
     * Tells a node that it has won the election. The message also contains the list of members with which the new
     * leader starts its term.
     */
    record Elected(Address leader, Members members) implements RaftMessage {}

    /** Asks the leader for a read index. */
    record ReadRequest(long id) implements RaftMessage {}

    /** Answers a read request. The index is {@link #REFUSED} if the sender is not the leader. */
    record ReadResponse(long id, long index, long clockMillis) implements RaftMessage {
        public static final long REFUSED = -1;
    }

    /** Asks a follower to start an election at once, because the leader wants to hand over its role. */
    record TakeOver() implements RaftMessage {}
}
