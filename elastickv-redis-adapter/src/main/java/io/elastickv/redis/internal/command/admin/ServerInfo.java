package io.elastickv.redis.internal.command.admin;

import com.sun.management.OperatingSystemMXBean;
import io.elastickv.api.MemoryInfo;
import io.elastickv.embedded.internal.shared.MessageBus;
import io.elastickv.embedded.internal.shared.MessageBus.Scope;
import io.elastickv.redis.internal.command.CommandSpec;
import io.elastickv.redis.internal.command.CommandTable;
import io.elastickv.redis.internal.command.Server;
import io.elastickv.redis.internal.command.ServerMode;
import io.elastickv.redis.internal.command.Statistics;
import io.elastickv.redis.internal.topology.Topology;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Builds the reply of {@code INFO}, which consists of sections of {@code name:value} lines in Redis's format. A field
 * is left out if the adapter does not know its true value.
 */
final class ServerInfo {

    private static final List<String> HEADINGS = List.of(
            "Server",
            "Clients",
            "Memory",
            "Persistence",
            "Stats",
            "Replication",
            "CPU",
            "Modules",
            "Commandstats",
            "Errorstats",
            "Latencystats",
            "Cluster",
            "Keyspace");

    /** The sections that are included only on request. */
    private static final Set<String> EXTRA = Set.of("commandstats", "latencystats");

    private final Server server;
    private final CommandTable table;
    private final long startNanos = System.nanoTime();

    ServerInfo(Server server, CommandTable table) {
        this.server = server;
        this.table = table;
    }

    static boolean wantsKeyspace(List<String> sections) {
        return wants(sections, "keyspace");
    }

    private static boolean wants(List<String> sections, String section) {
        return sections.contains(section)
                || sections.contains("all")
                || sections.contains("everything")
                || ((sections.isEmpty() || sections.contains("default")) && !EXTRA.contains(section));
    }

    /**
     * Returns the requested sections, or the default sections if the list is empty. {@code keys} has the number of keys
     * in each database, and is empty if the numbers are unknown.
     */
    String text(List<String> sections, List<Long> keys) {
        StringBuilder text = new StringBuilder();
        for (String heading : HEADINGS) {
            String section = heading.toLowerCase(Locale.ROOT);
            if (wants(sections, section)) {
                if (!text.isEmpty()) {
                    text.append("\r\n");
                }
                text.append("# ").append(heading).append("\r\n");
                section(text, section, keys);
            }
        }
        return text.toString();
    }

    private void section(StringBuilder text, String section, List<Long> keys) {
        switch (section) {
            case "server" -> serverSection(text);
            case "clients" -> clients(text);
            case "memory" -> memory(text);
            case "persistence" -> persistence(text);
            case "stats" -> stats(text);
            case "replication" -> replication(text);
            case "cpu" -> cpu(text);
            case "cluster" -> field(text, "cluster_enabled", server.config().mode() == ServerMode.STANDALONE ? 0 : 1);
            case "commandstats" -> table.withSubcommands().forEach(spec -> command(text, spec));
            case "errorstats" ->
                server.statistics()
                        .errors()
                        .forEach((code, count) -> field(text, "errorstat_" + code, "count=" + count));
            case "keyspace" -> {
                for (int index = 0; index < keys.size(); index++) {
                    if (keys.get(index) > 0) {
                        // Clients expect several values. The keys with an expiry are not counted, and hash fields never
                        // expire.
                        field(text, "db" + index, "keys=" + keys.get(index) + ",subexpiry=0");
                    }
                }
            }
            default -> {} // The other sections have no fields.
        }
    }

    private static void field(StringBuilder text, String name, Object value) {
        text.append(name).append(':').append(value).append("\r\n");
    }

    private static void size(StringBuilder text, String name, long bytes) {
        field(text, name, bytes);
        field(text, name + "_human", human(bytes));
    }

    private static void command(StringBuilder text, CommandSpec spec) {
        String figures = spec.statistics().describe();
        if (!figures.isEmpty()) {
            field(text, "cmdstat_" + spec.fullName(), figures);
        }
    }

    private void serverSection(StringBuilder text) {
        long uptime = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos);
        field(text, "redis_version", ConnectionCommands.REDIS_VERSION);
        field(text, "redis_mode", server.config().mode().redisName());
        field(text, "server_name", "elastickv");
        field(text, "elastickv_mode", server.config().mode().name().toLowerCase(Locale.ROOT));
        field(
                text,
                "os",
                System.getProperty("os.name") + " " + System.getProperty("os.version") + " "
                        + System.getProperty("os.arch"));
        field(text, "arch_bits", System.getProperty("sun.arch.data.model", "64"));
        field(text, "multiplexing_api", "nio");
        field(text, "process_id", ProcessHandle.current().pid());
        field(text, "run_id", Topology.id(server.node().name()));
        field(text, "tcp_port", server.port());
        field(text, "server_time_usec", server.config().clock().millis() * 1000);
        field(text, "uptime_in_seconds", uptime);
        field(text, "uptime_in_days", Duration.ofSeconds(uptime).toDays());
        field(text, "config_file", "");
    }

    private void clients(StringBuilder text) {
        field(text, "connected_clients", server.clients().size());
        field(text, "maxclients", server.config().maxClients());
        field(text, "blocked_clients", server.blockedClients(false));
        field(text, "tracking_clients", 0);
        field(text, "clients_in_timeout_table", server.blockedClients(true));
    }

    /** Appends the memory section. For a node that stores no data, the used memory is that of the heap. */
    private void memory(StringBuilder text) {
        MemoryInfo data = server.dataMemory().orElse(null);
        if (data == null) {
            Runtime runtime = Runtime.getRuntime();
            size(text, "used_memory", runtime.totalMemory() - runtime.freeMemory());
        } else {
            size(text, "used_memory", data.usedBytes());
            field(text, "used_memory_dataset", data.storedBytes());
            size(text, "maxmemory", maxMemory(data));
        }
        field(text, "maxmemory_policy", server.runner().eviction().policy());
        field(text, "mem_allocator", "jvm");
    }

    /** Returns the memory limit of a node in the form of Redis, where 0 means that there is no limit. */
    static long maxMemory(MemoryInfo data) {
        return data.limitBytes().orElse(0);
    }

    private static String human(long bytes) {
        double value = bytes;
        for (String unit : new String[] {"B", "K", "M", "G"}) {
            if (value < 1024 || unit.equals("G")) {
                return unit.equals("B") ? bytes + "B" : String.format(Locale.ROOT, "%.2f%s", value, unit);
            }
            value /= 1024;
        }
        throw new AssertionError();
    }

    /** Appends the fields that clients poll to learn whether the server is busy with its files. */
    private static void persistence(StringBuilder text) {
        field(text, "loading", 0);
        field(text, "async_loading", 0);
        field(text, "rdb_bgsave_in_progress", 0);
        field(text, "aof_rewrite_in_progress", 0);
        field(text, "aof_rewrite_scheduled", 0);
    }

    private void stats(StringBuilder text) {
        Statistics statistics = server.statistics();
        field(text, "total_connections_received", statistics.connections.sum());
        field(text, "total_commands_processed", statistics.commands.sum());
        field(text, "total_net_input_bytes", statistics.bytesIn.sum());
        field(text, "total_net_output_bytes", statistics.bytesOut.sum());
        field(text, "rejected_connections", statistics.rejectedConnections.sum());
        field(text, "evicted_keys", server.runner().eviction().evictedKeys());
        field(text, "evicted_clients", statistics.evictedClients.sum());
        field(text, "keyspace_hits", statistics.hits.sum());
        field(text, "keyspace_misses", statistics.misses.sum());
        field(text, "pubsub_channels", subscribedNames(Scope.CHANNEL));
        field(text, "pubsub_patterns", subscribedNames(Scope.PATTERN));
        field(text, "pubsubshard_channels", subscribedNames(Scope.SHARD_CHANNEL));
        field(text, "total_error_replies", statistics.errorReplies.sum());
    }

    /**
     * Appends the replication section. Every node accepts writes, so every node reports itself as a master without
     * replicas.
     */
    private void replication(StringBuilder text) {
        field(text, "role", "master");
        field(text, "connected_slaves", 0);
        field(text, "master_failover_state", "no-failover");
        field(text, "master_replid", Topology.id(server.node().cluster().clusterId()));
        field(text, "master_repl_offset", 0);
    }

    /**
     * Appends the CPU section. The JVM does not report system time separately, so the CPU time of the whole process is
     * reported as user time.
     */
    private static void cpu(StringBuilder text) {
        if (ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
                && system.getProcessCpuTime() >= 0) {
            field(text, "used_cpu_user", seconds(system.getProcessCpuTime()));
        }
    }

    private static String seconds(long nanos) {
        return String.format(Locale.ROOT, "%.6f", nanos / 1e9);
    }

    private int subscribedNames(Scope scope) {
        return MessageBus.find(server.node()).map(bus -> bus.localNames(scope)).orElse(0);
    }
}
