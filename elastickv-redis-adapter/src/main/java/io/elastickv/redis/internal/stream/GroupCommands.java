package io.elastickv.redis.internal.stream;

import io.elastickv.redis.internal.command.CommandSpec;
import io.elastickv.redis.internal.command.Family;
import io.elastickv.redis.internal.command.Invocation;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import java.util.List;

/** Implements {@code XGROUP}. In every subcommand, the key is argument 2 and the group's name is argument 3. */
final class GroupCommands {

    private static final List<String> HELP = List.of(
            "CREATE <key> <group> <id|$> [MKSTREAM] [ENTRIESREAD <count>]",
            "    Add a group that receives the entries after <id>. MKSTREAM creates a missing stream.",
            "SETID <key> <group> <id|$> [ENTRIESREAD <count>]",
            "    Make the group continue with the entries after <id>.",
            "DESTROY <key> <group>",
            "    Delete the group with its consumers and pending entries.",
            "CREATECONSUMER <key> <group> <consumer>",
            "    Add a consumer to the group.",
            "DELCONSUMER <key> <group> <consumer>",
            "    Delete a consumer and its pending entries.");

    /** The options of {@code CREATE} and {@code SETID}. */
    private record Options(boolean createStream, long entriesRead) {

        static Options parse(Invocation in, boolean mayCreateStream) {
            boolean createStream = false;
            long entriesRead = Stream.UNKNOWN;
            for (int i = 5; i < in.size(); i++) {
                if (mayCreateStream && in.is(i, "mkstream")) {
                    createStream = true;
                } else if (in.is(i, "entriesread") && i + 1 < in.size()) {
                    entriesRead = in.integer(++i);
                    if (entriesRead < Stream.UNKNOWN) {
                        throw new CommandException("ERR value for ENTRIESREAD must be positive or -1");
                    }
                } else {
                    throw StreamErrors.subcommandSyntax(in, "XGROUP");
                }
            }
            return new Options(createStream, entriesRead);
        }
    }

    private GroupCommands() {}

    static void define(Family stream) {
        CommandSpec xgroup =
                stream.table().container("xgroup", "stream", "5.0.0", "Manages the consumer groups of a stream.");
        stream.sub(xgroup, "create", -5, "5.0.0", "write denyoom", "RW insert")
                .doc("Creates a consumer group.", "key group id [MKSTREAM] [ENTRIESREAD entries-read]")
                .runs(GroupCommands::create);
        stream.sub(xgroup, "setid", -5, "5.0.0", "write", "RW update")
                .doc("Sets the last delivered ID of a group.", "key group id [ENTRIESREAD entries-read]")
                .runs(GroupCommands::setId);
        stream.sub(xgroup, "destroy", 4, "5.0.0", "write", "RW delete")
                .doc("Deletes a consumer group.", "key group")
                .runs(GroupCommands::destroy);
        stream.sub(xgroup, "createconsumer", 5, "6.2.0", "write denyoom", "RW insert")
                .doc("Adds a consumer to a group.", "key group consumer")
                .runs(GroupCommands::createConsumer);
        stream.sub(xgroup, "delconsumer", 5, "5.0.0", "write", "RW delete")
                .doc("Deletes a consumer and its pending entries.", "key group consumer")
                .runs(GroupCommands::deleteConsumer);
        xgroup.help("5.0.0", HELP).categories("stream");
    }

    /** Marks the consumer that an argument names as seen now, and creates the consumer if necessary. */
    static Group.Consumer touch(Invocation in, int keyIndex, Group group, int consumerIndex) {
        return group.touch(
                in.raw(consumerIndex), in.nowMillis(), () -> in.event('t', "xgroup-createconsumer", in.key(keyIndex)));
    }

    private static Stream stream(Invocation in) {
        Stream stream = Stream.find(in.keyspace(), in.key(2));
        if (stream == null) {
            throw new CommandException("ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you"
                    + " may want to use the MKSTREAM option to create an empty stream automatically.");
        }
        return stream;
    }

    private static Group group(Invocation in) {
        Group group = Group.find(stream(in), in.raw(3));
        if (group == null) {
            throw StreamErrors.noGroup(in.raw(2), in.raw(3));
        }
        return group;
    }

    private static Reply create(Invocation in) {
        Options options = Options.parse(in, true);
        // If a later check throws an exception, the new stream is discarded with the command's other changes.
        Stream stream = options.createStream() ? Stream.findOrCreate(in.keyspace(), in.key(2)) : stream(in);
        if (in.size() > 8) {
            throw StreamErrors.subcommandSyntax(in, "XGROUP");
        }
        StreamId id = in.is(4, "$") ? stream.lastId() : IdSyntax.exact(in.raw(4));
        if (Group.find(stream, in.raw(3)) != null) {
            throw new CommandException("BUSYGROUP Consumer Group name already exists");
        }
        Group.create(stream, in.raw(3), id, options.entriesRead());
        in.event('t', "xgroup-create", in.key(2));
        return Replies.OK;
    }

    private static Reply setId(Invocation in) {
        Options options = Options.parse(in, false);
        Group group = group(in);
        if (in.size() > 7) {
            throw StreamErrors.subcommandSyntax(in, "XGROUP");
        }
        group.moveTo(in.is(4, "$") ? group.stream().lastId() : IdSyntax.bound(in.raw(4), 0), options.entriesRead());
        in.event('t', "xgroup-setid", in.key(2));
        return Replies.OK;
    }

    private static Reply destroy(Invocation in) {
        Group group = Group.find(stream(in), in.raw(3));
        if (group != null) {
            group.destroy();
            in.event('t', "xgroup-destroy", in.key(2));
        }
        return Reply.integer(group != null);
    }

    private static Reply createConsumer(Invocation in) {
        Group group = group(in);
        boolean absent = group.consumer(in.raw(4)) == null;
        if (absent) {
            touch(in, 2, group, 4);
        }
        return Reply.integer(absent);
    }

    private static Reply deleteConsumer(Invocation in) {
        Group group = group(in);
        Group.Consumer consumer = group.consumer(in.raw(4));
        if (consumer == null) {
            return Replies.ZERO;
        }
        long pending = group.remove(consumer);
        in.event('t', "xgroup-delconsumer", in.key(2));
        return Reply.integer(pending);
    }
}
