package io.elastickv.redis.internal.stream;

import io.elastickv.redis.internal.command.Invocation;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.data.ReplyBudget;
import io.elastickv.redis.internal.resp.Reply;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One run of {@code XCLAIM} or {@code XAUTOCLAIM}, which transfer pending entries to the consumer in argument 3. */
final class Claim {

    private static final long DEFAULT_COUNT = 100;
    private static final long MAX_COUNT = Long.MAX_VALUE / StreamId.BYTES;
    /** {@code XAUTOCLAIM} examines at most this many pending entries for each entry that the client asks for. */
    private static final long EXAMINED_PER_ENTRY = 10;

    private final Invocation in;
    private final ReplyBudget budget = new ReplyBudget();
    private final List<Reply> claimed = new ArrayList<>();
    private long minIdleMillis;
    private long deliveredMillis;
    /** The delivery count that claimed entries get, or a negative number to derive it from the old count. */
    private long fixedDeliveries = -1;

    private boolean force;
    private boolean justId;
    private StreamId lastId = StreamId.MIN;
    /** The new owner, which is created only when the first entry is transferred. */
    private Group.@Nullable Consumer owner;

    Claim(Invocation in) {
        this.in = in;
        this.deliveredMillis = in.nowMillis();
    }

    /** Runs {@code XCLAIM}. */
    Reply claimListed() {
        Group group = PendingCommands.group(in);
        minIdleMillis = in.integer(4, "ERR Invalid min-idle-time argument for XCLAIM");
        List<StreamId> ids = new ArrayList<>();
        for (int i = 5; i < in.size(); i++) {
            StreamId id = IdSyntax.exactOrNull(in.raw(i));
            if (id == null) {
                break;
            }
            ids.add(id);
        }
        parseOptions(5 + ids.size());
        if (group.lastDelivered().isBefore(lastId)) {
            group.moveTo(lastId, group.entriesRead());
        }
        for (StreamId id : ids) {
            StreamEntry entry = group.stream().get(id);
            Group.Pending pending = group.pending(id);
            if (entry == null) {
                group.acknowledge(id);
            } else if (pending == null ? force : isIdle(pending)) {
                addToReply(entry);
                transfer(group, id, pending == null ? 1 : pending.deliveries());
            }
        }
        return Reply.array(claimed);
    }

    private void parseOptions(int from) {
        long now = in.nowMillis();
        for (int i = from; i < in.size(); i++) {
            boolean hasValue = i + 1 < in.size();
            if (in.is(i, "force")) {
                force = true;
            } else if (in.is(i, "justid")) {
                justId = true;
            } else if (hasValue && in.is(i, "idle")) {
                deliveredMillis = now - optionValue(++i, "IDLE");
            } else if (hasValue && in.is(i, "time")) {
                deliveredMillis = optionValue(++i, "TIME");
            } else if (hasValue && in.is(i, "retrycount")) {
                fixedDeliveries = optionValue(++i, "RETRYCOUNT");
            } else if (hasValue && in.is(i, "lastid")) {
                lastId = IdSyntax.exact(in.raw(++i));
            } else {
                throw new CommandException("ERR Unrecognized XCLAIM option " + StreamErrors.quote(in.raw(i)));
            }
        }
        if (deliveredMillis < 0 || deliveredMillis > now) {
            deliveredMillis = now;
        }
    }

    private long optionValue(int index, String option) {
        return in.integer(index, "ERR Invalid " + option + " option argument for XCLAIM");
    }

    /** Runs {@code XAUTOCLAIM}. */
    Reply claimIdle() {
        minIdleMillis = in.integer(4, "ERR Invalid min-idle-time argument for XAUTOCLAIM");
        StreamId first = IdSyntax.start(in.raw(5));
        long count = parseCountAndJustId();
        Group group = PendingCommands.group(in);
        // The changes are collected first, because the tree must not change while its pending entries are iterated.
        List<Runnable> changes = new ArrayList<>();
        List<Reply> deleted = new ArrayList<>();
        Iterator<Group.Pending> candidates =
                group.pending(null, first, StreamId.MAX).iterator();
        for (long left = count * EXAMINED_PER_ENTRY;
                left > 0 && changes.size() < count && candidates.hasNext();
                left--) {
            Group.Pending pending = candidates.next();
            StreamEntry entry = group.stream().get(pending.id());
            if (entry == null) {
                deleted.add(budget.charge(pending.id().reply()));
                changes.add(() -> group.acknowledge(pending.id()));
            } else if (isIdle(pending)) {
                addToReply(entry);
                changes.add(() -> transfer(group, pending.id(), pending.deliveries()));
            }
        }
        StreamId cursor = candidates.hasNext() ? candidates.next().id() : StreamId.MIN;
        changes.forEach(Runnable::run);
        return Reply.array(cursor.reply(), Reply.array(claimed), Reply.array(deleted));
    }

    private long parseCountAndJustId() {
        String badCount = "ERR COUNT must be > 0";
        long count = DEFAULT_COUNT;
        for (int i = 6; i < in.size(); i++) {
            if (in.is(i, "justid")) {
                justId = true;
            } else if (in.is(i, "count") && i + 1 < in.size()) {
                count = in.integer(++i, badCount);
                if (count < 1 || count > MAX_COUNT) {
                    throw new CommandException(badCount);
                }
            } else {
                throw CommandException.syntax();
            }
        }
        return count;
    }

    private boolean isIdle(Group.Pending pending) {
        return pending.idleMillis(in.nowMillis()) >= minIdleMillis;
    }

    private void addToReply(StreamEntry entry) {
        claimed.add(budget.charge(justId ? entry.id().reply() : entry.reply()));
    }

    private void transfer(Group group, StreamId id, long oldDeliveries) {
        if (owner == null) {
            owner = GroupCommands.touch(in, 1, group, 3);
        }
        long deliveries = fixedDeliveries >= 0 ? fixedDeliveries : oldDeliveries + (justId ? 0 : 1);
        group.assign(id, owner, deliveredMillis, deliveries);
    }
}
