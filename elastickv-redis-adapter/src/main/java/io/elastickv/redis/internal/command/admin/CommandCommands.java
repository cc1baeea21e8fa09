package io.elastickv.redis.internal.command.admin;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.redis.internal.command.Call;
import io.elastickv.redis.internal.command.CommandDescriptions;
import io.elastickv.redis.internal.command.CommandSpec;
import io.elastickv.redis.internal.command.CommandTable;
import io.elastickv.redis.internal.command.key.ScanCommands;
import io.elastickv.redis.internal.command.syntax.Ascii;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.command.syntax.KeySpec;
import io.elastickv.redis.internal.glob.Glob;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Implements {@code COMMAND}, which describes the command table to clients. */
public final class CommandCommands {

    /** A description needs a thousand times the memory of a name. The limit is twice the number of Redis commands. */
    private static final int MAX_NAMES = 1000;

    private static final String FLAGS = "loading stale";

    private final CommandTable table;

    // All clients share these large replies.
    @GuardedBy("this")
    private @Nullable Reply allInfos;

    @GuardedBy("this")
    private @Nullable Reply allDocs;

    public CommandCommands(CommandTable table) {
        this.table = table;
    }

    public void define() {
        CommandSpec command = table.add("command", -1)
                .flags(FLAGS)
                .categories("connection")
                .group("server")
                .since("2.8.13")
                .tips("nondeterministic_output_order")
                .complexity("O(N) where N is the total number of Redis commands")
                .doc("Describes commands.", "")
                .does(call -> call.reply(allInfos()));
        command.sub("count", 2, "2.8.13", FLAGS, "Returns the number of commands.")
                .does(call -> call.reply(Reply.integer(table.commands().size())));
        command.sub("info", -2, "2.8.13", FLAGS, "Describes commands for clients.")
                .syntax("[command-name [command-name ...]]")
                .tips("nondeterministic_output_order")
                .does(this::info);
        command.sub("docs", -2, "7.0.0", FLAGS, "Describes commands for humans.")
                .syntax("[command-name [command-name ...]]")
                .tips("nondeterministic_output_order")
                .does(this::docs);
        command.sub("list", -2, "7.0.0", FLAGS, "Lists the commands.")
                .syntax("[FILTERBY (MODULE module-name|ACLCAT category|PATTERN pattern)]")
                .tips("nondeterministic_output_order")
                .does(this::list);
        command.sub("getkeys", -4, "2.8.13", FLAGS, "Extracts the keys from a command.")
                .syntax("command [arg [arg ...]]")
                .does(call -> keys(call, false));
        command.sub("getkeysandflags", -4, "7.0.0", FLAGS, "Extracts the keys and their access flags from a command.")
                .syntax("command [arg [arg ...]]")
                .does(call -> keys(call, true));
        command.help("5.0.0", HELP);
        command.subcommands().forEach(sub -> sub.categories("connection"));
    }

    private static final List<String> HELP = List.of(
            "(no subcommand)",
            "    Return details about all Redis commands.",
            "COUNT",
            "    Return the total number of commands in this Redis server.",
            "LIST",
            "    Return a list of all commands in this Redis server.",
            "INFO [<command-name> ...]",
            "    Return details about multiple Redis commands.",
            "    If no command names are given, documentation details for all",
            "    commands are returned.",
            "DOCS [<command-name> ...]",
            "    Return documentation details about multiple Redis commands.",
            "    If no command names are given, documentation details for all",
            "    commands are returned.",
            "GETKEYS <full-command>",
            "    Return the keys from a full Redis command.",
            "GETKEYSANDFLAGS <full-command>",
            "    Return the keys and the access flags from a full Redis command.");

    /** Returns the command with the given full name, such as {@code client|list}, or null if there is none. */
    private @Nullable CommandSpec named(byte[] name) {
        String[] parts = Ascii.lower(name).split("\\|", -1);
        CommandSpec spec = table.byName(parts[0]);
        if (spec == null || parts.length == 1) {
            return spec;
        }
        return parts.length == 2 ? spec.subcommand(parts[1]) : null;
    }

    private static void checkCount(Call call) {
        if (call.size() - 2 > MAX_NAMES) {
            throw new CommandException("ERR too many command names: ask for at most " + MAX_NAMES);
        }
    }

    private void info(Call call) {
        checkCount(call);
        if (call.size() == 2) {
            call.reply(allInfos());
            return;
        }
        List<Reply> replies = new ArrayList<>();
        for (int i = 2; i < call.size(); i++) {
            CommandSpec spec = named(call.raw(i));
            replies.add(spec == null ? Replies.NULL : CommandDescriptions.info(spec));
        }
        call.reply(Reply.array(replies));
    }

    private synchronized Reply allInfos() {
        if (allInfos == null) {
            allInfos = Reply.array(
                    table.commands().stream().map(CommandDescriptions::info).toList());
        }
        return allInfos;
    }

    private synchronized Reply allDocs() {
        if (allDocs == null) {
            allDocs = CommandDescriptions.docs(table.commands());
        }
        return allDocs;
    }

    private void docs(Call call) {
        checkCount(call);
        if (call.size() == 2) {
            call.reply(allDocs());
            return;
        }
        List<CommandSpec> specs = new ArrayList<>();
        for (int i = 2; i < call.size(); i++) {
            CommandSpec spec = named(call.raw(i));
            if (spec != null) {
                specs.add(spec);
            }
        }
        call.reply(CommandDescriptions.docs(specs));
    }

    private void list(Call call) {
        Predicate<CommandSpec> wanted = spec -> true;
        if (call.size() == 5 && call.is(2, "filterby")) {
            if (call.is(3, "module")) {
                wanted = spec -> false;
            } else if (call.is(3, "aclcat")) {
                String category = "@" + Ascii.lower(call.raw(4));
                wanted = spec -> CommandDescriptions.categories(spec).contains(category);
            } else if (call.is(3, "pattern")) {
                Glob pattern = ScanCommands.pattern(call.raw(4), true);
                wanted = spec -> pattern.matches(spec.fullName().getBytes(ISO_8859_1));
            } else {
                throw CommandException.syntax();
            }
        } else if (call.size() != 2) {
            throw CommandException.syntax();
        }
        Stream<CommandSpec> listed = call.size() == 5 ? table.withSubcommands() : table.commands().stream();
        call.reply(Reply.array(
                listed.filter(wanted).map(spec -> Reply.bulk(spec.fullName())).toList()));
    }

    private void keys(Call call, boolean withFlags) {
        byte[][] arguments = java.util.Arrays.copyOfRange(call.arguments(), 2, call.size());
        CommandSpec spec = table.find(arguments);
        if (spec == null) {
            throw new CommandException("ERR Invalid command specified");
        }
        if (spec.keys().stream().allMatch(KeySpec::notKeys)) {
            throw new CommandException("ERR The command has no key arguments");
        }
        if (!spec.accepts(arguments.length)) {
            throw new CommandException("ERR Invalid number of arguments specified for command");
        }
        List<Reply> replies = new ArrayList<>();
        for (KeySpec part : spec.keys()) {
            for (int i : part.indexes(arguments)) {
                Reply key = Reply.bulk(arguments[i]);
                replies.add(withFlags ? Reply.array(key, CommandDescriptions.keyFlags(part, arguments)) : key);
            }
        }
        if (replies.isEmpty() && !spec.flags().contains("no_mandatory_keys")) {
            throw new CommandException("ERR Invalid arguments specified for command");
        }
        call.reply(Reply.array(replies));
    }
}
