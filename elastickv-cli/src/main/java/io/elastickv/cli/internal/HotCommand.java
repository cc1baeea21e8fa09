package io.elastickv.cli.internal;

import io.elastickv.api.ShardLoadInfo;
import java.util.Comparator;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Finds the shards that receive the most operations. */
@Command(
        name = "hot",
        description = "Lists the shards with the most operations per second, hottest first. The rates are averages "
                + "over about three seconds.")
final class HotCommand extends Subcommand {

    /**
     * A shard with a lower rate than this value counts as idle, because the rate would be printed as 0. The reported
     * average of an idle shard keeps decaying, but never reaches exactly zero.
     */
    private static final double IDLE_OPS_PER_SECOND = 0.05;

    @Option(
            names = "--limit",
            paramLabel = "N",
            description = "The maximum number of shards to print. Default: ${DEFAULT-VALUE}")
    private int limit = 5;

    @Override
    public Integer call() {
        if (limit < 1) {
            throw new IllegalArgumentException("--limit " + limit + ": must be positive");
        }
        List<ShardLoadInfo> all = session().cluster().loads(session().timeout()).shards();
        double total = all.stream().mapToDouble(ShardLoadInfo::opsPerSecond).sum();
        List<ShardLoadInfo> hottest = all.stream()
                .filter(shard -> shard.opsPerSecond() >= IDLE_OPS_PER_SECOND)
                .sorted(Comparator.comparingDouble(ShardLoadInfo::opsPerSecond).reversed())
                .limit(limit)
                .toList();
        TextTable table =
                new TextTable("SHARD", "SLOTS", "LEADER", "SHARE", "OPS/S", "READS/S", "WRITES/S", "HOT KEYS");
        for (ShardLoadInfo shard : hottest) {
            table.row(
                    shard.shard(),
                    Figures.slots(shard.slots()),
                    shard.leader().orElse("none"),
                    Math.round(100 * shard.opsPerSecond() / total) + "%",
                    Figures.count(shard.opsPerSecond()),
                    Figures.count(shard.readsPerSecond()),
                    Figures.count(shard.writesPerSecond()),
                    StatusCommand.hotKeys(shard));
        }
        return succeed(
                Json.of("opsPerSecond", total).and("shards", hottest),
                hottest.isEmpty() ? "all shards are idle" : table);
    }
}
