package io.elastickv.redis.internal.command;

import io.elastickv.api.Bytes;
import io.elastickv.api.Expiry;
import io.elastickv.api.ExpiryCondition;
import io.elastickv.api.KeyInfo;
import io.elastickv.redis.internal.resp.Reply;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.ToLongFunction;

/** Implements the commands that set, read and remove the expiry of a key. */
final class ExpiryCommands {

    private static final long NO_KEY = -2;
    private static final long NO_EXPIRY = -1;

    private final Server server;
    private final AtomicCommands atomic;

    ExpiryCommands(Server server, AtomicCommands atomic) {
        this.server = server;
        this.atomic = atomic;
    }

    void define(CommandTable table) {
        expire(table, "expire", true, false, "1.0.0", "Sets a key's time to live in seconds.", "seconds");
        expire(table, "pexpire", false, false, "2.6.0", "Sets a key's time to live in milliseconds.", "milliseconds");
        expire(
                table,
                "expireat",
                true,
                true,
                "1.2.0",
                "Sets a key's expiry as a Unix time in seconds.",
                "unix-time-seconds");
        expire(
                table,
                "pexpireat",
                false,
                true,
                "2.6.0",
                "Sets a key's expiry as a Unix time in milliseconds.",
                "unix-time-milliseconds");
        read(table, "ttl", "1.0.0", "Returns a key's time to live in seconds.", info -> seconds(timeToLive(info)))
                .tips("nondeterministic_output");
        read(table, "pttl", "2.6.0", "Returns a key's time to live in milliseconds.", ExpiryCommands::timeToLive)
                .tips("nondeterministic_output");
        read(
                table,
                "expiretime",
                "7.0.0",
                "Returns a key's expiry as a Unix time in seconds.",
                info -> seconds(expiresAt(info)));
        read(
                table,
                "pexpiretime",
                "7.0.0",
                "Returns a key's expiry as a Unix time in milliseconds.",
                ExpiryCommands::expiresAt);
        table.add("persist", 2)
                .flags("write fast")
                .categories("keyspace write")
                .key(1, 0, 1, "RW update")
                .since("2.2.0")
                .doc("Removes a key's expiry.", "key")
                .does(call -> call.reply(call.store().removeExpiry(call.bytes(1)), done -> Reply.integer(done)));
    }

    private void expire(
            CommandTable table,
            String name,
            boolean seconds,
            boolean absolute,
            String since,
            String summary,
            String argument) {
        table.add(name, -3)
                .flags("write fast")
                .categories("keyspace write")
                .key(1, 0, 1, "RW update")
                .since(since)
                .doc(summary, "key " + argument + " [NX|XX|GT|LT]")
                .does(call -> expire(call, name, seconds, absolute));
    }

    private CommandSpec read(
            CommandTable table, String name, String since, String summary, ToLongFunction<KeyInfo> time) {
        return table.add(name, 2)
                .flags("readonly fast")
                .categories("keyspace read")
                .key(1, 0, 1, "RO access")
                .since(since)
                .doc(summary, "key")
                .does(call -> call.reply(
                        call.store().metadata(call.bytes(1)),
                        found -> Reply.integer(found.isPresent() ? time.applyAsLong(found.get()) : NO_KEY)));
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

    private void expire(Call call, String name, boolean inSeconds, boolean absolute) {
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
                throw new CommandException("ERR Unsupported option "
                        + new String(call.raw(i), java.nio.charset.StandardCharsets.ISO_8859_1));
            }
        }
        if (nx && (xx || gt || lt)) {
            throw new CommandException("ERR NX and XX, GT or LT options at the same time are not compatible");
        }
        if (gt && lt) {
            throw new CommandException("ERR GT and LT options at the same time are not compatible");
        }
        Bytes key = call.bytes(1);
        Expiry expiry = expiry(call.integer(2), name, inSeconds, absolute);
        if (xx && lt) {
            // The store has no single condition for this combination.
            atomic.run(
                    call,
                    List.of(key),
                    overlay -> Reply.integer(
                            overlay.expire(key, expiry, ExpiryCondition.IF_ANY, ExpiryCondition.IF_EARLIER)));
            return;
        }
        // XX means "only if the key has an expiry", and GT means "only if the new expiry is later". If both options are
        // given, checking GT is enough. GT always fails for a key without an expiry, because no time is later than
        // "never".
        ExpiryCondition condition = nx
                ? ExpiryCondition.IF_NONE
                : gt
                        ? ExpiryCondition.IF_LATER
                        : lt ? ExpiryCondition.IF_EARLIER : xx ? ExpiryCondition.IF_ANY : ExpiryCondition.ALWAYS;
        call.reply(call.store().expire(key, expiry, condition), done -> Reply.integer(done));
    }

    private Expiry expiry(long time, String name, boolean inSeconds, boolean absolute) {
        if (inSeconds && (time > Long.MAX_VALUE / 1000 || time < Long.MIN_VALUE / 1000)) {
            throw SetOptions.invalidTime(name);
        }
        long millis = inSeconds ? time * 1000 : time;
        long now = absolute ? 0 : server.clock().millis();
        if (millis > Long.MAX_VALUE - now) {
            throw SetOptions.invalidTime(name);
        }
        if (millis <= 0) {
            // Use a time that is in the past on every node, however much the nodes' clocks differ.
            return Expiry.at(Instant.ofEpochMilli(1));
        }
        return absolute ? Expiry.at(Instant.ofEpochMilli(millis)) : Expiry.after(Duration.ofMillis(millis));
    }
}
