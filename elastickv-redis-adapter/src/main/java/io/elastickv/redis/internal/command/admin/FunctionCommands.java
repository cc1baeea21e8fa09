package io.elastickv.redis.internal.command.admin;

import io.elastickv.redis.internal.command.Call;
import io.elastickv.redis.internal.command.CommandSpec;
import io.elastickv.redis.internal.command.CommandTable;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import java.util.List;

/**
 * Implements {@code FUNCTION} for a server that has no functions. Commands that list or flush functions behave as on an
 * empty server. Commands that load or run a function fail with an error that suggests scripts instead.
 */
public final class FunctionCommands {

    private static final String NONE = "ERR functions are not supported: use EVAL or SCRIPT LOAD instead";

    private FunctionCommands() {}

    public static void define(CommandTable table) {
        table.refuse(NONE, "fcall", "fcall_ro", "function|load", "function|restore", "function|dump");
        CommandSpec function = table.container(
                "function", "scripting", "7.0.0", "Manages functions, which this server does not support.");
        function.sub("list", -2, "7.0.0", "noscript", "Always returns an empty list.")
                .syntax("[LIBRARYNAME library-name-pattern] [WITHCODE]")
                .tips("nondeterministic_output_order")
                .does(FunctionCommands::list);
        function.sub("stats", 2, "7.0.0", "noscript allow_busy", "Reports that there are no functions.")
                .tips("nondeterministic_output request_policy:all_shards response_policy:special")
                .does(call -> call.reply(Reply.map("running_script", Replies.NULL, "engines", NO_FUNCTIONS)));
        function.sub("flush", -2, "7.0.0", "write noscript", "Has no effect: there are no functions.")
                .syntax("[ASYNC|SYNC]")
                .tips("request_policy:all_shards response_policy:all_succeeded")
                .does(FunctionCommands::flush);
        function.sub("delete", 3, "7.0.0", "write noscript", "Fails: there are no libraries.")
                .syntax("library-name")
                .tips("request_policy:all_shards response_policy:all_succeeded")
                .does(call -> call.reply(Reply.error("ERR Library not found")));
        function.sub("kill", 2, "7.0.0", "noscript allow_busy", "Fails: no function is running.")
                .tips("request_policy:all_shards response_policy:one_succeeded")
                .does(FunctionCommands::kill);
        function.help("7.0.0", FUNCTION_HELP);
        function.subcommands().forEach(sub -> sub.categories(sub.writes() ? "write scripting" : "scripting"));
    }

    private static final Reply NO_FUNCTIONS = Reply.map("LUA", Reply.map("libraries_count", 0, "functions_count", 0));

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

    private static void flush(Call call) {
        if (call.size() > 3) {
            throw new CommandException("ERR unknown subcommand or wrong number of arguments for '"
                    + CommandTable.quoted(call.raw(1), Integer.MAX_VALUE) + "'. Try FUNCTION HELP.");
        }
        if (call.size() == 3 && !call.is(2, "sync") && !call.is(2, "async")) {
            throw new CommandException("ERR FUNCTION FLUSH only supports SYNC|ASYNC option");
        }
        call.reply(Replies.OK);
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
