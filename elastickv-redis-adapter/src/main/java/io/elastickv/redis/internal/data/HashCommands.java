package io.elastickv.redis.internal.data;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.collection.HashValue;
import io.elastickv.redis.internal.command.CommandTable;
import io.elastickv.redis.internal.command.Family;
import io.elastickv.redis.internal.command.Invocation;
import io.elastickv.redis.internal.command.string.LongDouble;
import io.elastickv.redis.internal.command.syntax.Ascii;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Implements the commands for hashes. */
public final class HashCommands {

    private HashCommands() {}

    /** Adds the commands to the table. */
    public static void define(CommandTable table) {
        Family hash = Family.collections(table, "hash");
        defineWrites(hash);
        defineReads(hash);
    }

    private static void defineWrites(Family hash) {
        hash.add("hset", -4, "2.0.0", "write denyoom fast", "RW update")
                .doc("Sets fields of a hash and counts the new fields.", "key field value [field value ...]")
                .runs(in -> Reply.integer(set(in, "hset")));
        hash.add("hmset", -4, "2.0.0", "write denyoom fast", "RW update")
                .doc("Sets fields of a hash.", "key field value [field value ...]")
                .runs(in -> {
                    set(in, "hmset");
                    return Replies.OK;
                });
        hash.add("hsetnx", 4, "2.0.0", "write denyoom fast", "RW insert")
                .doc("Sets a field of a hash unless the field exists.", "key field value")
                .runs(HashCommands::setIfAbsent);
        hash.add("hincrby", 4, "2.0.0", "write denyoom fast", "RW access update")
                .doc("Adds to an integer field; a missing field counts as 0.", "key field increment")
                .runs(HashCommands::increment);
        hash.add("hincrbyfloat", 4, "2.6.0", "write denyoom fast", "RW access update")
                .doc("Adds to a floating point field; a missing field counts as 0.", "key field increment")
                .runs(HashCommands::incrementFloat);
        hash.add("hdel", -3, "2.0.0", "write fast", "RW delete")
                .doc("Removes fields from a hash.", "key field [field ...]")
                .runs(HashCommands::delete);
    }

    private static void defineReads(Family hash) {
        hash.add("hget", 3, "2.0.0", "readonly fast", "RO access")
                .doc("Returns the value of a field.", "key field")
                .runs(in -> Reply.bulkOrNull(value(in)));
        hash.add("hmget", -3, "2.0.0", "readonly fast", "RO access")
                .doc("Returns the values of several fields.", "key field [field ...]")
                .runs(HashCommands::getSeveral);
        hash.add("hexists", 3, "2.0.0", "readonly fast", "RO")
                .doc("Reports whether a hash has a field.", "key field")
                .runs(in -> Reply.integer(value(in) != null));
        hash.add("hstrlen", 3, "3.2.0", "readonly fast", "RO")
                .doc("Returns the length of a field's value in bytes.", "key field")
                .runs(in -> {
                    byte[] value = value(in);
                    return Reply.integer(value == null ? 0 : value.length);
                });
        hash.add("hlen", 2, "2.0.0", "readonly fast", "RO")
                .doc("Counts the fields of a hash.", "key")
                .runs(in -> {
                    HashValue found = find(in);
                    return Reply.integer(found == null ? 0 : found.size());
                });
        hash.add("hgetall", 2, "2.0.0", "readonly", "RO access")
                .tips("nondeterministic_output_order")
                .doc("Returns all fields and values of a hash.", "key")
                .runs(in -> new Reply.Dictionary(list(in, true, true)));
        hash.add("hkeys", 2, "2.0.0", "readonly", "RO access")
                .tips("nondeterministic_output_order")
                .doc("Returns all fields of a hash.", "key")
                .runs(in -> Reply.array(list(in, true, false)));
        hash.add("hvals", 2, "2.0.0", "readonly", "RO access")
                .tips("nondeterministic_output_order")
                .doc("Returns all values of a hash.", "key")
                .runs(in -> Reply.array(list(in, false, true)));
        hash.add("hrandfield", -2, "6.2.0", "readonly", "RO access")
                .tips("nondeterministic_output")
                .doc("Returns random fields of a hash.", "key [count [WITHVALUES]]")
                .runs(HashCommands::random);
        hash.add("hscan", -3, "2.8.0", "readonly", "RO access")
                .tips("nondeterministic_output")
                .doc("Returns some fields of a hash and the next cursor.", "key cursor [MATCH pattern] [COUNT count]")
                .runs(in -> ElementScan.run(in, HashCommands::find, HashCommands::scan));
    }

    private static @Nullable HashValue find(Invocation in) {
        return HashValue.find(in.keyspace(), in.key(1));
    }

    private static byte @Nullable [] value(Invocation in) {
        HashValue hash = find(in);
        return hash == null ? null : hash.get(in.raw(2));
    }

    /** Returns every {@code step}-th argument after the key. */
    private static List<byte[]> fields(Invocation in, int step) {
        List<byte[]> fields = new ArrayList<>();
        for (int i = 2; i < in.size(); i += step) {
            fields.add(in.raw(i));
        }
        return fields;
    }

    private static long set(Invocation in, String command) {
        if (in.size() % 2 != 0) {
            throw CommandException.arity(command);
        }
        Bytes key = in.key(1);
        HashValue hash = HashValue.findOrCreate(in.keyspace(), key);
        if (in.size() > 4) {
            hash.prefetch(fields(in, 2));
        }
        long added = 0;
        for (int i = 2; i < in.size(); i += 2) {
            added += hash.put(in.raw(i), in.raw(i + 1)) ? 1 : 0;
        }
        in.event('h', "hset", key);
        return added;
    }

    private static void setField(Invocation in, byte[] value, String event) {
        Bytes key = in.key(1);
        HashValue.findOrCreate(in.keyspace(), key).put(in.raw(2), value);
        in.event('h', event, key);
    }

    private static Reply setIfAbsent(Invocation in) {
        boolean absent = value(in) == null;
        if (absent) {
            setField(in, in.raw(3), "hset");
        }
        return Reply.integer(absent);
    }

    private static Reply increment(Invocation in) {
        long increment = in.integer(3);
        byte[] stored = value(in);
        long[] old = new long[1];
        if (stored != null && !Ascii.parseLong(stored, old)) {
            throw new CommandException("ERR hash value is not an integer");
        }
        long sum;
        try {
            sum = Math.addExact(old[0], increment);
        } catch (ArithmeticException overflow) {
            throw new CommandException("ERR increment or decrement would overflow");
        }
        setField(in, Long.toString(sum).getBytes(ISO_8859_1), "hincrby");
        return Reply.integer(sum);
    }

    private static Reply incrementFloat(Invocation in) {
        LongDouble increment = LongDouble.parse(in.raw(3));
        if (increment.isInfinite()) {
            throw new CommandException("ERR value is NaN or Infinity");
        }
        byte[] stored = value(in);
        LongDouble old;
        try {
            old = stored == null ? LongDouble.ZERO : LongDouble.parse(stored);
        } catch (CommandException notANumber) {
            throw new CommandException("ERR hash value is not a float");
        }
        byte[] sum = old.plus(increment).toString().getBytes(ISO_8859_1);
        setField(in, sum, "hincrbyfloat");
        return Reply.bulk(sum);
    }

    private static Reply delete(Invocation in) {
        HashValue hash = find(in);
        if (hash == null) {
            return Replies.ZERO;
        }
        List<byte[]> fields = fields(in, 1);
        hash.prefetch(fields);
        long removed = 0;
        for (byte[] field : fields) {
            removed += hash.remove(field) ? 1 : 0;
        }
        if (removed > 0) {
            Pops.removed(in, 'h', "hdel", in.key(1), hash.size());
        }
        return Reply.integer(removed);
    }

    private static Reply getSeveral(Invocation in) {
        HashValue hash = find(in);
        List<byte[]> fields = fields(in, 1);
        if (hash == null) {
            return Reply.array(Collections.nCopies(fields.size(), Replies.NULL));
        }
        hash.prefetch(fields);
        return new ReplyBudget().array(fields, field -> Reply.bulkOrNull(hash.get(field)));
    }

    private static List<Reply> list(Invocation in, boolean fields, boolean values) {
        HashValue hash = find(in);
        List<Reply> items = new ArrayList<>();
        if (hash != null) {
            ReplyBudget.checkCount(fields && values ? 2 * hash.size() : hash.size());
            ReplyBudget budget = new ReplyBudget();
            hash.iterator().forEachRemaining(entry -> {
                if (fields) {
                    items.add(budget.bulk(entry.key()));
                }
                if (values) {
                    items.add(budget.bulk(entry.value()));
                }
            });
        }
        return items;
    }

    private static Reply random(Invocation in) {
        if (in.size() == 2) {
            HashValue hash = find(in);
            return hash == null
                    ? Replies.NULL
                    : Reply.bulk(hash.random(in.random()).key());
        }
        long count = RandomPicks.count(in);
        boolean withValues = RandomPicks.hasOption(in, count, "withvalues");
        HashValue hash = find(in);
        if (hash == null) {
            return Replies.EMPTY_ARRAY;
        }
        ReplyBudget budget = new ReplyBudget();
        List<Reply> items = new ArrayList<>();
        RandomGenerator random = in.random();
        RandomPicks.pick(count, hash.size(), () -> hash.random(random), n -> hash.sample(n, random), entry -> {
            if (withValues && in.resp3()) {
                items.add(budget.charge(Reply.array(Reply.bulk(entry.key()), Reply.bulk(entry.value()))));
                return;
            }
            items.add(budget.bulk(entry.key()));
            if (withValues) {
                items.add(budget.bulk(entry.value()));
            }
        });
        return Reply.array(items);
    }

    private static long scan(HashValue hash, long cursor, ElementScan scan, Consumer<byte[]> items) {
        return hash.scan(cursor, scan.count(), entry -> {
            if (scan.matches(entry.key())) {
                items.accept(entry.key());
                items.accept(entry.value());
            }
        });
    }
}
