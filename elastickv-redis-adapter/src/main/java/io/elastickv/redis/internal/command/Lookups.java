package io.elastickv.redis.internal.command;

import io.elastickv.api.Bytes;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Counts how many of the keys that commands have read existed, for the fields {@code keyspace_hits} and
 * {@code keyspace_misses} of {@code INFO}. Not thread-safe.
 *
 * <p>The adapter of the client counts. Commands that may bypass the leader's function, such as {@code GET}, show in
 * their replies whether their keys existed. For all other commands, the leader sends the counts along with the replies.
 */
public final class Lookups {
    private static final Set<String> SHOWN_BY_REPLY = Set.of(
            "get", "getex", "getdel", "getset", "mget", "exists", "touch", "ttl", "pttl", "expiretime", "pexpiretime");

    private static final Reply NO_KEY = Reply.integer(-2);

    private long hits;
    private long misses;

    /** Counts a command that a client has sent with the given number of arguments, if its reply shows the lookups. */
    public static void countReply(Statistics statistics, CommandSpec spec, int arguments, Reply reply) {
        if (isShown(spec, reply)) {
            long found = found(spec, reply);
            statistics.hits.add(found);
            statistics.misses.add(keys(spec, arguments) - found);
        }
    }

    private static boolean isShown(CommandSpec spec, Reply reply) {
        return SHOWN_BY_REPLY.contains(spec.name())
                && !spec.group().equals("server")
                && !(reply instanceof Reply.Failure);
    }

    private static boolean countsKeys(CommandSpec spec) {
        return spec.name().equals("exists") || spec.name().equals("touch");
    }

    private static long keys(CommandSpec spec, int arguments) {
        return countsKeys(spec) || spec.name().equals("mget") ? arguments - 1 : 1;
    }

    private static long found(CommandSpec spec, Reply reply) {
        if (reply instanceof Reply.Array values) {
            return values.items().stream().filter(Reply.Bulk.class::isInstance).count();
        }
        if (countsKeys(spec) && reply instanceof Reply.Int count) {
            return count.value();
        }
        return reply.equals(Replies.NULL) || reply.equals(NO_KEY) ? 0 : 1;
    }

    /** Counts a command that has just run at the leader, unless {@link #countReply} will count the command. */
    public void count(CommandSpec spec, Invocation in, Reply reply) {
        if (isShown(spec, reply)) {
            if (in.inScript()) {
                long found = found(spec, reply);
                hits += found;
                misses += keys(spec, in.size()) - found;
            }
        } else if (spec.flags().contains("readonly")
                && !spec.group().equals("scripting")
                && !(reply instanceof Reply.Failure)) {
            for (Bytes key : spec.keysOf(in)) {
                if (in.keyspace().exists(key)) {
                    hits++;
                } else {
                    misses++;
                }
            }
        }
    }

    /** Appends the counts to the replies of a request as one more element, unless there is nothing to report. */
    Reply appendTo(Reply result) {
        if (hits + misses == 0 || !(result instanceof Reply.Array all)) {
            return result;
        }
        List<Reply> items = new ArrayList<>(all.items());
        items.add(Reply.array(Reply.integer(hits), Reply.integer(misses)));
        return Reply.array(items);
    }

    /** Adds the counts of {@link #appendTo} to the statistics, and returns the replies without the counts. */
    static Reply takeFrom(Reply result, int steps, Statistics statistics) {
        if (result instanceof Reply.Array all
                && all.items().size() > steps
                && all.items().get(steps) instanceof Reply.Array counts
                && counts.items().get(0) instanceof Reply.Int hits
                && counts.items().get(1) instanceof Reply.Int misses) {
            statistics.hits.add(hits.value());
            statistics.misses.add(misses.value());
            return Reply.array(all.items().subList(0, steps));
        }
        return result;
    }
}
