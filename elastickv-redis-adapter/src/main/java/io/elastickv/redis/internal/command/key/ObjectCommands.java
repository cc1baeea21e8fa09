package io.elastickv.redis.internal.command.key;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.collection.SetValue;
import io.elastickv.embedded.internal.collection.SortedSetValue;
import io.elastickv.embedded.internal.collection.ValueType;
import io.elastickv.redis.internal.command.CommandSpec;
import io.elastickv.redis.internal.command.CommandTable;
import io.elastickv.redis.internal.command.Invocation;
import io.elastickv.redis.internal.command.Strings;
import io.elastickv.redis.internal.command.syntax.Ascii;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import java.util.List;
import java.util.function.BiFunction;

/** Implements {@code OBJECT}. The replies describe how Redis would store the same value. */
public final class ObjectCommands {

    /** The maximum string length for which Redis stores the object header and the string in one allocation. */
    private static final int EMBEDDED_BYTES = 44;

    private static final long SHARED_INTEGERS = 10_000;
    private static final long SHARED_REFERENCES = Integer.MAX_VALUE;

    public void define(CommandTable table) {
        CommandSpec object = table.container("object", "generic", "2.2.3", "Reports how Redis would store a value.");
        sub(object, "encoding", "2.2.3", "Reports how Redis would encode the value.")
                .runs(in -> ifPresent(in, (key, type) -> Reply.bulk(encoding(in, key, type))));
        sub(object, "refcount", "2.2.3", "Returns the reference count that the value would have in Redis.")
                .runs(in -> ifPresent(
                        in,
                        (key, type) -> Reply.integer(
                                type == ValueType.STRING && isShared(Strings.getOrEmpty(in, key))
                                        ? SHARED_REFERENCES
                                        : 1)));
        sub(object, "idletime", "2.2.3", "Always returns 0: accesses are not recorded.")
                .runs(in -> ifPresent(in, (key, type) -> Replies.ZERO));
        sub(object, "freq", "4.0.0", "Fails as in Redis without an LFU policy.")
                .runs(in -> ifPresent(
                        in,
                        (key, type) ->
                                Reply.error("ERR An LFU maxmemory policy is not selected, access frequency not tracked."
                                        + " Please note that when switching between policies at runtime"
                                        + " LRU and LFU data will"
                                        + " take some time to adjust.")));
        object.help("6.2.0", HELP).categories("keyspace");
    }

    private static final List<String> HELP = List.of(
            "ENCODING <key>",
            "    Return the kind of internal representation used in order to store the value",
            "    associated with a <key>.",
            "FREQ <key>",
            "    Return the access frequency index of the <key>. The returned integer is",
            "    proportional to the logarithm of the recent access frequency of the key.",
            "IDLETIME <key>",
            "    Return the idle time of the <key>, that is the approximated number of",
            "    seconds elapsed since the last access to the key.",
            "REFCOUNT <key>",
            "    Return the number of references of the value associated with the specified",
            "    <key>.");

    private static CommandSpec sub(CommandSpec object, String name, String since, String summary) {
        return object.sub(name, 3, since, "readonly", summary)
                .syntax("key")
                .categories("keyspace read")
                .key(2, 0, 1, "RO")
                .tips("nondeterministic_output");
    }

    private static Reply ifPresent(Invocation in, BiFunction<Bytes, ValueType, Reply> toReply) {
        Bytes key = in.key(2);
        ValueType type = in.keyspace().type(key);
        return type == null ? Replies.NULL : toReply.apply(key, type);
    }

    private static String encoding(Invocation in, Bytes key, ValueType type) {
        return switch (type) {
            case STRING, PAGED_STRING ->
                in.keyspace().isPagedString(key) ? "raw" : encoding(Strings.getOrEmpty(in, key));
            case LIST -> "quicklist";
            case STREAM -> "stream";
            case HASH -> in.keyspace().findOrCreate(key, type).table().isOrdered() ? "listpack" : "hashtable";
            case SET -> SetValue.findOrCreate(in.keyspace(), key).encoding();
            case SORTED_SET -> SortedSetValue.findOrCreate(in.keyspace(), key).encoding();
        };
    }

    private static String encoding(byte[] value) {
        if (Ascii.isLong(value)) {
            return "int";
        }
        return value.length <= EMBEDDED_BYTES ? "embstr" : "raw";
    }

    private static boolean isShared(byte[] value) {
        long[] number = new long[1];
        return Ascii.parseLong(value, number) && number[0] >= 0 && number[0] < SHARED_INTEGERS;
    }
}
