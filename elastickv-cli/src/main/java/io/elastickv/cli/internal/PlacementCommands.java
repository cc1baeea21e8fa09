package io.elastickv.cli.internal;

import io.elastickv.api.Automation;
import io.elastickv.api.PlanInfo;
import io.elastickv.api.PlannedOperation;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** The client commands that inspect and change the placement of shards. */
public final class PlacementCommands {

    private PlacementCommands() {}

    @Command(
            name = "plan",
            description = "Prints the placement operations that the cluster would start now and the operations that"
                    + " it would skip, each with its reason. Changes nothing.")
    static final class Plan extends Subcommand {

        @Override
        public Integer call() {
            PlanInfo plan = session().cluster().plan(session().timeout());
            return succeed(plan, lines(plan).toArray());
        }

        private static List<String> lines(PlanInfo plan) {
            List<String> lines = new ArrayList<>();
            lines.add(plan.summary() + "; automation " + Figures.word(plan.automation()));
            if (plan.operations().isEmpty()) {
                lines.add("nothing to do");
            }
            for (PlannedOperation operation : plan.operations()) {
                lines.add("do    " + operation.what());
                lines.add("      because " + operation.reason());
            }
            for (PlanInfo.NotDone skipped : plan.notDone()) {
                String others = skipped.count() > 1 ? " and " + (skipped.count() - 1) + " more" : "";
                String rule = Figures.word(skipped.rule());
                lines.add("leave " + skipped.subject() + others + " (" + rule + "): " + skipped.reason());
            }
            return lines;
        }
    }

    @Command(
            name = "split",
            description = "Splits a shard in place. A new shard takes over SLOT and all higher slots of SHARD.")
    static final class Split extends WaitingCommand {

        @Parameters(index = "0", paramLabel = "SHARD")
        private int shard;

        @Parameters(index = "1", paramLabel = "SLOT")
        private int slot;

        @Override
        public Integer call() {
            int child = session().admin().splitShard(shard, slot, maxWait());
            return succeed(
                    Json.of("shard", shard).and("newShard", child).and("firstSlot", slot),
                    "shard " + child + " has the slots of shard " + shard + " from " + slot + " on");
        }
    }

    @Command(name = "merge", description = "Merges a shard with the shard that owns the next higher slots.")
    static final class Merge extends WaitingCommand {

        @Parameters(index = "0", paramLabel = "SHARD")
        private int shard;

        @Override
        public Integer call() {
            session().admin().mergeShards(shard, maxWait());
            return succeed(
                    Json.of("shard", shard),
                    "shard " + shard
                            + " was merged with the shard that owned the next higher slots, and now owns"
                            + " those slots too");
        }
    }

    @Command(name = "move", description = "Moves a replica of a shard from one member to another.")
    static final class Move extends WaitingCommand {

        @Parameters(index = "0", paramLabel = "SHARD")
        private int shard;

        @Parameters(index = "1", paramLabel = "FROM")
        private String from = "";

        @Parameters(index = "2", paramLabel = "TO")
        private String to = "";

        @Override
        public Integer call() {
            session().admin().moveReplica(shard, from, to, maxWait());
            return succeed(
                    Json.of("shard", shard).and("from", from).and("to", to),
                    "shard " + shard + " has a replica on " + to + " in place of that on " + from);
        }
    }

    /** The arguments that {@code rebalance} accepts. */
    public enum Rebalancing {
        ON(Automation.ALL),
        REPAIRS(Automation.REPAIRS),
        OFF(Automation.OFF);

        private final Automation automation;

        Rebalancing(Automation automation) {
            this.automation = automation;
        }
    }

    @Command(
            name = "rebalance",
            description = "Sets which placement operations the cluster starts automatically: all operations (on), "
                    + "only the operations that keep data safe (repairs), or none (off).")
    static final class Rebalance extends Subcommand {

        @Parameters(index = "0", paramLabel = "on|repairs|off")
        private Rebalancing choice = Rebalancing.ON;

        @Override
        public Integer call() {
            session().admin().setAutomation(choice.automation, session().timeout());
            return succeed(Json.of("automation", choice.automation), "automation " + Figures.word(choice.automation));
        }
    }

    @Command(
            name = "replication",
            description = "Sets the number of replicas of each shard. Replicas are added or removed in the background.")
    static final class Replication extends Subcommand {

        @Parameters(index = "0", paramLabel = "N")
        private int replicas;

        @Override
        public Integer call() {
            session().admin().setReplicationFactor(replicas, session().timeout());
            return succeed(Json.of("replicationFactor", replicas), "replication factor " + replicas);
        }
    }
}
