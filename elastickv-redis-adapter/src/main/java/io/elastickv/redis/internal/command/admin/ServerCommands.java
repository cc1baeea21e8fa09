package io.elastickv.redis.internal.command.admin;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.elastickv.api.ShardInfo;
import io.elastickv.redis.internal.command.Call;
import io.elastickv.redis.internal.command.CommandTable;
import io.elastickv.redis.internal.command.Invocation;
import io.elastickv.redis.internal.command.Server;
import io.elastickv.redis.internal.command.key.ListedKeys;
import io.elastickv.redis.internal.command.syntax.Arguments;
import io.elastickv.redis.internal.command.syntax.Ascii;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Implements {@code INFO}, {@code ROLE}, {@code TIME} and {@code WAIT}. */
public final class ServerCommands {

    private static final Duration COUNT_TIMEOUT = Duration.ofSeconds(1);

    private final Server server;
    private final CommandTable table;
    private final ServerInfo info;

    public ServerCommands(Server server, CommandTable table) {
        this.server = server;
        this.table = table;
        this.info = new ServerInfo(server, table);
    }

    public void define() {
        table.add("info", -1)
                .flags("loading stale")
                .categories("dangerous")
                .group("server")
                .tips("nondeterministic_output request_policy:all_shards response_policy:special")
                .doc("Describes the adapter and its node.", "[section [section ...]]")
                .alone()
                .inScripts(this::infoInScript)
                .does(this::info);
        table.add("role", 1)
                .flags("noscript loading stale fast")
                .categories("admin dangerous")
                .group("server")
                .since("2.8.12")
                .doc("Reports the node as a master without replicas, because every node accepts writes.", "")
                .does(call -> call.reply(Reply.array(Reply.bulk("master"), Replies.ZERO, Replies.EMPTY_ARRAY)));
        table.add("time", 1)
                .flags("loading stale fast")
                .group("server")
                .since("2.6.0")
                .tips("nondeterministic_output")
                .doc("Returns the time of this node's clock.", "")
                .inScripts(in -> time(1000 * in.nowMillis()))
                .does(call -> call.reply(time(ChronoUnit.MICROS.between(
                        Instant.EPOCH, server.config().clock().instant()))));
        table.add("wait", 3)
                .flags("noscript")
                .categories("connection")
                .group("generic")
                .since("3.0.0")
                .tips("request_policy:all_shards response_policy:agg_min")
                .doc(
                        "Returns the number of replicas that are guaranteed to have the connection's writes.",
                        "numreplicas timeout")
                .alone()
                .does(this::await);
    }

    private void info(Call call) {
        List<String> sections = sections(call);
        call.reply(keyCounts(sections), counts -> Reply.verbatim(info.text(sections, counts)));
    }

    /** Describes the node that runs the script. The key counts do not include the script's own changes. */
    private Reply infoInScript(Invocation in) {
        List<String> sections = sections(in);
        List<Long> counts = keyCounts(sections)
                .completeOnTimeout(List.of(), in.timeLeft().toNanos() / 2, TimeUnit.NANOSECONDS)
                .join();
        return Reply.verbatim(info.text(sections, counts));
    }

    private static List<String> sections(Arguments arguments) {
        List<String> sections = new ArrayList<>();
        for (int i = 1; i < arguments.size(); i++) {
            sections.add(Ascii.lower(arguments.raw(i)));
        }
        return sections;
    }

    /** Returns the number of keys in each database, or an empty list if the numbers are not needed or not available. */
    private CompletableFuture<List<Long>> keyCounts(List<String> sections) {
        if (!ServerInfo.wantsKeyspace(sections)) {
            return CompletableFuture.completedFuture(List.of());
        }
        Duration timeout = server.timeout().compareTo(COUNT_TIMEOUT) < 0 ? server.timeout() : COUNT_TIMEOUT;

        // Counting the keys fails if a shard has no quorum. The other INFO sections are especially useful during such
        // an outage, so reply without the key count.
        ListedKeys listed = ListedKeys.of(server);
        return listed.size(0)
                .thenCompose(listed::sizes)
                .orTimeout(timeout.toNanos(), TimeUnit.NANOSECONDS)
                .exceptionally(failure -> List.of());
    }

    private static Reply time(long micros) {
        return Reply.array(
                Reply.bulk(Long.toString(micros / 1_000_000).getBytes(ISO_8859_1)),
                Reply.bulk(Long.toString(micros % 1_000_000).getBytes(ISO_8859_1)));
    }

    /**
     * Implements {@code WAIT}, which replies immediately. The connection's earlier writes have completed before this
     * command runs, and every completed write is already on a majority of its shard's replicas.
     *
     * <p>The reply to {@code WAIT} is the size of a majority minus one, because Redis does not count the leader's own
     * copy. If the shards have different numbers of replicas, the smallest number is used. For example, the reply is 1
     * for three replicas.
     */
    private void await(Call call) {
        call.integer(1); // As in Redis, any integer is accepted.
        call.timeoutMillis(2);
        int sure = Integer.MAX_VALUE;
        for (ShardInfo shard : server.node().cluster().shards()) {
            sure = Math.min(sure, shard.replicas().size() / 2);
        }
        call.reply(Reply.integer(sure == Integer.MAX_VALUE ? 0 : sure));
    }
}
