package io.elastickv.redis.internal.stream;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.collection.ValueType;
import io.elastickv.redis.internal.command.Family;
import io.elastickv.redis.internal.command.Invocation;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.data.ReplyBudget;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One attempt of {@code XREAD} or {@code XREADGROUP}. An attempt that finds no entries writes nothing, because a write
 * would wake the blocked command again.
 */
final class StreamRead {

    /** The number of entries that a command without {@code COUNT} receives at most after it has waited. */
    private static final long COUNT_AFTER_WAITING = 1000;

    private static final long NO_WAITING = -1;

    private final Invocation in;
    private final boolean grouped;
    private final ReplyBudget budget = new ReplyBudget();
    private long timeoutMillis = NO_WAITING;
    private long count;
    private boolean noAck;
    /** The index of the group's name, which the consumer's name follows, or 0 if there is no group. */
    private int groupIndex;

    private int firstKey;
    private int streams;

    private StreamRead(Invocation in, boolean grouped) {
        this.in = in;
        this.grouped = grouped;
    }

    static void define(Family stream) {
        String options = "[COUNT count] [BLOCK milliseconds] ";
        String keys = "STREAMS (key [key ...] id [id ...])";
        stream.add("xread", -4, "5.0.0", "readonly blocking")
                .keysAfter("STREAMS", 1, 2, "RO access")
                .doc("Returns the entries of streams after given IDs, and can wait for them.", options + keys)
                .runs(in -> new StreamRead(in, false).run());
        stream.add("xreadgroup", -7, "5.0.0", "write blocking")
                .keysAfter("STREAMS", 4, 2, "RO access")
                .doc(
                        "Delivers new or pending entries to a consumer of a group, and can wait for them.",
                        "GROUP (group consumer) " + options + "[NOACK] " + keys)
                .runs(in -> new StreamRead(in, true).run());
    }

    private Reply run() {
        parseOptions();
        List<StreamId> positions = new ArrayList<>();
        for (int i = firstKey; i < firstKey + streams; i++) {
            positions.add(position(i));
        }
        List<Reply> results = new ArrayList<>();
        for (int i = firstKey; i < firstKey + streams; i++) {
            Reply entries = read(i, positions.get(i - firstKey));
            if (entries != null && in.resp3()) {
                results.add(Reply.bulk(in.raw(i)));
                results.add(entries);
            } else if (entries != null) {
                results.add(Reply.array(Reply.bulk(in.raw(i)), entries));
            }
        }
        if (!results.isEmpty()) {
            return in.resp3() ? new Reply.Dictionary(results) : Reply.array(results);
        }
        return timeoutMillis == NO_WAITING ? Replies.NULL_ARRAY : block(positions);
    }

    private void parseOptions() {
        for (int at = 1; firstKey == 0; at++) {
            int following = in.size() - at - 1;
            if (following >= 1 && in.is(at, "block")) {
                if (in.inScript()) {
                    throw new CommandException(
                            "ERR " + in.text(0) + " command is not allowed with BLOCK option from scripts");
                }
                timeoutMillis = in.timeoutMillis(++at);
            } else if (following >= 1 && in.is(at, "count")) {
                count = Math.max(0, in.integer(++at));
            } else if (following >= 2 && in.is(at, "group")) {
                requireGrouped("GROUP");
                groupIndex = at + 1;
                at += 2;
            } else if (following >= 0 && in.is(at, "noack")) {
                requireGrouped("NOACK");
                noAck = true;
            } else if (following >= 1 && in.is(at, "streams")) {
                if (following % 2 != 0) {
                    throw new CommandException("ERR Unbalanced XREAD list of streams:"
                            + " for each stream key an ID or '$' must be specified.");
                }
                firstKey = at + 1;
                streams = following / 2;
            } else {
                throw CommandException.syntax();
            }
        }
        if (grouped && groupIndex == 0) {
            throw new CommandException("ERR Missing GROUP option for XREADGROUP");
        }
        if (count == 0 && hasWaited()) {
            count = COUNT_AFTER_WAITING;
        }
    }

    private void requireGrouped(String option) {
        if (!grouped) {
            throw new CommandException(
                    "ERR The " + option + " option is only supported by XREADGROUP. You called XREAD instead.");
        }
    }

    private boolean hasWaited() {
        return in.wokenBy() != null;
    }

    /** Returns the stream of a key. For a command that has waited, a key of another type counts as missing. */
    private @Nullable Stream stream(int keyIndex) {
        Bytes key = in.key(keyIndex);
        return hasWaited() && in.keyspace().type(key) != ValueType.STREAM ? null : Stream.find(in.keyspace(), key);
    }

    private Group group(int keyIndex) {
        Stream stream = stream(keyIndex);
        Group group = Group.find(stream, in.raw(groupIndex));
        if (group != null) {
            return group;
        }
        if (!hasWaited()) {
            throw StreamErrors.noKeyOrGroup(in.raw(keyIndex), in.raw(groupIndex), " in XREADGROUP with GROUP option");
        }
        throw new CommandException(
                stream == null
                        ? "UNBLOCKED the stream key no longer exists"
                        : "NOGROUP the consumer group this client was blocked on no longer exists");
    }

    /**
     * Checks a key, and returns the ID after which its stream is read. For a group, {@link StreamId#MAX} stands for the
     * entries that no consumer has received yet.
     */
    private StreamId position(int keyIndex) {
        Stream stream = grouped ? group(keyIndex).stream() : stream(keyIndex);
        int index = keyIndex + streams;
        if (in.is(index, "$")) {
            if (grouped) {
                throw new CommandException("ERR The $ ID is meaningless in the context of XREADGROUP: you want to read"
                        + " the history of this consumer by specifying a proper ID, or use the > ID to get new"
                        + " messages. The $ ID would just return an empty result set.");
            }
            return stream == null ? StreamId.MIN : stream.lastId();
        }
        if (in.is(index, ">")) {
            if (!grouped) {
                throw new CommandException("ERR The > ID can be specified only when calling XREADGROUP using the"
                        + " GROUP <group> <consumer> option.");
            }
            return StreamId.MAX;
        }
        return IdSyntax.exact(in.raw(index));
    }

    /** Returns the entries of one stream, or null if the reply does not mention the stream. */
    private @Nullable Reply read(int keyIndex, StreamId position) {
        if (grouped) {
            Group group = group(keyIndex);
            return position.equals(StreamId.MAX) ? deliverNew(keyIndex, group) : redeliver(keyIndex, group, position);
        }
        Stream stream = stream(keyIndex);
        if (stream == null) {
            return null;
        }
        Span<StreamEntry> entries = stream.after(position).limit(count);
        return entries.isEmpty() ? null : budget.array(entries, StreamEntry::reply);
    }

    private @Nullable Reply deliverNew(int keyIndex, Group group) {
        Span<StreamEntry> entries = group.stream().after(group.lastDelivered()).limit(count);
        if (entries.isEmpty()) {
            return null;
        }
        List<StreamId> ids = new ArrayList<>();
        Reply reply = budget.array(entries, entry -> {
            ids.add(entry.id());
            return entry.reply();
        });
        Group.Consumer consumer = GroupCommands.touch(in, keyIndex, group, groupIndex + 1);
        group.advance(ids);
        if (!noAck) {
            ids.forEach(id -> group.assign(id, consumer, in.nowMillis(), 1));
        }
        return reply;
    }

    /** Delivers the consumer's pending entries again. An entry that has been deleted is listed without fields. */
    private Reply redeliver(int keyIndex, Group group, StreamId position) {
        Group.Consumer consumer = GroupCommands.touch(in, keyIndex, group, groupIndex + 1);
        List<Group.Pending> delivered = new ArrayList<>();
        Reply reply = budget.array(
                group.pending(consumer, position.next(), StreamId.MAX).limit(count), pending -> {
                    StreamEntry entry = group.stream().get(pending.id());
                    if (entry == null) {
                        return Reply.array(pending.id().reply(), Replies.NULL_ARRAY);
                    }
                    delivered.add(pending);
                    return entry.reply();
                });
        delivered.forEach(pending -> group.assign(pending.id(), consumer, in.nowMillis(), pending.deliveries() + 1));
        return reply;
    }

    /** Waits for the keys. The next attempt has explicit IDs, because {@code $} would skip the awaited entries. */
    private Reply block(List<StreamId> positions) {
        List<Bytes> keys = new ArrayList<>();
        byte[][] retry = in.arguments().clone();
        for (int i = 0; i < streams; i++) {
            keys.add(in.key(firstKey + i));
            if (!grouped) {
                retry[firstKey + streams + i] = positions.get(i).toString().getBytes(ISO_8859_1);
            }
        }
        return in.block(keys, timeoutMillis, Replies.NULL_ARRAY, retry);
    }
}
