package io.elastickv.redis.internal.command;

import io.elastickv.api.Bytes;
import io.elastickv.redis.internal.command.syntax.Arguments;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.command.syntax.Help;
import io.elastickv.redis.internal.command.syntax.KeySpec;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The metadata and the handler of a command. Argument validation, key extraction and the replies of {@code COMMAND} all
 * use this definition. A specification is filled in while the command table is built. Afterwards, only its statistics
 * change.
 */
public final class CommandSpec {

    /** Determines when a command may start, relative to the other commands of its connection. */
    public enum Order {
        /**
         * The command runs as soon as the adapter has read it, without waiting for earlier commands. This is for
         * commands that affect only the connection.
         */
        IMMEDIATE,
        /**
         * The command takes effect after all earlier commands. If the adapter orders commands only by key, the command
         * waits only for the earlier commands that share a key with it.
         */
        BY_KEY,
        /** The command starts after all earlier commands have completed, and later commands wait for it. */
        ALONE
    }

    /** Executes several calls as one operation, with the same result as executing them in order. */
    @FunctionalInterface
    public interface GroupHandler {

        /** Starts the calls. The contract of {@link Handler#handle} applies. */
        void handle(List<? extends Call> calls);
    }

    private static final Set<String> WRITE_INDIRECTLY = Set.of("exec", "eval", "evalsha");

    private final CommandTable table;
    private final String name;
    private final int arity;
    private final @Nullable CommandSpec parent;
    private final Map<String, CommandSpec> subcommands = new LinkedHashMap<>();
    private final KeyPositions keys = new KeyPositions();
    private final CommandDocumentation documentation = new CommandDocumentation();
    private final CommandStatistics statistics = new CommandStatistics();
    private List<String> flags = List.of();
    private boolean writes;
    private List<String> categories = List.of();
    private Order order = Order.IMMEDIATE;
    private @Nullable Predicate<Call> mergeable;
    private @Nullable GroupHandler groupHandler;

    private @Nullable DataCommand dataCommand;
    private @Nullable DataCommand inScripts;
    private @Nullable Handler shortcut;

    /** Chooses when a call starts, because an earlier {@code CONFIG SET} in the pipeline may enable notifications. */
    private final Handler shortcutIfAllowed = call -> {
        if (takesShortcut()) {
            Objects.requireNonNull(shortcut).handle(call);
        } else {
            call.runAtLeader();
        }
    };

    private @Nullable Handler handler;
    private @Nullable Function<Call, Handler> arrival;
    private @Nullable Predicate<Call> combinable;
    private boolean inTransactions = true;

    CommandSpec(CommandTable table, String name, int arity, @Nullable CommandSpec parent) {
        this.table = table;
        this.name = name;
        this.arity = arity;
        this.parent = parent;
    }

    /** Returns the lower-case name. The name of a subcommand does not include its parent command. */
    public String name() {
        return name;
    }

    /** Returns the name including the parent command, such as {@code client|list}. */
    public String fullName() {
        return parent == null ? name : parent.name + "|" + name;
    }

    /** Returns the usage statistics of this command. */
    public CommandStatistics statistics() {
        return statistics;
    }

    /**
     * Returns the number of arguments, including the command name. A negative value {@code -n} means at least {@code n}
     * arguments.
     */
    public int arity() {
        return arity;
    }

    /** Returns whether the command accepts the given number of arguments. */
    public boolean accepts(int argumentCount) {
        return arity >= 0 ? argumentCount == arity : argumentCount >= -arity;
    }

    /** Returns the subcommands in the order in which they were defined. */
    public Collection<CommandSpec> subcommands() {
        return subcommands.values();
    }

    /** Returns whether the command has subcommands. */
    public boolean isContainer() {
        return !subcommands.isEmpty();
    }

    public @Nullable CommandSpec subcommand(String lowerName) {
        return subcommands.get(lowerName);
    }

    /** Returns the rule that determines when the command may start. */
    public Order order() {
        return order;
    }

    /**
     * Returns whether the call may be merged with adjacent calls of the same command on the same key. Merged calls take
     * effect atomically and in order.
     */
    public boolean mergeable(Call call) {
        if (takesShortcut()) {
            return mergeable != null && mergeable.test(call);
        }
        return dataCommand != null && handler == null && keys.isSingle() && order == Order.BY_KEY && !blocks();
    }

    /** Executes mergeable calls that have the same key. */
    public void handleAll(List<? extends Call> calls) {
        if (groupHandler != null && takesShortcut() && calls.stream().allMatch(this::mergeable)) {
            groupHandler.handle(calls);
        } else {
            calls.get(0).runner().runAll(calls);
        }
    }

    /** Returns whether a call of this command may run in one request with other pipelined commands. */
    public boolean isCombinable(Call call) {
        if (combinable != null) {
            return combinable.test(call);
        }
        return dataCommand != null && handler == null && arrival == null && order == Order.BY_KEY && !blocks();
    }

    public boolean takesShortcut() {
        Messaging messaging = table.messaging();
        return shortcut != null && !(writes && messaging != null && messaging.notifies());
    }

    private boolean blocks() {
        return flags.contains("blocking");
    }

    /** Returns whether a client may use the command before authenticating. */
    public boolean withoutPassword() {
        return flags.contains("no_auth");
    }

    /** Returns whether the command may modify keys. */
    public boolean writes() {
        return writes;
    }

    /** Returns whether the command may modify keys, either directly or through a transaction or a script. */
    public boolean mayWrite() {
        return writes || flags.contains("may_replicate") || WRITE_INDIRECTLY.contains(fullName());
    }

    /**
     * Returns whether {@code CLIENT PAUSE ALL} delays this command. {@code CLIENT UNPAUSE} is never delayed, because a
     * delayed {@code CLIENT UNPAUSE} could not end the pause.
     */
    public boolean pauses() {
        return !fullName().equals("client|unpause");
    }

    /** Returns whether the command is allowed in a transaction. */
    public boolean inTransactions() {
        return inTransactions;
    }

    /**
     * Returns the handler for a call that has just arrived. Must be called on the connection's event loop.
     *
     * @throws CommandException if the state of the connection does not allow the command
     */
    public Handler handler(Call call) {
        if (arrival != null) {
            return arrival.apply(call);
        }
        if (handler != null) {
            return handler;
        }
        if (shortcut != null) {
            return shortcutIfAllowed;
        }
        Objects.requireNonNull(dataCommand, name);
        return blocks() ? table.blockingHandler() : Call::runAtLeader;
    }

    /**
     * Returns the store keys that a call of this command is expected to use.
     *
     * @throws CommandException if a key is empty, too long or reserved
     */
    public Bytes[] keysOf(Arguments call) {
        return keys.keysOf(call);
    }

    /** Returns the code that runs the command at the leader, or null if the command runs only in the adapter. */
    public @Nullable DataCommand dataCommand() {
        return dataCommand;
    }

    /** Returns the code that runs the command for a script, or null if scripts cannot use the command. */
    public @Nullable DataCommand inScripts() {
        return inScripts != null ? inScripts : dataCommand;
    }

    public List<KeySpec> keys() {
        return keys.parts();
    }

    public List<String> flags() {
        return flags;
    }

    public List<String> categories() {
        return categories;
    }

    public String group() {
        return documentation.group;
    }

    CommandDocumentation documentation() {
        return documentation;
    }

    // The remaining methods define the command while the command table is built.

    public CommandSpec sub(String subName, int subArity) {
        CommandSpec sub = new CommandSpec(table, subName, subArity, this);
        sub.group(group());
        subcommands.put(subName, sub);
        return sub;
    }

    /** Defines and returns a subcommand. If the subcommand has arguments, describe them with {@link #syntax}. */
    public CommandSpec sub(String subName, int subArity, String since, String subFlags, String summary) {
        return sub(subName, subArity).since(since).flags(subFlags).doc(summary, "");
    }

    /** Defines and returns the subcommand {@code HELP}, whose {@code lines} describe the other subcommands. */
    public CommandSpec help(String since, List<String> lines) {
        return sub("help", 2, since, "loading stale", "Lists the subcommands.")
                .does(call -> call.reply(Help.reply(name.toUpperCase(Locale.ROOT), lines)));
    }

    public CommandSpec flags(String words) {
        flags = words.isEmpty() ? List.of() : List.of(words.split(" "));
        writes = flags.contains("write");
        return this;
    }

    public CommandSpec categories(String words) {
        categories = words.isEmpty() ? List.of() : List.of(words.split(" "));
        return this;
    }

    public CommandSpec tips(String words) {
        documentation.tips.addAll(List.of(words.split(" ")));
        return this;
    }

    /** Declares keys at fixed positions. {@link KeySpec} describes the parameters. */
    public CommandSpec key(int first, int last, int step, String keyFlags) {
        return key(first, last, step, keyFlags, "");
    }

    public CommandSpec key(int first, int last, int step, String keyFlags, String notes) {
        return add(new KeySpec("", first, last, step, 0, false, keyFlags, notes));
    }

    /** Declares that the argument at {@code countIndex} is the number of the keys that follow it. */
    public CommandSpec countedKeys(int countIndex, String keyFlags) {
        return add(new KeySpec("", countIndex, 0, 1, 0, true, keyFlags, ""));
    }

    /**
     * Declares that keys follow an upper-case keyword, such as {@code STREAMS}.
     *
     * @param startFrom the index of the earliest valid position of the keyword
     * @param limit 2 if the first half of the arguments after the keyword are keys, or 0 if all of them are
     */
    public CommandSpec keysAfter(String keyword, int startFrom, int limit, String keyFlags) {
        return add(new KeySpec(keyword, startFrom, -1, 1, limit, false, keyFlags, ""));
    }

    private CommandSpec add(KeySpec part) {
        keys.add(part);
        return orderedByKey();
    }

    /**
     * Declares store keys that the command uses but that cannot be taken directly from its arguments, such as the key
     * in the target database of {@code MOVE}. Like the command's other keys, these keys are fetched before the command
     * runs. They also count when the adapter decides which earlier commands of the connection the command must wait
     * for.
     */
    public CommandSpec alsoUses(Function<Arguments, List<Bytes>> storeKeys) {
        keys.addDerived(storeKeys);
        return orderedByKey();
    }

    /** Declares that the command may leave its keys unused, so that a name that cannot be a key is not an error. */
    public CommandSpec mayIgnoreKeys() {
        keys.skipInvalidNames();
        return this;
    }

    private CommandSpec orderedByKey() {
        if (order == Order.IMMEDIATE) {
            order = Order.BY_KEY;
        }
        return this;
    }

    /** Makes the command wait for all earlier commands of its connection, and all later commands wait for it. */
    public CommandSpec alone() {
        order = Order.ALONE;
        return this;
    }

    /**
     * Lets the matching calls run in one request with other pipelined commands. Such calls skip the command's handler,
     * and run only the command's {@link DataCommand}.
     */
    public CommandSpec combinesIf(Predicate<Call> which) {
        combinable = which;
        return this;
    }

    public CommandSpec inTransactions(boolean value) {
        inTransactions = value;
        return this;
    }

    public CommandSpec mergesAll(Predicate<Call> which, GroupHandler value) {
        mergeable = which;
        groupHandler = value;
        return this;
    }

    public CommandSpec group(String value) {
        documentation.group = value;
        return this;
    }

    public CommandSpec since(String value) {
        documentation.since = value;
        return this;
    }

    public CommandSpec complexity(String value) {
        documentation.complexity = value;
        return this;
    }

    public CommandSpec doc(String value, String arguments) {
        documentation.summary = value;
        return syntax(arguments);
    }

    public CommandSpec syntax(String arguments) {
        documentation.syntax = arguments;
        return this;
    }

    /** Sets the handler that runs in the adapter. In a transaction, the data command runs instead, if there is one. */
    public CommandSpec does(Handler value) {
        handler = value;
        return this;
    }

    /** Sets the code that runs at the leader, for a single command, in a transaction and in a script. */
    public CommandSpec runs(DataCommand value) {
        dataCommand = value;
        return orderedByKey();
    }

    /**
     * Sets a fast path for this command: a handler that uses one plain operation of the store, such as a get or a put,
     * instead of running the command's {@link DataCommand} in a transaction. The handler must give the same result as
     * the {@code DataCommand}. For the cases that it does not cover, the handler calls {@link Call#runAtLeader()}.
     */
    public CommandSpec shortcut(Handler value) {
        shortcut = value;
        return this;
    }

    /** Sets the code with which scripts run a command that otherwise runs only in the adapter. */
    public CommandSpec inScripts(DataCommand value) {
        inScripts = value;
        return this;
    }

    /**
     * Defines a command, such as {@code EXEC}, that must capture the connection's state on arrival but does its work
     * later. The given function is called as soon as the command arrives, so it sees the state that the preceding
     * commands have set up. The function returns the handler that does the work. The handler runs once the earlier
     * commands on the same keys have completed.
     */
    public CommandSpec onArrival(Function<Call, Handler> value) {
        arrival = value;
        order = Order.BY_KEY;
        return this;
    }
}
