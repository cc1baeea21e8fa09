package io.elastickv.redis.internal.command.key;

import io.elastickv.api.Bytes;
import io.elastickv.api.Expiry;
import io.elastickv.api.ExpiryCondition;
import io.elastickv.api.KeyInfo;
import io.elastickv.redis.internal.command.Call;
import io.elastickv.redis.internal.command.CommandSpec;
import io.elastickv.redis.internal.command.CommandTable;
import io.elastickv.redis.internal.command.Family;
import io.elastickv.redis.internal.command.Invocation;
import io.elastickv.redis.internal.command.syntax.Arguments;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** Implements the commands that set, read and remove the expiry of a key. */
public final class ExpiryCommands {

    private static final long NO_KEY = -2;
    private static final long NO_EXPIRY = -1;
    private static final long NEVER = Long.MAX_VALUE;

    /** A time that is in the past on every node, however much the nodes' clocks differ. */
    private static final Expiry PAST = Expiry.at(Instant.ofEpochMilli(1));

    private final InstantSource clock;

    public ExpiryCommands(InstantSource clock) {
        this.clock = clock;
    }

    public void define(CommandTable table) {
        Family keys = Family.keys(table);
        expire(keys, "expire", "1.0.0", true, false);
        expire(keys, "pexpire", "2.6.0", false, false);
        expire(keys, "expireat", "1.2.0", true, true);
        expire(keys, "pexpireat", "2.6.0", false, true);
        read(keys, "ttl", "1.0.0", info -> seconds(timeToLive(info)))
                .doc("Returns a key's time to live in seconds.", "key")
                .tips("nondeterministic_output");
        read(keys, "pttl", "2.6.0", ExpiryCommands::timeToLive)
                .doc("Returns a key's time to live in milliseconds.", "key")
                .tips("nondeterministic_output");
        read(keys, "expiretime", "7.0.0", info -> seconds(expiresAt(info)))
                .doc("Returns a key's expiry as a Unix time in seconds.", "key");
        read(keys, "pexpiretime", "7.0.0", ExpiryCommands::expiresAt)
                .doc("Returns a key's expiry as a Unix time in milliseconds.", "key");
        keys.add("persist", 2, "2.2.0", "write fast", "RW update")
                .doc("Removes a key's expiry.", "key")
                .runs(in -> Reply.integer(persist(in, in.key(1))))
                .shortcut(call -> call.reply(call.store().removeExpiry(call.key(1)), done -> Reply.integer(done)));
    }

    private void expire(Family keys, String name, String since, boolean seconds, boolean absolute) {
        String unit = seconds ? "seconds" : "milliseconds";
        String summary = "Sets a key's " + (absolute ? "expiry as a Unix time" : "time to live") + " in " + unit + ".";
        String argument = absolute ? "unix-time-" + unit : unit;
        keys.add(name, -3, since, "write fast", "RW update")
                .doc(summary, "key " + argument + " [NX|XX|GT|LT]")
                .runs(in -> expire(in, conditions(in), expiry(in.integer(2), name, seconds, absolute)))
                .shortcut(call ->
                        expireDirectly(call, conditions(call), expiry(call.integer(2), name, seconds, absolute)));
    }

    private CommandSpec read(Family keys, String name, String since, ToLongFunction<KeyInfo> time) {
        return keys.add(name, 2, since, "readonly fast", "RO access")
                .runs(in -> reply(describe(in, in.key(1)), time))
                .shortcut(call -> call.reply(call.store().metadata(call.key(1)), found -> reply(found, time)));
    }

    private static Reply reply(Optional<KeyInfo> found, ToLongFunction<KeyInfo> time) {
        return Reply.integer(found.isPresent() ? time.applyAsLong(found.get()) : NO_KEY);
    }

    /** Returns the expiry of a key in the form that a plain read returns. The version and the length are 0. */
    private static Optional<KeyInfo> describe(Invocation in, Bytes key) {
        if (!in.keyspace().exists(key)) {
            return Optional.empty();
        }
        long time = time(in, key, in.keyspace().expiry(key));
        if (time == NEVER) {
            return Optional.of(new KeyInfo(0, 0, Optional.empty(), Optional.empty()));
        }
        Duration left = Duration.ofMillis(Math.max(1, time - in.execution().nowMillis(key)));
        return Optional.of(new KeyInfo(0, 0, Optional.of(Instant.ofEpochMilli(time)), Optional.of(left)));
    }

    /** Converts an expiry of a key to a Unix time in milliseconds, or to {@link #NEVER}. */
    private static long time(Invocation in, Bytes key, @Nullable Expiry expiry) {
        if (expiry instanceof Expiry.After after) {
            long now = in.execution().nowMillis(key);
            return now + Math.min(after.duration().toMillis(), NEVER - 1 - now);
        }
        return expiry instanceof Expiry.At at ? Math.min(at.instant().toEpochMilli(), NEVER - 1) : NEVER;
    }

    /** Removes the expiry of a key, and returns whether the key had an expiry. */
    public static boolean persist(Invocation in, Bytes key) {
        if (!in.keyspace().exists(key) || in.keyspace().expiry(key) instanceof Expiry.Never) {
            return false;
        }
        in.keyspace().expire(key, Expiry.never());
        in.event('g', "persist", key);
        return true;
    }

    /** Sets the time at which an existing key expires. */
    public static void setExpiry(Invocation in, Bytes key, Expiry expiry) {
        if (expiry.equals(PAST)) {
            KeyCommands.delete(in, key);
            return;
        }
        boolean passed = expiry instanceof Expiry.At at
                && at.instant().toEpochMilli() <= in.execution().nowMillis(key);
        in.keyspace().expire(key, expiry);
        in.execution().expirySet(key, expiry);
        in.event('g', passed ? "del" : "expire", key);
    }

    private static long timeToLive(KeyInfo info) {
        return info.timeToLive().map(Duration::toMillis).orElse(NO_EXPIRY);
    }

    private static long expiresAt(KeyInfo info) {
        return info.expiresAt().map(Instant::toEpochMilli).orElse(NO_EXPIRY);
    }

    /** Rounds milliseconds to the nearest second, as Redis does. Negative status values are returned unchanged. */
    private static long seconds(long millis) {
        return millis < 0 ? millis : millis / 1000 + (millis % 1000 >= 500 ? 1 : 0);
    }

    /** Parses the options of {@code EXPIRE}, and returns the conditions that must all hold. */
    private static List<ExpiryCondition> conditions(Arguments call) {
        boolean nx = false;
        boolean xx = false;
        boolean gt = false;
        boolean lt = false;
        for (int i = 3; i < call.size(); i++) {
            if (call.is(i, "nx")) {
                nx = true;
            } else if (call.is(i, "xx")) {
                xx = true;
            } else if (call.is(i, "gt")) {
                gt = true;
            } else if (call.is(i, "lt")) {
                lt = true;
            } else {
                throw new CommandException("ERR Unsupported option " + call.latin1(i));
            }
        }
        if (nx && (xx || gt || lt)) {
            throw new CommandException("ERR NX and XX, GT or LT options at the same time are not compatible");
        }
        if (gt && lt) {
            throw new CommandException("ERR GT and LT options at the same time are not compatible");
        }
        if (xx && lt) {
            return List.of(ExpiryCondition.IF_ANY, ExpiryCondition.IF_EARLIER);
        }
        // XX means "only if the key has an expiry", and GT means "only if the new expiry is later". If both options are
        // given, checking GT is enough. GT always fails for a key without an expiry, because no time is later than
        // "never".
        ExpiryCondition condition = nx
                ? ExpiryCondition.IF_NONE
                : gt
                        ? ExpiryCondition.IF_LATER
                        : lt ? ExpiryCondition.IF_EARLIER : xx ? ExpiryCondition.IF_ANY : ExpiryCondition.ALWAYS;
        return List.of(condition);
    }

    private static Reply expire(Invocation in, List<ExpiryCondition> conditions, Expiry expiry) {
        Bytes key = in.key(1);
        if (!in.keyspace().exists(key)) {
            return Replies.ZERO;
        }
        Expiry current = in.keyspace().expiry(key);
        for (ExpiryCondition condition : conditions) {
            boolean holds = switch (condition) {
                case ALWAYS -> true;
                case IF_NONE -> current instanceof Expiry.Never;
                case IF_ANY -> !(current instanceof Expiry.Never);
                case IF_LATER -> time(in, key, expiry) > time(in, key, current);
                case IF_EARLIER -> time(in, key, expiry) < time(in, key, current);
            };
            if (!holds) {
                return Replies.ZERO;
            }
        }
        setExpiry(in, key, expiry);
        return Replies.ONE;
    }

    private static void expireDirectly(Call call, List<ExpiryCondition> conditions, Expiry expiry) {
        if (conditions.size() == 1) {
            call.reply(call.store().expire(call.key(1), expiry, conditions.get(0)), done -> Reply.integer(done));
        } else {
            call.runAtLeader(); // A plain operation of the store has only one condition.
        }
    }

    private Expiry expiry(long time, String name, boolean inSeconds, boolean absolute) {
        if (inSeconds && (time > Long.MAX_VALUE / 1000 || time < Long.MIN_VALUE / 1000)) {
            throw CommandException.invalidExpireTime(name);
        }
        long millis = inSeconds ? time * 1000 : time;
        long now = absolute ? 0 : clock.millis();
        if (millis > Long.MAX_VALUE - now) {
            throw CommandException.invalidExpireTime(name);
        }
        if (millis <= 0) {
            return PAST;
        }
        return absolute ? Expiry.at(Instant.ofEpochMilli(millis)) : Expiry.after(Duration.ofMillis(millis));
    }
}
