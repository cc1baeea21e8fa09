package io.elastickv.redis.internal.command;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.Limits;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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
        /** The command starts after all earlier commands that share a key with it have completed. */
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

    /**
     * Describes the positions of keys among a command's arguments.
     *
     * @param first the index of the first key
     * @param last the index of the last key relative to the first; a negative value counts from the end of the
     *     arguments
     * @param step the distance between consecutive keys
     * @param flags the Redis key flags, which describe how the command uses the keys
     * @param notes a remark for {@code COMMAND INFO}, or an empty string
     */
    record Keys(int first, int last, int step, String flags, String notes) {

        /**
         * Returns the Redis key flags, which say how the command uses its keys, for the given arguments. The arguments
         * matter for {@code SET}, which reads its key only if the {@code GET} option is present.
         */
        String flagsFor(byte[][] arguments) {
            if (!flags.contains("variable_flags")) {
                return flags;
            }
            for (int i = 3; i < arguments.length; i++) {
                if (Ascii.equal(arguments[i], "get")) {
                    return "RW access update";
                }
            }
            return "OW update";
        }

        int lastIndex(int argumentCount) {
            return last < 0 ? argumentCount + last : first + last;
        }
    }

    private static final int[] NO_KEYS = new int[0];

    private final String name;
    private final int arity;
    private final @Nullable CommandSpec parent;
    private final Map<String, CommandSpec> subcommands = new LinkedHashMap<>();
    private final List<Keys> keys = new ArrayList<>();
    private final List<String> tips = new ArrayList<>();
    private final CommandStatistics statistics = new CommandStatistics();
    private List<String> flags = List.of();
    private List<String> categories = List.of();
    private Order order = Order.IMMEDIATE;
    private @Nullable Predicate<Call> mergeable;
    private @Nullable GroupHandler groupHandler;
    private boolean sameSlot;
    private String group = "generic";
    private String since = "1.0.0";
    private String complexity = "O(1)";
    private String summary = "";
    private String syntax = "";
    private @Nullable Handler handler;
    private @Nullable Function<Call, Handler> arrival;
    private boolean inTransactions = true;

    CommandSpec(String name, int arity, @Nullable CommandSpec parent) {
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

    @Nullable
    CommandSpec subcommand(String lowerName) {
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
        return mergeable != null && mergeable.test(call);
    }

    /** Executes mergeable calls that have the same key. */
    public void handleAll(List<? extends Call> calls) {
        Objects.requireNonNull(groupHandler).handle(calls);
    }

    /** Returns whether a client may use the command before authenticating. */
    public boolean withoutPassword() {
        return flags.contains("no_auth");
    }

    /** Returns whether the command may modify keys. */
    boolean writes() {
        return flags.contains("write");
    }

    /** Returns whether the command may modify keys, either directly or by executing a transaction. */
    public boolean mayWrite() {
        return writes() || name.equals("exec");
    }

    /**
     * Returns whether {@code CLIENT PAUSE ALL} delays this command. {@code CLIENT UNPAUSE} is never delayed, because a
     * delayed {@code CLIENT UNPAUSE} could not end the pause.
     */
    public boolean pauses() {
        return !fullName().equals("client|unpause");
    }

    /**
     * Returns whether the command is allowed in a transaction. An allowed command accesses only its own keys and does
     * not change how replies are sent.
     */
    boolean inTransactions() {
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
        return Objects.requireNonNull(handler, name);
    }

    /**
     * Returns the keys of a call.
     *
     * @throws CommandException if a key is empty or too long. Also thrown if the command needs all its keys in one
     *     slot, but the keys belong to different slots.
     */
    public Bytes[] keysOf(Call call) {
        int single = singleKeyIndex();
        int[] indexes = single > 0 ? new int[] {single} : keyIndexes(call.size());
        Bytes[] result = new Bytes[indexes.length];
        for (int i = 0; i < indexes.length; i++) {
            result[i] = call.bytes(indexes[i]);
            int length = result[i].length();
            if (length == 0 || length > Limits.MAX_KEY_BYTES) {
                throw new CommandException(
                        "ERR invalid key: length = " + length + " bytes: must be 1 to " + Limits.MAX_KEY_BYTES);
            }
        }
        if (sameSlot) {
            checkSameSlot(result);
        }
        return result;
    }

    static void checkSameSlot(Bytes[] keys) {
        for (int i = 1; i < keys.length; i++) {
            if (KeySlot.of(keys[i]) != KeySlot.of(keys[0])) {
                throw new CommandException(Failures.CROSS_SLOT);
            }
        }
    }

    private int[] keyIndexes(int argumentCount) {
        if (keys.isEmpty()) {
            return NO_KEYS;
        }
        int[] indexes = new int[argumentCount];
        int count = 0;
        for (Keys part : keys) {
            for (int i = part.first(); i <= part.lastIndex(argumentCount) && i < argumentCount; i += part.step()) {
                indexes[count++] = i;
            }
        }
        return Arrays.copyOf(indexes, count);
    }

    /** Returns the argument index of the key if the command always has exactly one key, and otherwise 0. */
    private int singleKeyIndex() {
        return keys.size() == 1 && keys.get(0).last() == 0 ? keys.get(0).first() : 0;
    }

    List<Keys> keys() {
        return keys;
    }

    List<String> flags() {
        return flags;
    }

    List<String> categories() {
        return categories;
    }

    List<String> tips() {
        return tips;
    }

    String group() {
        return group;
    }

    String since() {
        return since;
    }

    String complexity() {
        return complexity;
    }

    String summary() {
        return summary;
    }

    String syntax() {
        return syntax;
    }

    // The remaining methods define the command while the command table is built.

    CommandSpec sub(String subName, int subArity) {
        CommandSpec sub = new CommandSpec(subName, subArity, this);
        sub.group = group;
        subcommands.put(subName, sub);
        return sub;
    }

    CommandSpec flags(String words) {
        flags = words.isEmpty() ? List.of() : List.of(words.split(" "));
        return this;
    }

    CommandSpec categories(String words) {
        categories = words.isEmpty() ? List.of() : List.of(words.split(" "));
        return this;
    }

    CommandSpec tips(String words) {
        tips.addAll(List.of(words.split(" ")));
        return this;
    }

    CommandSpec key(int first, int last, int step, String keyFlags) {
        return key(first, last, step, keyFlags, "");
    }

    CommandSpec key(int first, int last, int step, String keyFlags, String notes) {
        keys.add(new Keys(first, last, step, keyFlags, notes));
        if (order == Order.IMMEDIATE) {
            order = Order.BY_KEY;
        }
        return this;
    }

    CommandSpec sharingASlot() {
        sameSlot = true;
        return this;
    }

    CommandSpec alone() {
        order = Order.ALONE;
        return inTransactions(false);
    }

    CommandSpec inTransactions(boolean value) {
        inTransactions = value;
        return this;
    }

    CommandSpec mergesAll(Predicate<Call> which, GroupHandler value) {
        mergeable = which;
        groupHandler = value;
        return this;
    }

    CommandSpec group(String value) {
        group = value;
        return this;
    }

    CommandSpec since(String value) {
        since = value;
        return this;
    }

    CommandSpec complexity(String value) {
        complexity = value;
        return this;
    }

    CommandSpec doc(String value, String arguments) {
        summary = value;
        syntax = arguments;
        return this;
    }

    CommandSpec does(Handler value) {
        handler = value;
        return this;
    }

    /**
     * Defines a command, such as {@code EXEC}, that must capture the connection's state on arrival but does its work
     * later. The given function is called as soon as the command arrives, so it sees the state that the preceding
     * commands have set up. The function returns the handler that does the work. The handler runs once the earlier
     * commands on the same keys have completed.
     */
    CommandSpec onArrival(Function<Call, Handler> value) {
        arrival = value;
        order = Order.BY_KEY;
        return this;
    }
}
