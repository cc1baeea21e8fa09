package io.elastickv.redis.internal.command;

/**
 * Fills in the metadata that related commands have in common.
 *
 * @param table the table to which the commands are added
 * @param group the command group
 * @param category the ACL category that the commands have in addition to the categories of their flags
 * @param complexity the complexity of a command that does not state its own
 */
public record Family(CommandTable table, String group, String category, String complexity) {
    private static final String PER_ELEMENT =
            "O(log N) for each element that is read or changed, N being the size of the collection.";

    /** Returns the family of the commands that work on keys of any type. */
    public static Family keys(CommandTable table) {
        return new Family(table, "generic", "keyspace", "O(1)");
    }

    /** Returns the family of the commands for strings. */
    public static Family strings(CommandTable table) {
        return new Family(table, "string", "string", "O(1)");
    }

    /** Returns the family for a type of collection. Its ACL category is the group's name without hyphens. */
    public static Family collections(CommandTable table, String group) {
        return new Family(table, group, group.replace("-", ""), PER_ELEMENT);
    }

    /** Adds a command without key positions. The ACL categories follow from the flags. */
    public CommandSpec add(String command, int arity, String since, String flags) {
        return describe(table.add(command, arity), since, flags);
    }

    /** Adds a command whose first argument is a key. */
    public CommandSpec add(String command, int arity, String since, String flags, String keyFlags) {
        return add(command, arity, since, flags).key(1, 0, 1, keyFlags);
    }

    /** Adds a subcommand whose first argument is a key. */
    public CommandSpec sub(CommandSpec parent, String name, int arity, String since, String flags, String keyFlags) {
        return describe(parent.sub(name, arity), since, flags).key(2, 0, 1, keyFlags);
    }

    /** Fills in a command or subcommand. The ACL categories follow from the flags. */
    private CommandSpec describe(CommandSpec spec, String since, String flags) {
        String access = flags.contains("write") ? "write " : flags.contains("readonly") ? "read " : "";
        return spec.flags(flags)
                .categories(access + category)
                .group(group)
                .since(since)
                .complexity(complexity);
    }
}
