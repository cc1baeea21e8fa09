package io.elastickv.redis.internal.pubsub;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.shared.Message;
import io.elastickv.embedded.internal.shared.MessageBus;
import io.elastickv.embedded.internal.shared.MessageBus.Scope;
import io.elastickv.redis.internal.command.Call;
import io.elastickv.redis.internal.command.CommandSpec;
import io.elastickv.redis.internal.command.CommandTable;
import io.elastickv.redis.internal.command.Server;
import io.elastickv.redis.internal.command.SubscriptionChange;
import io.elastickv.redis.internal.command.syntax.Arguments;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.glob.Glob;
import io.elastickv.redis.internal.resp.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Defines the commands that publish messages, subscribe to channels and describe the subscriptions. */
public final class PubSubCommands {
    /** Only messages up to this size share a commit, so that a full group stays far below the limits of a batch. */
    private static final int MAX_MERGED_BYTES = 4096;

    /** Every message is matched against every pattern, in a time that grows with the length of the pattern. */
    private static final int MAX_PATTERN_BYTES = 4096;

    private static final List<String> HELP = List.of(
            "CHANNELS [<pattern>]",
            "    List the channels that have subscribers on any node.",
            "NUMPAT",
            "    Count the different patterns that have subscribers on any node.",
            "NUMSUB [<channel> ...]",
            "    Count the subscribers of each channel on all nodes, without patterns.",
            "SHARDCHANNELS [<pattern>]",
            "    List the shard channels that have subscribers on any node.",
            "SHARDNUMSUB [<shardchannel> ...]",
            "    Count the subscribers of each shard channel on all nodes.");

    private final Server server;
    private final @Nullable MessageBus bus;

    /** Creates the commands of an adapter. */
    public PubSubCommands(Server server) {
        this.server = server;
        this.bus = MessageBus.find(server.node()).orElse(null);
    }

    /** Adds the commands to the table. */
    public void define(CommandTable table) {
        if (bus != null) {
            table.messaging(new Publisher(bus, server.timeout()));
        }
        subscriptions(table, "", Scope.CHANNEL, "channel", "2.0.0");
        subscriptions(table, "p", Scope.PATTERN, "pattern", "2.0.0");
        subscriptions(table, "s", Scope.SHARD_CHANNEL, "shardchannel", "7.0.0");
        publish(table, "publish", false).since("2.0.0").doc("Sends a message to a channel.", "channel message");
        publish(table, "spublish", true)
                .since("7.0.0")
                .key(1, 0, 1, "not_key")
                .doc("Sends a message to a shard channel.", "shardchannel message");
        CommandSpec pubsub =
                table.container("pubsub", "pubsub", "2.8.0", "Describes the subscriptions of the whole cluster.");
        sub(pubsub, "channels", -2, (bus, in) -> names(bus, in, Scope.CHANNEL))
                .doc("Lists the channels that have subscribers.", "[pattern]");
        sub(pubsub, "numsub", -2, (bus, in) -> counts(bus, in, Scope.CHANNEL))
                .doc("Counts the subscribers of channels.", "[channel [channel ...]]");
        sub(pubsub, "numpat", 2, (bus, in) -> bus.names(Scope.PATTERN).thenApply(names -> Reply.integer(names.size())))
                .doc("Counts the patterns that have subscribers.", "");
        sub(pubsub, "shardchannels", -2, (bus, in) -> names(bus, in, Scope.SHARD_CHANNEL))
                .since("7.0.0")
                .doc("Lists the shard channels that have subscribers.", "[pattern]");
        sub(pubsub, "shardnumsub", -2, (bus, in) -> counts(bus, in, Scope.SHARD_CHANNEL))
                .since("7.0.0")
                .doc("Counts the subscribers of shard channels.", "[shardchannel [shardchannel ...]]");
        pubsub.help("6.2.0", HELP);
    }

    /** Returns the node's message bus, which itself waits for the cluster version that it needs. */
    private MessageBus bus(Call call) {
        if (bus == null) {
            call.versions().require("publish and subscribe");
        }
        return Objects.requireNonNull(bus);
    }

    private void subscriptions(CommandTable table, String prefix, Scope scope, String noun, String since) {
        String on = prefix + "subscribe";
        String off = prefix + "unsubscribe";
        String syntax = noun + " [" + noun + " ...]";
        CommandSpec subscribe = table.add(on, -2)
                .doc("Starts to receive messages.", syntax)
                .onArrival(call -> {
                    if (scope == Scope.PATTERN) {
                        checkPatterns(call, 1);
                    }
                    return new SubscriptionChange(call, on, scope)
                            .subscribe(arguments(call, 1), bus(call), server.timeout());
                });
        CommandSpec unsubscribe = table.add(off, -1)
                .doc("Stops receiving messages.", "[" + syntax + "]")
                .onArrival(call -> new SubscriptionChange(call, off, scope).unsubscribe(arguments(call, 1)));
        for (CommandSpec spec : List.of(subscribe, unsubscribe)) {
            if (scope == Scope.SHARD_CHANNEL) {
                spec.key(1, -1, 1, "not_key");
            }
            spec.flags("pubsub noscript loading stale")
                    .group("pubsub")
                    .since(since)
                    .complexity("O(N) where N is the number of names")
                    .alone()
                    .inTransactions(false);
        }
    }

    private CommandSpec publish(CommandTable table, String name, boolean sharded) {
        return table.add(name, 3)
                .flags("pubsub loading stale fast may_replicate")
                .group("pubsub")
                .complexity("O(N+M) where N is the number of subscribers and M is the number of subscribed patterns")
                .alsoUses(arguments -> List.of(Message.keyOf(KeySlot.of(arguments.raw(1)))))
                .runs(in -> Reply.integer(in.publish(in.raw(1), in.raw(2), sharded)))
                .shortcut(call -> new Publisher(bus(call), server.timeout()).publish(List.of(call), sharded))
                .mergesAll(
                        call -> call.raw(1).length + call.raw(2).length <= MAX_MERGED_BYTES,
                        calls -> new Publisher(bus(calls.get(0)), server.timeout()).publish(calls, sharded));
    }

    private CommandSpec sub(
            CommandSpec pubsub,
            String name,
            int arity,
            BiFunction<MessageBus, Arguments, CompletableFuture<Reply>> query) {
        return pubsub.sub(name, arity)
                .flags("pubsub loading stale")
                .since("2.8.0")
                .complexity("O(N) where N is the number of nodes and names")
                .alone()
                .inScripts(in -> query.apply(Objects.requireNonNull(bus), in).join())
                .does(call -> call.reply(query.apply(bus(call), call)));
    }

    private static void checkPatterns(Arguments in, int first) {
        if (IntStream.range(first, in.size()).anyMatch(i -> in.raw(i).length > MAX_PATTERN_BYTES)) {
            throw new CommandException("ERR pattern too long: use at most " + MAX_PATTERN_BYTES + " bytes");
        }
    }

    private static List<Bytes> arguments(Arguments in, int first) {
        return IntStream.range(first, in.size()).mapToObj(in::bytes).toList();
    }

    private static CompletableFuture<Reply> names(MessageBus bus, Arguments in, Scope scope) {
        if (in.size() > 3) {
            throw new CommandException(
                    "ERR unknown subcommand or wrong number of arguments for '" + in.text(1) + "'. Try PUBSUB HELP.");
        }
        checkPatterns(in, 2);
        Glob pattern = in.size() == 3 ? Glob.of(in.raw(2), false) : null;
        return bus.names(scope)
                .thenApply(names -> Reply.array(names.stream()
                        .map(UnsafeBytes::array)
                        .filter(name -> pattern == null || pattern.matches(name))
                        .map(Reply::bulk)
                        .toList()));
    }

    private static CompletableFuture<Reply> counts(MessageBus bus, Arguments in, Scope scope) {
        List<Bytes> names = arguments(in, 2);
        return bus.count(scope, names, false).thenApply(counts -> {
            List<Reply> items = new ArrayList<>();
            for (int i = 0; i < counts.length; i++) {
                items.add(Reply.bulk(UnsafeBytes.array(names.get(i))));
                items.add(Reply.integer(counts[i]));
            }
            return Reply.array(items);
        });
    }
}
