package io.elastickv.redis.internal.command.key;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.collection.ValueType;
import io.elastickv.redis.internal.command.CommandSpec;
import io.elastickv.redis.internal.command.CommandTable;
import io.elastickv.redis.internal.command.Invocation;
import io.elastickv.redis.internal.command.Strings;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import java.util.List;

/** Implements {@code MEMORY USAGE}, which estimates the size of one replica of a key and its value. */
public final class MemoryCommands {

    private static final int DEFAULT_SAMPLES = 5;
    private static final int MAX_SAMPLES = 10_000;

    private static final List<String> HELP = List.of(
            "USAGE <key> [SAMPLES <count>]",
            "    Estimate the stored bytes of <key> from <count> elements. The default count",
            "    is 5, and 0 selects the maximum of 10000.");

    private MemoryCommands() {}

    public static void define(CommandTable table) {
        table.refuse(
                "ERR only MEMORY USAGE is supported: INFO memory describes the memory of the JVM",
                "memory|doctor",
                "memory|malloc-stats",
                "memory|purge",
                "memory|stats");
        CommandSpec memory = table.container("memory", "server", "4.0.0", "Reports the size of keys.");
        memory.sub("usage", -3, "4.0.0", "readonly", "Estimates the stored bytes of a key and its value.")
                .syntax("key [SAMPLES count]")
                .categories("read")
                .key(2, 0, 1, "RO")
                .complexity("O(N) where N is the number of samples.")
                .runs(MemoryCommands::usage);
        memory.help("4.0.0", HELP);
    }

    private static Reply usage(Invocation in) {
        long samples = DEFAULT_SAMPLES;
        for (int i = 3; i < in.size(); i += 2) {
            if (!in.is(i, "samples") || i + 1 == in.size()) {
                throw CommandException.syntax();
            }
            samples = in.integer(i + 1);
            if (samples < 0) {
                throw CommandException.syntax();
            }
        }
        Bytes key = in.key(2);
        ValueType type = in.keyspace().type(key);
        if (type == null) {
            return Replies.NULL;
        }
        int limit = samples == 0 ? MAX_SAMPLES : (int) Math.min(samples, MAX_SAMPLES);
        long valueBytes = type == ValueType.STRING
                ? Strings.length(in, key)
                : in.keyspace().findOrCreate(key, type).estimateBytes(limit);
        return Reply.integer(key.length() + valueBytes);
    }
}
