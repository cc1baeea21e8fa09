package io.elastickv.redis.internal.stream;

import io.elastickv.redis.internal.command.CommandSpec;
import io.elastickv.redis.internal.command.Family;
import io.elastickv.redis.internal.command.Invocation;
import io.elastickv.redis.internal.data.ReplyBudget;
import io.elastickv.redis.internal.resp.MapReply;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import java.util.List;

/** Implements {@code XINFO}. In every subcommand, the key is argument 2. */
final class StreamInfo {

    /** The number of entries in each list of {@code XINFO STREAM FULL}, unless the client gives a {@code COUNT}. */
    private static final long DEFAULT_COUNT = 10;

    private static final List<String> HELP = List.of(
            "STREAM <key> [FULL [COUNT <count>]]",
            "    Describe a stream. FULL adds its entries, groups and consumers.",
            "GROUPS <key>",
            "    List the consumer groups of a stream.",
            "CONSUMERS <key> <group>",
            "    List the consumers of a group.");

    private StreamInfo() {}

    static void define(Family stream) {
        CommandSpec xinfo = stream.table()
                .container("xinfo", "stream", "5.0.0", "Describes a stream, its groups or their consumers.");
        stream.sub(xinfo, "stream", -3, "5.0.0", "readonly", "RO access")
                .doc("Describes a stream.", "key [FULL [COUNT count]]")
                .runs(StreamInfo::describe);
        stream.sub(xinfo, "groups", 3, "5.0.0", "readonly", "RO access")
                .doc("Lists the consumer groups of a stream.", "key")
                .runs(in -> new ReplyBudget().array(Group.all(stream(in)), StreamInfo::summary));
        stream.sub(xinfo, "consumers", 4, "5.0.0", "readonly", "RO access")
                .tips("nondeterministic_output")
                .doc("Lists the consumers of a group.", "key group")
                .runs(StreamInfo::consumers);
        xinfo.help("5.0.0", HELP).categories("stream");
    }

    private static Stream stream(Invocation in) {
        Stream stream = Stream.find(in.keyspace(), in.key(2));
        if (stream == null) {
            throw StreamErrors.noKey();
        }
        return stream;
    }

    private static Reply consumers(Invocation in) {
        Group group = Group.find(stream(in), in.raw(3));
        if (group == null) {
            throw StreamErrors.noGroup(in.raw(2), in.raw(3));
        }
        return new ReplyBudget()
                .array(
                        group.consumers(),
                        consumer -> new MapReply()
                                .add("name", Reply.bulk(consumer.name()))
                                .add("pending", group.pendingOf(consumer).size())
                                .add("idle", Math.max(0, in.nowMillis() - consumer.seenMillis()))
                                .toReply());
    }

    private static Reply summary(Group group) {
        MapReply properties = new MapReply()
                .add("name", Reply.bulk(group.name()))
                .add("consumers", group.consumers().size())
                .add("pending", group.pending().size());
        return addProgress(properties, group).toReply();
    }

    private static Reply describe(Invocation in) {
        Stream stream = stream(in);
        MapReply properties = new MapReply()
                .add("length", stream.size())
                .add("radix-tree-keys", stream.blockCount())
                .add("radix-tree-nodes", stream.blockCount() + 1)
                .add("last-generated-id", stream.lastId().reply())
                .add("max-deleted-entry-id", stream.maxDeletedId().reply())
                .add("entries-added", stream.entriesAdded())
                .add("recorded-first-entry-id", stream.firstId().reply());
        Span<StreamEntry> entries = stream.all();
        if (in.size() == 3) {
            return properties
                    .add("groups", Group.all(stream).size())
                    .add("first-entry", firstOrNull(entries))
                    .add("last-entry", firstOrNull(entries.reversed()))
                    .toReply();
        }
        long count = fullCount(in);
        ReplyBudget budget = new ReplyBudget();
        return properties
                .add("entries", budget.array(entries.limit(count), StreamEntry::reply))
                .add("groups", budget.array(Group.all(stream), group -> details(group, count)))
                .toReply();
    }

    private static Reply firstOrNull(Span<StreamEntry> entries) {
        return entries.isEmpty() ? Replies.NULL : entries.first().reply();
    }

    private static long fullCount(Invocation in) {
        boolean hasCount = in.size() == 6 && in.is(4, "count");
        if (!in.is(3, "full") || (in.size() != 4 && !hasCount)) {
            throw StreamErrors.subcommandSyntax(in, "XINFO");
        }
        long count = hasCount ? in.integer(5) : DEFAULT_COUNT;
        return count < 0 ? DEFAULT_COUNT : count;
    }

    private static Reply details(Group group, long count) {
        ReplyBudget budget = new ReplyBudget();
        Span<Group.Pending> pending = group.pending();
        MapReply properties = new MapReply().add("name", Reply.bulk(group.name()));
        return addProgress(properties, group)
                .add("pel-count", pending.size())
                .add("pending", budget.array(pending.limit(count), entry -> row(entry, true)))
                .add("consumers", budget.array(group.consumers(), consumer -> details(group, consumer, count)))
                .toReply();
    }

    private static Reply details(Group group, Group.Consumer consumer, long count) {
        Span<Group.Pending> pending = group.pendingOf(consumer);
        return new MapReply()
                .add("name", Reply.bulk(consumer.name()))
                .add("seen-time", consumer.seenMillis())
                .add("pel-count", pending.size())
                .add("pending", new ReplyBudget().array(pending.limit(count), entry -> row(entry, false)))
                .toReply();
    }

    private static Reply row(Group.Pending pending, boolean withConsumer) {
        Reply id = pending.id().reply();
        Reply time = Reply.integer(pending.deliveredMillis());
        Reply deliveries = Reply.integer(pending.deliveries());
        return withConsumer
                ? Reply.array(id, Reply.bulk(pending.consumerName()), time, deliveries)
                : Reply.array(id, time, deliveries);
    }

    private static MapReply addProgress(MapReply properties, Group group) {
        long read = group.entriesRead();
        Long lag = group.lag();
        return properties
                .add("last-delivered-id", group.lastDelivered().reply())
                .add("entries-read", read == Stream.UNKNOWN ? Replies.NULL : Reply.integer(read))
                .add("lag", lag == null ? Replies.NULL : Reply.integer(lag));
    }
}
