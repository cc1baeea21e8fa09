package io.elastickv.redis.internal.stream;

import io.elastickv.redis.internal.command.CommandTable;
import io.elastickv.redis.internal.command.Family;
import io.elastickv.redis.internal.command.Invocation;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.data.ReplyBudget;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Implements the commands that add, remove and list the entries of a stream. */
public final class StreamCommands {

    private static final String TRIMMING = "(MAXLEN|MINID) [operator] threshold [LIMIT count]";

    private StreamCommands() {}

    /** Adds all commands for streams to the table. */
    public static void define(CommandTable table) {
        Family stream = Family.collections(table, "stream");
        stream.add("xadd", -5, "5.0.0", "write denyoom fast")
                .key(1, 0, 1, "RW update", "Trimming may remove entries, so the command does not only insert.")
                .tips("nondeterministic_output")
                .doc(
                        "Appends an entry to a stream.",
                        "key [NOMKSTREAM] [" + TRIMMING + "] id field value [field value ...]")
                .runs(StreamCommands::add);
        stream.add("xtrim", -4, "5.0.0", "write", "RW delete")
                .tips("nondeterministic_output")
                .doc("Removes the oldest entries of a stream.", "key " + TRIMMING)
                .runs(StreamCommands::trim);
        stream.add("xdel", -3, "5.0.0", "write fast", "RW delete")
                .doc("Removes entries from a stream.", "key id [id ...]")
                .runs(StreamCommands::delete);
        stream.add("xsetid", -3, "5.0.0", "write denyoom fast", "RW update")
                .doc(
                        "Sets the last ID and the counters of a stream.",
                        "key last-id [ENTRIESADDED entries-added] [MAXDELETEDID max-deleted-id]")
                .runs(StreamCommands::setId);
        stream.add("xlen", 2, "5.0.0", "readonly fast", "RO")
                .doc("Counts the entries of a stream.", "key")
                .runs(in -> {
                    Stream found = find(in);
                    return Reply.integer(found == null ? 0 : found.size());
                });
        stream.add("xrange", -4, "5.0.0", "readonly", "RO access")
                .doc("Returns the entries in a range of IDs.", "key first-id last-id [COUNT count]")
                .runs(in -> range(in, false));
        stream.add("xrevrange", -4, "5.0.0", "readonly", "RO access")
                .doc("Returns the entries in a range of IDs, newest first.", "key last-id first-id [COUNT count]")
                .runs(in -> range(in, true));
        StreamRead.define(stream);
        GroupCommands.define(stream);
        PendingCommands.define(stream);
        StreamInfo.define(stream);
    }

    /** Returns the stream in the command's first argument, or null if the key does not exist. */
    static @Nullable Stream find(Invocation in) {
        return Stream.find(in.keyspace(), in.key(1));
    }

    /** Parses all arguments from an index on as IDs. */
    static List<StreamId> ids(Invocation in, int from) {
        List<StreamId> ids = new ArrayList<>();
        for (int i = from; i < in.size(); i++) {
            ids.add(IdSyntax.exact(in.raw(i)));
        }
        return ids;
    }

    private static Reply add(Invocation in) {
        TrimOptions trimming = new TrimOptions();
        boolean create = true;
        int at = 2;
        while (at < in.size()) {
            int next = trimming.parse(in, at);
            if (next > at) {
                at = next;
            } else if (in.is(at, "nomkstream")) {
                create = false;
                at++;
            } else {
                break;
            }
        }
        StreamId requested = null;
        boolean openSequence = false;
        if (at < in.size() && !in.is(at, "*")) {
            openSequence = IdSyntax.hasOpenSequence(in.raw(at));
            requested = openSequence ? IdSyntax.withOpenSequence(in.raw(at)) : IdSyntax.exact(in.raw(at));
        }
        trimming.check(false);
        int items = in.size() - at - 1;
        if (items < 2 || items % 2 != 0) {
            throw CommandException.arity("xadd");
        }
        if (!openSequence && StreamId.MIN.equals(requested)) {
            throw new CommandException("ERR The ID specified in XADD must be greater than 0-0");
        }
        Stream stream = create ? Stream.findOrCreate(in.keyspace(), in.key(1)) : find(in);
        if (stream == null) {
            return Replies.NULL;
        }
        StreamId id = requested == null
                ? newId(stream.lastId(), new StreamId(in.nowMillis(), 0), true)
                : newId(
                        stream.lastId(),
                        requested,
                        openSequence && requested.millis() == stream.lastId().millis());
        if (requested != null && id.millis() != requested.millis()) {
            throw idTooSmall();
        }
        stream.add(id, Arrays.asList(in.arguments()).subList(at + 1, in.size()));
        in.event('t', "xadd", in.key(1));
        trimming.apply(in, stream);
        return id.reply();
    }

    /** Returns {@code wanted} if it is greater than {@code last}, and otherwise, if allowed, the next free ID. */
    private static StreamId newId(StreamId last, StreamId wanted, boolean mayIncrease) {
        if (last.equals(StreamId.MAX)) {
            throw new CommandException("ERR The stream has exhausted the last possible ID, unable to add more items");
        }
        if (last.isBefore(wanted)) {
            return wanted;
        }
        if (!mayIncrease) {
            throw idTooSmall();
        }
        return last.next();
    }

    private static CommandException idTooSmall() {
        return new CommandException("ERR The ID specified in XADD is equal or smaller than the target stream top item");
    }

    private static Reply trim(Invocation in) {
        TrimOptions trimming = new TrimOptions();
        int at = 2;
        while (at < in.size()) {
            int next = trimming.parse(in, at);
            if (next == at) {
                throw CommandException.syntax();
            }
            at = next;
        }
        trimming.check(true);
        Stream stream = find(in);
        return Reply.integer(stream == null ? 0 : trimming.apply(in, stream));
    }

    private static Reply delete(Invocation in) {
        Stream stream = find(in);
        if (stream == null) {
            return Replies.ZERO;
        }
        long deleted = 0;
        for (StreamId id : ids(in, 2)) {
            deleted += stream.delete(id) ? 1 : 0;
        }
        if (deleted > 0) {
            in.event('t', "xdel", in.key(1));
        }
        return Reply.integer(deleted);
    }

    private static Reply setId(Invocation in) {
        StreamId lastId = IdSyntax.exact(in.raw(2));
        long added = Stream.UNKNOWN;
        StreamId maxDeleted = StreamId.MIN;
        for (int i = 3; i < in.size(); i += 2) {
            boolean hasValue = i + 1 < in.size();
            if (hasValue && in.is(i, "entriesadded")) {
                added = in.integer(i + 1);
                if (added < 0) {
                    throw new CommandException("ERR entries_added must be positive");
                }
            } else if (hasValue && in.is(i, "maxdeletedid")) {
                maxDeleted = IdSyntax.exact(in.raw(i + 1));
                if (lastId.isBefore(maxDeleted)) {
                    throw tooSmall("ID", "provided max_deleted_entry_id");
                }
            } else {
                throw CommandException.syntax();
            }
        }
        Stream stream = find(in);
        if (stream == null) {
            throw StreamErrors.noKey();
        }
        if (!stream.after(lastId).isEmpty()) {
            throw tooSmall("ID", "target stream top item");
        }
        if (added != Stream.UNKNOWN && added < stream.size()) {
            throw tooSmall("entries_added", "target stream length");
        }
        stream.setHistory(
                lastId,
                added == Stream.UNKNOWN ? stream.entriesAdded() : added,
                maxDeleted.equals(StreamId.MIN) ? stream.maxDeletedId() : maxDeleted);
        in.event('t', "xsetid", in.key(1));
        return Replies.OK;
    }

    private static CommandException tooSmall(String argument, String bound) {
        return new CommandException("ERR The " + argument + " specified in XSETID is smaller than the " + bound);
    }

    private static Reply range(Invocation in, boolean reverse) {
        StreamId first = IdSyntax.start(in.raw(reverse ? 3 : 2));
        StreamId last = IdSyntax.end(in.raw(reverse ? 2 : 3));
        long count = Long.MAX_VALUE;
        for (int i = 4; i < in.size(); i += 2) {
            if (!in.is(i, "count") || i + 1 == in.size()) {
                throw CommandException.syntax();
            }
            count = in.integer(i + 1);
        }
        Stream stream = find(in);
        if (stream == null) {
            return Replies.EMPTY_ARRAY;
        }
        if (count <= 0) {
            return Replies.NULL_ARRAY;
        }
        Span<StreamEntry> entries = stream.range(first, last);
        return new ReplyBudget().array((reverse ? entries.reversed() : entries).limit(count), StreamEntry::reply);
    }
}
