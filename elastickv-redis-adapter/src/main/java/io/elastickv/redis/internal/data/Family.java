package io.elastickv.redis.internal.data;

import io.elastickv.redis.internal.command.CommandSpec;
import io.elastickv.redis.internal.command.CommandTable;

/**
 * Fills in the metadata that the commands for one data type have in common.
 *
 * @param table the table to which the commands are added
 * @param name the name of the type's command group and ACL category
 */
public record Family(CommandTable table, String name) {

    /** Adds a command without key positions. The ACL categories follow from the flags. */
    public CommandSpec add(String command, int arity, String since, String flags) {
        return describe(table.add(command, arity), since, flags);
    }

    /** Adds a command whose only key is its first argument. */
    public CommandSpec add(String command, int arity, String since, String flags, String keyFlags) {
        return add(command, arity, since, flags).key(1, 0, 1, keyFlags);
    }

    /** Fills in a command or subcommand. The ACL categories follow from the flags. */
    public CommandSpec describe(CommandSpec spec, String since, String flags) {
        String access = flags.contains("write") ? "write " : flags.contains("readonly") ? "read " : "";
        return spec.flags(flags)
                .categories(access + name + (flags.contains("blocking") ? " blocking" : ""))
                .group(name)
                .since(since)
                .complexity("O(log N) for each element that is read or changed, N being the size of the collection.");
    }
}
