package io.elastickv.redis.internal.server;

import io.elastickv.api.Bytes;
import io.elastickv.redis.internal.command.ClientState;
import io.elastickv.redis.internal.command.CommandRunner;
import io.elastickv.redis.internal.command.CommandSpec;
import io.elastickv.redis.internal.command.EvictableKeys;
import io.elastickv.redis.internal.command.Statistics;
import io.elastickv.redis.internal.command.syntax.Ascii;
import io.elastickv.redis.internal.command.syntax.Databases;
import io.elastickv.redis.internal.resp.Reply;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Answers a connection's {@code GET} commands from read leases as they are parsed, because scheduling such a command
 * would take longer than the read itself. Consecutive commands form a run, which is timed and counted as a whole. Used
 * only on the connection's event loop.
 */
final class LeasedGets {
    private final ClientState client;
    private final CommandRunner runner;
    private final Statistics statistics;
    private final CommandSpec spec;

    private int answered;
    private int hits;
    private long startNanos;
    private byte @Nullable [] lastName;
    private @Nullable Reply lastReply;

    LeasedGets(RedisServer server, ClientState client) {
        this.client = client;
        this.runner = server.runner();
        this.statistics = server.statistics();
        this.spec = Objects.requireNonNull(server.table().byName("get"));
    }

    /**
     * Returns the reply to a command, or null if the command must be scheduled. All earlier commands of the connection
     * must have ended.
     */
    @Nullable
    Reply answer(byte[][] arguments) {
        if (arguments.length != 2
                || !Ascii.equal(arguments[0], "get")
                || !client.wantsReply()
                || client.multi().takes(spec)) {
            return null;
        }
        if (answered == 0) {
            startNanos = System.nanoTime();
        }
        // All commands of a run arrived before its first read, so a shared read is linearizable.
        Reply reply = Arrays.equals(arguments[1], lastName) ? lastReply : read(arguments);
        if (reply != null) {
            lastName = arguments[1];
            lastReply = reply;
            answered++;
            hits += reply instanceof Reply.Bulk ? 1 : 0;
        }
        return reply;
    }

    private @Nullable Reply read(byte[][] arguments) {
        try {
            CommandAdmission.check(client, spec, arguments);
            Bytes key = Databases.storeKey(client.database(), arguments[1]);
            Reply reply = runner.getUnderLease(key);
            if (reply != null) {
                EvictableKeys.touch(runner.eviction(), spec, new Bytes[] {key});
            }
            return reply;
        } catch (RuntimeException refused) {
            return null; // The scheduled command reports and counts the error.
        }
    }

    /** Ends and counts the run. Must be called before another command starts, and before more input is received. */
    void endRun() {
        if (answered > 0) {
            long nowNanos = System.nanoTime();
            client.lastCommand(spec, nowNanos);
            spec.statistics().succeeded(answered);
            spec.statistics().took(nowNanos - startNanos);
            statistics.commands.add(answered);
            statistics.hits.add(hits);
            statistics.misses.add(answered - hits);
            answered = 0;
            hits = 0;
            lastName = null;
            lastReply = null;
        }
    }
}
