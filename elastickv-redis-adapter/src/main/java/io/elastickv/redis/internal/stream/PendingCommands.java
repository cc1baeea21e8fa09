package io.elastickv.redis.internal.stream;

import io.elastickv.redis.internal.command.Family;
import io.elastickv.redis.internal.command.Invocation;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.data.ReplyBudget;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/** Implements the commands for entries that a consumer group has delivered and that are not yet acknowledged. */
final class PendingCommands {

    private PendingCommands() {}

    static void define(Family stream) {
        stream.add("xack", -4, "5.0.0", "write fast", "RW update")
                .doc("Acknowledges entries, so that they are no longer pending.", "key group id [id ...]")
                .runs(PendingCommands::acknowledge);
        stream.add("xpending", -3, "5.0.0", "readonly", "RO access")
                .tips("nondeterministic_output")
                .doc(
                        "Summarizes or lists the pending entries of a group.",
                        "key group [[IDLE min-idle-time] first-id last-id count [consumer]]")
                .runs(in -> in.size() == 3 ? summarize(group(in)) : list(in));
        stream.add("xclaim", -6, "5.0.0", "write fast", "RW update")
                .tips("nondeterministic_output")
                .doc(
                        "Transfers pending entries to a consumer.",
                        "key group consumer min-idle-time id [id ...] [IDLE milliseconds] [TIME unix-time-milliseconds]"
                                + " [RETRYCOUNT count] [FORCE] [JUSTID] [LASTID last-id]")
                .runs(in -> new Claim(in).claimListed());
        stream.add("xautoclaim", -6, "6.2.0", "write fast", "RW delete")
                .tips("nondeterministic_output")
                .doc(
                        "Finds idle pending entries and transfers them to a consumer.",
                        "key group consumer min-idle-time first-id [COUNT count] [JUSTID]")
                .runs(in -> new Claim(in).claimIdle());
    }

    /** Returns the group that the first two arguments name, or fails with {@code NOGROUP}. */
    static Group group(Invocation in) {
        Group group = Group.find(StreamCommands.find(in), in.raw(2));
        if (group == null) {
            throw StreamErrors.noKeyOrGroup(in.raw(1), in.raw(2), "");
        }
        return group;
    }

    private static Reply acknowledge(Invocation in) {
        Group group = Group.find(StreamCommands.find(in), in.raw(2));
        if (group == null) {
            return Replies.ZERO;
        }
        long acknowledged = 0;
        for (StreamId id : StreamCommands.ids(in, 3)) {
            acknowledged += group.acknowledge(id) ? 1 : 0;
        }
        return Reply.integer(acknowledged);
    }

    private static Reply summarize(Group group) {
        Span<Group.Pending> pending = group.pending();
        if (pending.isEmpty()) {
            return Reply.array(Replies.ZERO, Replies.NULL, Replies.NULL, Replies.NULL_ARRAY);
        }
        ReplyBudget budget = new ReplyBudget();
        List<Reply> owners = new ArrayList<>();
        for (Group.Consumer consumer : group.consumers()) {
            long owned = group.pendingOf(consumer).size();
            if (owned > 0) {
                owners.add(budget.charge(Reply.array(Reply.bulk(consumer.name()), Reply.bulk(Long.toString(owned)))));
            }
        }
        return Reply.array(
                Reply.integer(pending.size()),
                pending.first().id().reply(),
                pending.reversed().first().id().reply(),
                Reply.array(owners));
    }

    private static Reply list(Invocation in) {
        if (in.size() < 6 || in.size() > 9) {
            throw CommandException.syntax();
        }
        boolean filtered = in.is(3, "idle");
        long minIdleMillis = filtered ? in.integer(4) : 0;
        int at = filtered ? 5 : 3;
        if (at + 3 > in.size()) {
            throw CommandException.syntax();
        }
        long count = in.integer(at + 2);
        StreamId first = IdSyntax.start(in.raw(at));
        StreamId last = IdSyntax.end(in.raw(at + 1));
        Group group = group(in);
        Group.Consumer owner = null;
        if (at + 3 < in.size()) {
            owner = group.consumer(in.raw(at + 3));
            if (owner == null) {
                return Replies.EMPTY_ARRAY;
            }
        }
        ReplyBudget budget = new ReplyBudget();
        List<Reply> rows = new ArrayList<>();
        Iterator<Group.Pending> candidates = group.pending(owner, first, last).iterator();
        while (rows.size() < count && candidates.hasNext()) {
            Group.Pending pending = candidates.next();
            long idleMillis = pending.idleMillis(in.nowMillis());
            if (idleMillis >= minIdleMillis) {
                rows.add(budget.charge(Reply.array(
                        pending.id().reply(),
                        Reply.bulk(pending.consumerName()),
                        Reply.integer(idleMillis),
                        Reply.integer(pending.deliveries()))));
            }
        }
        return Reply.array(rows);
    }
}
