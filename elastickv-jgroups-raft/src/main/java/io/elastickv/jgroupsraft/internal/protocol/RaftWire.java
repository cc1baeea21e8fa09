package io.elastickv.jgroupsraft.internal.protocol;

import io.elastickv.embedded.internal.engine.Members;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.Accepted;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.Append;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.Elected;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.Poll;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.ReadRequest;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.ReadResponse;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.Received;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.Rejected;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.SnapshotOffer;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.TakeOver;
import io.elastickv.jgroupsraft.internal.protocol.model.RaftMessage.Vote;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.Arrays;
import java.util.List;
import org.jgroups.Address;
import org.jgroups.BytesMessage;
import org.jgroups.EmptyMessage;
import org.jgroups.Header;
import org.jgroups.Message;
import org.jgroups.ObjectMessage;
import org.jgroups.protocols.raft.AppendEntriesRequest;
import org.jgroups.protocols.raft.AppendEntriesResponse;
import org.jgroups.protocols.raft.AppendResult;
import org.jgroups.protocols.raft.InstallSnapshotRequest;
import org.jgroups.protocols.raft.LogEntries;
import org.jgroups.protocols.raft.LogEntry;
import org.jgroups.protocols.raft.election.LeaderElected;
import org.jgroups.protocols.raft.election.VoteRequest;
import org.jgroups.protocols.raft.election.VoteResponse;

/**
 * Converts between {@link RaftMessage}s and JGroups messages. Most messages have jgroups-raft's own header and payload,
 * plus a {@link SafeHeader}. Three kinds of message do not exist in jgroups-raft. These messages have only the
 * {@code SafeHeader}, which is stored under the protocol ID of RAFT.
 */
final class RaftWire {

    /** jgroups-raft's protocol ID of RAFT. */
    static final short RAFT = 521;

    /** jgroups-raft's protocol ID of ELECTION. */
    static final short ELECTION = 520;

    private static final int APPEND = 1;
    private static final int SNAPSHOT_OFFER = 2;
    private static final int ACCEPTED = 3;
    private static final int REJECTED = 4;
    private static final int POLL = 5;
    private static final int VOTE = 6;
    private static final int ELECTED = 7;
    private static final int READ_REQUEST = 8;
    private static final int READ_RESPONSE = 9;
    private static final int TAKE_OVER = 10;

    // These fields of jgroups-raft's headers are protected and have no accessors.
    private static final VarHandle PREV_INDEX = field(AppendEntriesRequest.class, "prev_log_index", long.class);
    private static final VarHandle PREV_TERM = field(AppendEntriesRequest.class, "prev_log_term", long.class);
    private static final VarHandle COMMIT = field(AppendEntriesRequest.class, "leader_commit", long.class);
    private static final VarHandle RESULT = field(AppendEntriesResponse.class, "result", AppendResult.class);
    private static final VarHandle BASE_INDEX = field(InstallSnapshotRequest.class, "last_included_index", long.class);
    private static final VarHandle BASE_TERM = field(InstallSnapshotRequest.class, "last_included_term", long.class);
    private static final VarHandle LAST_INDEX = field(VoteResponse.class, "last_log_index", long.class);
    private static final VarHandle LAST_TERM = field(VoteResponse.class, "last_log_term", long.class);

    private RaftWire() {}

    /** Returns the JGroups message that {@link #decode} turns into {@code message} at the destination. */
    static Message encode(Address to, Received message) {
        SafeHeader extra = new SafeHeader();
        extra.currTerm(message.term());
        extra.clusterId = message.clusterId();
        extra.sender = message.sender();
        Message encoded = encode(to, message.from(), message.term(), message.body(), extra);
        boolean hasStockHeader = encoded.getNumHeaders() > 0;
        // Bypass JGroups' flow control, because one slow node would make it block the protocol's thread. The leader has
        // its own limit on the unacknowledged bytes for each follower.
        return encoded.putHeader(hasStockHeader ? SafeHeader.ID : RAFT, extra).setFlag(Message.Flag.NO_FC);
    }

    private static Message encode(Address to, Address from, long term, RaftMessage body, SafeHeader extra) {
        if (body instanceof Append m) {
            fill(extra, APPEND, m.round(), 0, 0);
            LogEntries entries = LogEntries.create(m.entries().toArray(new LogEntry[0]));
            long entryTerm = m.entries().isEmpty() ? term : m.entries().get(0).term();
            Header header =
                    new AppendEntriesRequest(from, term, m.prevIndex(), m.prevTerm(), entryTerm, m.commitIndex());
            return new ObjectMessage(to, entries).putHeader(RAFT, header);
        } else if (body instanceof Accepted m) {
            fill(extra, ACCEPTED, m.round(), 0, 0);
            AppendResult result = new AppendResult(AppendResult.Result.OK, m.index()).commitIndex(m.commitIndex());
            return new EmptyMessage(to).putHeader(RAFT, new AppendEntriesResponse(term, result));
        } else if (body instanceof Rejected m) {
            fill(extra, REJECTED, m.round(), m.prevIndex(), 0);
            AppendResult result = new AppendResult(AppendResult.Result.FAIL_ENTRY_NOT_FOUND, m.hint());
            return new EmptyMessage(to).putHeader(RAFT, new AppendEntriesResponse(term, result));
        } else if (body instanceof SnapshotOffer m) {
            fill(extra, SNAPSHOT_OFFER, m.round(), m.prevIndex(), 0);
            return new EmptyMessage(to).putHeader(RAFT, new InstallSnapshotRequest(term, from, m.index(), m.term()));
        } else if (body instanceof Poll m) {
            fill(extra, POLL, m.preVote(), 0, 0);
            return election(new EmptyMessage(to), new VoteRequest(term));
        } else if (body instanceof Vote m) {
            fill(extra, VOTE, m.preVote(), 0, m.eligible() ? 1 : 0);
            Header header = new VoteResponse(term, m.lastTerm(), m.lastIndex());
            return election(new BytesMessage(to, m.members().toBytes()), header);
        } else if (body instanceof Elected m) {
            fill(extra, ELECTED, 0, 0, 0);
            return election(new BytesMessage(to, m.members().toBytes()), new LeaderElected(m.leader()).currTerm(term));
        } else if (body instanceof ReadRequest m) {
            fill(extra, READ_REQUEST, m.id(), 0, 0);
        } else if (body instanceof ReadResponse m) {
            fill(extra, READ_RESPONSE, m.id(), m.index(), m.clockMillis());
        } else {
            fill(extra, TAKE_OVER, 0, 0, 0);
        }
        return new EmptyMessage(to);
    }

    /**
     * Returns the content of a message that has a header of RAFT or ELECTION.
     *
     * @throws RuntimeException if the message is malformed or comes from jgroups-raft's unmodified protocols
     */
    static Received decode(Message message) {
        Header header = message.getHeader(RAFT);
        if (header == null) {
            header = message.getHeader(ELECTION);
        }
        SafeHeader extra = header instanceof SafeHeader only ? only : message.getHeader(SafeHeader.ID);
        if (extra == null || extra.sender.storageId() == Members.VACANT) {
            throw new IllegalArgumentException("The sender does not run Elastickv's version of the protocol.");
        }
        RaftMessage body = decode(message, header, extra);
        return new Received(message.getSrc(), extra.sender, extra.clusterId, extra.currTerm(), body);
    }

    private static RaftMessage decode(Message message, Header header, SafeHeader extra) {
        return switch (extra.kind) {
            case APPEND -> {
                AppendEntriesRequest h = (AppendEntriesRequest) header;
                LogEntries entries = message.getObject();
                yield new Append(
                        (long) PREV_INDEX.get(h),
                        (long) PREV_TERM.get(h),
                        List.of(entries.toArray()),
                        (long) COMMIT.get(h),
                        extra.sequence);
            }
            case ACCEPTED -> new Accepted(result(header).index(), result(header).commitIndex(), extra.sequence);
            case REJECTED -> new Rejected(extra.index, result(header).index(), extra.sequence);
            case SNAPSHOT_OFFER -> {
                InstallSnapshotRequest h = (InstallSnapshotRequest) header;
                yield new SnapshotOffer(extra.index, (long) BASE_INDEX.get(h), (long) BASE_TERM.get(h), extra.sequence);
            }
            case POLL -> new Poll(extra.sequence);
            case VOTE -> {
                VoteResponse h = (VoteResponse) header;
                yield new Vote(
                        extra.sequence,
                        (long) LAST_TERM.get(h),
                        (long) LAST_INDEX.get(h),
                        members(message),
                        extra.detail != 0);
            }
            case ELECTED -> new Elected(((LeaderElected) header).leader(), members(message));
            case READ_REQUEST -> new ReadRequest(extra.sequence);
            case READ_RESPONSE -> new ReadResponse(extra.sequence, extra.index, extra.detail);
            case TAKE_OVER -> new TakeOver();
            default -> throw new IllegalArgumentException("The message has the unknown kind " + extra.kind + ".");
        };
    }

    private static void fill(SafeHeader extra, int kind, long sequence, long index, long detail) {
        extra.kind = kind;
        extra.sequence = sequence;
        extra.index = index;
        extra.detail = detail;
    }

    private static Message election(Message message, Header header) {
        return message.putHeader(ELECTION, header).setFlag(Message.Flag.OOB);
    }

    private static AppendResult result(Header header) {
        return (AppendResult) RESULT.get((AppendEntriesResponse) header);
    }

    private static Members members(Message message) {
        int offset = message.getOffset();
        return Members.fromBytes(Arrays.copyOfRange(message.getArray(), offset, offset + message.getLength()));
    }

    private static VarHandle field(Class<?> owner, String name, Class<?> type) {
        try {
            return MethodHandles.privateLookupIn(owner, MethodHandles.lookup()).findVarHandle(owner, name, type);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("This version of jgroups-raft is not supported. Use version 1.1.4.", e);
        }
    }
}
