package io.elastickv.redis.internal.script;

import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.redis.internal.command.Call;
import io.elastickv.redis.internal.command.CommandSpec;
import io.elastickv.redis.internal.command.CommandTable;
import io.elastickv.redis.internal.command.Server;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.ServiceLoader;
import java.util.concurrent.CompletableFuture;

/** Defines the script commands. Without a {@link ScriptEngine}, the commands that need an engine fail. */
public final class ScriptCommands {

    private static final String NO_ENGINE =
            "ERR scripts need the Lua engine: add the dependency io.elastickv:elastickv-lua to this node";

    /** The most digests that one {@code SCRIPT EXISTS} may name, because each digest costs a lookup in the store. */
    private static final int MAX_DIGESTS = 1000;

    private static final List<String> HELP = List.of(
            "EXISTS <sha1> [<sha1> ...]",
            "    Report for each digest whether the cluster has the script.",
            "FLUSH [ASYNC|SYNC]",
            "    Delete all scripts of the cluster.",
            "KILL",
            "    Always fails, because a script ends by itself at the time limit.",
            "LOAD <script>",
            "    Store a script for all nodes, and return its digest.");

    private final ScriptStore store = new ScriptStore();

    /** Adds the commands to the table. */
    public void define(CommandTable table, Server server) {
        CommandSpec script = table.container("script", "scripting", "2.6.0", "Manages Lua scripts.");
        script.sub("exists", -3, "2.6.0", "noscript", "Reports which scripts exist.")
                .syntax("sha1 [sha1 ...]")
                .tips("request_policy:all_shards response_policy:agg_logical_and")
                .alone()
                .does(call -> call.versions().handleWhenVersionLearned(call, this::exists));
        script.sub("flush", -2, "2.6.0", "noscript", "Deletes all scripts.")
                .syntax("[ASYNC|SYNC]")
                .tips("request_policy:all_nodes response_policy:all_succeeded")
                .alone()
                .does(call -> call.versions().handleWhenVersionLearned(call, this::flush));
        script.sub("kill", 2, "2.6.0", "noscript allow_busy", "Fails: a script ends by itself at the time limit.")
                .tips("request_policy:all_shards response_policy:one_succeeded")
                .does(call -> call.reply(Reply.error("NOTBUSY No scripts in execution right now.")));
        script.help("5.0.0", HELP);
        table.refuse("ERR SCRIPT DEBUG is not supported: debug the script on a Redis server", "script|debug");
        ServiceLoader.load(ScriptEngine.class, ScriptEngine.class.getClassLoader())
                .findFirst()
                .ifPresentOrElse(
                        engine -> new EvalCommands(server, engine, store).define(table, script),
                        () -> table.refuse(NO_ENGINE, "eval", "eval_ro", "evalsha", "evalsha_ro", "script|load"));
        script.subcommands().forEach(sub -> sub.categories("scripting"));
    }

    private void exists(Call call) {
        boolean active = call.runner().supportsCollections();
        if (active && call.size() - 2 > MAX_DIGESTS) {
            throw new CommandException("ERR SCRIPT EXISTS accepts at most " + MAX_DIGESTS + " digests: send fewer");
        }
        List<CompletableFuture<Boolean>> lookups = new ArrayList<>();
        for (int i = 2; i < call.size(); i++) {
            String sha = active ? EvalCommands.digest(call, i) : null;
            lookups.add(sha == null ? CompletableFuture.completedFuture(false) : store.exists(call.store(), sha));
        }
        call.reply(
                Futures.all(lookups.stream()),
                found -> Reply.array(found.stream().map(Reply::integer).toList()));
    }

    private void flush(Call call) {
        if (call.size() > 3 || (call.size() == 3 && !call.is(2, "sync") && !call.is(2, "async"))) {
            throw new CommandException("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
        } else if (call.runner().supportsCollections()) {
            call.reply(store.flush(call.store(), call.versions().require("SCRIPT FLUSH")), done -> Replies.OK);
        } else {
            // No script can have been stored before cluster version 3.
            call.reply(Replies.OK);
        }
    }
}
