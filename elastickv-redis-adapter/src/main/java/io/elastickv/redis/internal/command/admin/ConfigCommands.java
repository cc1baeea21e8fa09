package io.elastickv.redis.internal.command.admin;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.shared.EvictionPolicy;
import io.elastickv.embedded.internal.shared.KeyEviction;
import io.elastickv.embedded.internal.shared.KeyspaceEvents;
import io.elastickv.embedded.internal.shared.MessageBus;
import io.elastickv.redis.internal.acl.User;
import io.elastickv.redis.internal.acl.Users;
import io.elastickv.redis.internal.command.Call;
import io.elastickv.redis.internal.command.ClientState;
import io.elastickv.redis.internal.command.CommandSpec;
import io.elastickv.redis.internal.command.CommandTable;
import io.elastickv.redis.internal.command.Hints;
import io.elastickv.redis.internal.command.Server;
import io.elastickv.redis.internal.command.ServerConfig;
import io.elastickv.redis.internal.command.ServerMode;
import io.elastickv.redis.internal.command.Subscriber;
import io.elastickv.redis.internal.command.key.ScanCommands;
import io.elastickv.redis.internal.command.syntax.Ascii;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.command.syntax.Databases;
import io.elastickv.redis.internal.glob.Glob;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code CONFIG}, which reports the adapter's settings as Redis parameters. {@code CONFIG SET} can change
 * {@code notify-keyspace-events} and {@code maxmemory-policy} for the whole cluster, and the parameters in
 * {@link Hints} for this adapter only. For any other parameter, {@code CONFIG SET} succeeds only if the new value
 * equals the current value.
 */
public final class ConfigCommands {

    private static final Pattern PATTERN = Pattern.compile("[\\[\\]*?\\\\]");
    private static final String FLAGS = "admin noscript loading stale";

    private static final String EVENTS = "notify-keyspace-events";
    private static final String POLICY = "maxmemory-policy";

    private final Hints hints;
    private final Server server;

    public ConfigCommands(Server server, Hints hints) {
        this.hints = hints;
        this.server = server;
    }

    public void define(CommandTable table) {
        CommandSpec config =
                table.container("config", "server", "2.0.0", "Shows this adapter's settings as Redis parameters.");
        config.sub("get", -3, "2.0.0", FLAGS, "Returns the current values of parameters.")
                .syntax("parameter [parameter ...]")
                .complexity("O(N) when N is the number of configuration parameters provided")
                .alone()
                .does(this::get);
        config.sub("set", -4, "2.0.0", FLAGS, "Selects keyspace notifications, or sets tuning parameters.")
                .syntax("parameter value [parameter value ...]")
                .complexity("O(N) when N is the number of configuration parameters provided")
                .tips("request_policy:all_nodes response_policy:all_succeeded")
                .alone()
                .does(this::set);
        config.sub("resetstat", 2, "2.0.0", FLAGS, "Sets the counters of INFO back to 0.")
                .does(call -> {
                    server.statistics().reset();
                    table.withSubcommands().forEach(spec -> spec.statistics().reset());
                    call.reply(Replies.OK);
                });
        config.sub("rewrite", 2, "2.8.0", FLAGS, "Always fails: there is no configuration file.")
                .does(call -> call.reply(Reply.error("ERR The server is running without a config file")));
        config.help("5.0.0", HELP);
    }

    private static final List<String> HELP = List.of(
            "GET <pattern>",
            "    Return parameters matching the glob-like <pattern> and their values.",
            "SET <directive> <value>",
            "    Set the configuration <directive> to <value>.",
            "RESETSTAT",
            "    Reset statistics reported by the INFO command.",
            "REWRITE",
            "    Rewrite the configuration file.");

    /** Returns the current values of all parameters. */
    private Map<String, String> parameters(ClientState client) {
        ServerConfig config = server.config();
        Map<String, String> map = new LinkedHashMap<>();
        map.put("aclfile", Objects.toString(config.users().file(), ""));
        map.put("appendfsync", "always");
        map.put("appendonly", "yes");
        map.put("bind", server.advertisedHost());
        map.put(
                "client-output-buffer-limit",
                "normal 0 " + config.maxUnreadBytes() + " "
                        + config.readTimeout().toSeconds() + " slave 0 0 0 pubsub " + Subscriber.MAX_WAITING_BYTES
                        + " 0 0");
        map.put("cluster-enabled", config.mode() == ServerMode.STANDALONE ? "no" : "yes");
        map.put("cluster-require-full-coverage", "no");
        map.put("databases", Integer.toString(Databases.COUNT));
        map.put("dir", "");
        map.put("latency-tracking-info-percentiles", "50 99 99.9");
        map.put("maxclients", Integer.toString(config.maxClients()));
        map.put(
                "maxmemory",
                Long.toString(server.dataMemory().map(ServerInfo::maxMemory).orElse(0L)));
        map.put(POLICY, KeyEviction.of(server.node()).policy().toString());
        map.put("min-replicas-max-lag", "10");
        map.put("min-replicas-to-write", "0");
        map.put(
                EVENTS,
                MessageBus.find(server.node())
                        .map(bus -> bus.keyspaceEvents().toString())
                        .orElse(""));
        map.put("port", Integer.toString(server.tls() ? 0 : server.port()));
        map.put("proto-max-bulk-len", Integer.toString(config.limits().maxStringBytes()));
        map.put("protected-mode", "no");
        map.put("rdbchecksum", "yes");
        map.put("replica-read-only", "no");
        map.put("requirepass", passwordFor(client));
        map.put("save", "");
        map.put("slave-read-only", "no");
        map.put("timeout", "0");
        map.put("tls-auth-clients", config.tls() != null && config.tls().clientCertificates() ? "yes" : "no");
        map.put("tls-cluster", server.tls() && config.mode() != ServerMode.STANDALONE ? "yes" : "no");
        map.put("tls-port", Integer.toString(server.tls() ? server.port() : 0));
        map.putAll(hints.all());
        return map;
    }

    /**
     * Returns the value that this client may see for {@code requirepass}, the password of the user {@code default}.
     * Only the default user sees the password. Any other user could use it to log in as the default user, who has all
     * permissions.
     */
    private String passwordFor(ClientState client) {
        Bytes password = server.config().password();
        User user = client.user();
        return password != null && user != null && user.name().equals(Users.DEFAULT)
                ? new String(password.toByteArray(), ISO_8859_1)
                : "";
    }

    /**
     * Implements {@code CONFIG GET}. If the client asks for a parameter by its plain name instead of a pattern, the
     * reply spells the name exactly as the client did.
     */
    private void get(Call call) {
        Map<String, String> present = parameters(call.client());
        Map<String, String> found = new LinkedHashMap<>();
        for (int i = 2; i < call.size(); i++) {
            String asked = call.latin1(i);
            if (PATTERN.matcher(asked).find()) {
                Glob pattern = ScanCommands.pattern(call.raw(i), true);
                present.forEach((name, value) -> {
                    if (pattern.matches(name.getBytes(ISO_8859_1))) {
                        found.put(name, value);
                    }
                });
            } else if (present.containsKey(Ascii.lower(call.raw(i)))) {
                found.put(asked, present.getOrDefault(Ascii.lower(call.raw(i)), ""));
            }
        }
        List<Reply> items = new ArrayList<>();
        found.forEach((name, value) -> {
            items.add(Reply.bulk(name.getBytes(ISO_8859_1)));
            items.add(Reply.bulk(value.getBytes(ISO_8859_1)));
        });
        call.reply(new Reply.Dictionary(items));
    }

    private void set(Call call) {
        if (call.size() % 2 != 0) {
            throw CommandException.syntax();
        }
        Map<String, String> present = parameters(call.client());
        Map<String, String> changes = new LinkedHashMap<>();
        for (int i = 2; i < call.size(); i += 2) {
            String name = Ascii.lower(call.raw(i));
            String value = call.latin1(i + 1);
            String now = present.get(name);
            if (now == null) {
                throw new CommandException("ERR Unknown option or number of arguments for CONFIG SET - '"
                        + CommandTable.quoted(call.raw(i), Integer.MAX_VALUE) + "'");
            }
            // Earlier releases reported no limit, and therefore accepted this value from setup scripts.
            boolean unchanged = now.equals(value) || (name.equals("maxmemory") && value.equals("0"));
            if (!Hints.contains(name) && !name.equals(EVENTS) && !name.equals(POLICY) && !unchanged) {
                throw failed(name, "can't set immutable config");
            }
            if (changes.put(name, value) != null) {
                throw failed(name, "duplicate parameter");
            }
        }
        KeyspaceEvents events = eventsToStore(call, changes.get(EVENTS));
        EvictionPolicy policy = parsePolicy(changes.get(POLICY));
        changes.keySet().removeIf(name -> !Hints.contains(name));
        changes.replaceAll((name, value) -> { // Validate all values before setting any.
            try {
                return Hints.normal(name, value);
            } catch (IllegalArgumentException e) {
                throw failed(name, String.valueOf(e.getMessage()));
            }
        });
        changes.forEach(hints::set);
        CompletableFuture<?> done = policy == null
                ? CompletableFuture.completedFuture(true)
                : call.runner().eviction().change(policy);
        if (events != null) {
            MessageBus bus = MessageBus.find(server.node()).orElseThrow();
            done = done.thenCompose(changed -> bus.storeKeyspaceEvents(events, server.timeout()));
        }
        call.reply(done.thenApply(stored -> Replies.OK));
    }

    private static @Nullable EvictionPolicy parsePolicy(@Nullable String value) {
        try {
            return value == null ? null : EvictionPolicy.parse(value);
        } catch (IllegalArgumentException e) {
            throw failed(POLICY, String.valueOf(e.getMessage()));
        }
    }

    /** Validates a new value of {@code notify-keyspace-events}. Returns null if there is nothing to store. */
    private @Nullable KeyspaceEvents eventsToStore(Call call, @Nullable String value) {
        if (value == null || (value.isEmpty() && !call.runner().supportsCollections())) {
            return null;
        }
        if (MessageBus.find(server.node()).isEmpty()) {
            throw failed(EVENTS, "can't set immutable config");
        }
        try {
            return KeyspaceEvents.parse(value);
        } catch (IllegalArgumentException e) {
            throw failed(EVENTS, String.valueOf(e.getMessage()));
        }
    }

    private static CommandException failed(String name, String why) {
        return new CommandException("ERR CONFIG SET failed (possibly related to argument '" + name + "') - " + why);
    }
}
