package io.elastickv.redis.internal.command.admin;

import io.elastickv.redis.internal.command.CommandTable;

/** Gives the Redis commands that the adapter does not implement an error that names the missing feature. */
public final class UnsupportedCommands {

    private UnsupportedCommands() {}

    public static void define(CommandTable table) {
        refuse(
                table,
                "geospatial commands are not supported",
                "geoadd geodist geohash geopos georadius georadius_ro georadiusbymember georadiusbymember_ro"
                        + " geosearch geosearchstore");
        refuse(
                table,
                "PFDEBUG and PFSELFTEST are not supported: they test Redis's own implementation",
                "pfdebug pfselftest");
        refuse(table, "SORT is not supported: sort in the client, or use a sorted set", "sort sort_ro");
        refuse(table, "MONITOR is not supported: INFO commandstats counts the commands", "monitor");
        refuse(
                table,
                "Redis replication is not supported: the cluster replicates its data itself",
                "replicaof slaveof sync psync replconf failover");
        refuse(table, "SWAPDB is not supported: move the keys with MOVE instead", "swapdb");
        refuse(
                table,
                "DUMP, RESTORE and MIGRATE are not supported, because they use the RDB format: read and write the"
                        + " values with the commands of their type",
                "dump restore restore-asking migrate");
        refuse(
                table,
                "RDB and AOF files are not supported: every acknowledged write is already durable, and the"
                        + " cluster has its own backups",
                "save bgsave bgrewriteaof lastsave");
        refuse(table, "Redis modules are not supported", "module");
        refuse(
                table,
                "SLOWLOG and LATENCY are not supported: INFO commandstats reports the time of commands",
                "slowlog latency");
    }

    private static void refuse(CommandTable table, String reason, String names) {
        table.refuse("ERR " + reason, names.split(" "));
    }
}
