package io.elastickv.redis.internal.command;

import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import java.util.ArrayList;
import java.util.List;

/**
 * Implements {@code SCRIPT} and {@code FUNCTION} for a server that has no scripts or functions. Commands that list,
 * look up or flush scripts behave as on an empty server. Commands that load or run a script fail with an error that
 * suggests transactions instead.
 */
final class ScriptCommands {

    private static final String NONE = "ERR scripts and functions are not supported: use MULTI, EXEC and WATCH instead";

    private ScriptCommands() {}

    static void define(CommandTable table) {
        table.refuse(
                NONE,
                "eval",
                "eval_ro",
                "evalsha",
                "evalsha_ro",
                "fcall",
                "fcall_ro",
                "script|load",
                "script|debug",
                "function|load",
                "function|restore",
                "function|dump");
        CommandSpec script =
                container(table, "script", "2.6.0", "Manages scripts, which this server does not support.");
        sub(script, "exists", -3, "noscript", "2.6.0", "Reports that none of the scripts exists.", "sha1 [sha1 ...]")
                .tips("request_policy:all_shards response_policy:agg_logical_and")
                .does(ScriptCommands::exists);
        sub(script, "flush", -2, "noscript", "2.6.0", "Has no effect: there are no scripts.", "[ASYNC|SYNC]")
                .tips("request_policy:all_nodes response_policy:all_succeeded")
                .does(call -> flush(call, "ERR SCRIPT FLUSH only support SYNC|ASYNC option"));
        sub(script, "kill", 2, "noscript allow_busy", "2.6.0", "Fails: no script is running.", "")
                .tips("request_policy:all_shards response_policy:one_succeeded")
                .does(ScriptCommands::kill);
        sub(script, "help", 2, "loading stale", "5.0.0", "Lists the subcommands.", "")
                .does(call -> call.reply(Help.reply("SCRIPT", SCRIPT_HELP)));
        CommandSpec function =
                container(table, "function", "7.0.0", "Manages functions, which this server does not support.");
        sub(
                        function,
                        "list",
                        -2,
                        "noscript",
                        "7.0.0",
                        "Always returns an empty list.",
                        "[LIBRARYNAME library-name-pattern] [WITHCODE]")
                .tips("nondeterministic_output_order")
                .does(ScriptCommands::list);
        sub(function, "stats", 2, "noscript allow_busy", "7.0.0", "Reports that there are no functions.", "")
                .tips("nondeterministic_output request_policy:all_shards response_policy:special")
                .does(call -> call.reply(Reply.map("running_script", Replies.NULL, "engines", NO_FUNCTIONS)));
        sub(function, "flush", -2, "write noscript", "7.0.0", "Has no effect: there are no functions.", "[ASYNC|SYNC]")
                .tips("request_policy:all_shards response_policy:all_succeeded")
                .does(ScriptCommands::flushFunctions);
        sub(function, "delete", 3, "write noscript", "7.0.0", "Fails: there are no libraries.", "library-name")
                .tips("request_policy:all_shards response_policy:all_succeeded")
                .does(call -> call.reply(Reply.error("ERR Library not found")));
        sub(function, "kill", 2, "noscript allow_busy", "7.0.0", "Fails: no function is running.", "")
                .tips("request_policy:all_shards response_policy:one_succeeded")
                .does(ScriptCommands::kill);
        sub(function, "help", 2, "loading stale", "7.0.0", "Lists the subcommands.", "")
                .does(call -> call.reply(Help.reply("FUNCTION", FUNCTION_HELP)));
    }

    private static final Reply NO_FUNCTIONS = Reply.map("LUA", Reply.map("libraries_count", 0, "functions_count", 0));

    private static final List<String> SCRIPT_HELP = List.of(
            "EXISTS <sha1> [<sha1> ...]",
            "    Return information about the existence of the scripts: there are none.",
            "FLUSH [ASYNC|SYNC]",
            "    Has no effect: there are no scripts.",
            "KILL",
            "    Fails: no script is running.");

    private static final List<String> FUNCTION_HELP = List.of(
            "DELETE <LIBRARY NAME>",
            "    Fails: there are no libraries.",
            "FLUSH [ASYNC|SYNC]",
            "    Has no effect: there are no functions.",
            "KILL",
            "    Fails: no function is running.",
            "LIST [LIBRARYNAME PATTERN] [WITHCODE]",
            "    Always returns an empty list.",
            "STATS",
            "    Return the number of functions: 0.");

    private static CommandSpec container(CommandTable table, String name, String since, String summary) {
        return table.add(name, -2)
                .group("scripting")
                .since(since)
                .complexity("Depends on subcommand.")
                .doc(summary, "");
    }

    private static CommandSpec sub(
            CommandSpec container, String name, int arity, String flags, String since, String summary, String syntax) {
        return container
                .sub(name, arity)
                .flags(flags)
                .categories(flags.startsWith("write") ? "write scripting" : "scripting")
                .since(since)
                .doc(summary, syntax);
    }

    private static void exists(Call call) {
        List<Reply> replies = new ArrayList<>();
        for (int i = 2; i < call.size(); i++) {
            replies.add(Replies.ZERO);
        }
        call.reply(Reply.array(replies));
    }

    private static void flush(Call call, String error) {
        if (call.size() > 3 || (call.size() == 3 && !call.is(2, "sync") && !call.is(2, "async"))) {
            throw new CommandException(error);
        }
        call.reply(Replies.OK);
    }

    private static void flushFunctions(Call call) {
        if (call.size() > 3) {
            throw new CommandException("ERR unknown subcommand or wrong number of arguments for '"
                    + CommandTable.quoted(call.raw(1), Integer.MAX_VALUE) + "'. Try FUNCTION HELP.");
        }
        flush(call, "ERR FUNCTION FLUSH only supports SYNC|ASYNC option");
    }

    private static void kill(Call call) {
        call.reply(Reply.error("NOTBUSY No scripts in execution right now."));
    }

    private static void list(Call call) {
        boolean code = false;
        boolean name = false;
        for (int i = 2; i < call.size(); i++) {
            if (!code && call.is(i, "withcode")) {
                code = true;
            } else if (!name && call.is(i, "libraryname")) {
                name = true;
                if (++i == call.size()) {
                    throw new CommandException("ERR library name argument was not given");
                }
            } else {
                throw new CommandException(
                        "ERR Unknown argument " + CommandTable.quoted(call.raw(i), Integer.MAX_VALUE));
            }
        }
        call.reply(Replies.EMPTY_ARRAY);
    }
}
