package io.elastickv.cli.internal;

import io.elastickv.api.Automation;
import io.elastickv.api.PlanInfo;
import io.elastickv.api.PlannedOperation;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The client commands that inspect and change the placement of shards. */
final class PlacementCommands {

    private PlacementCommands() {}

    @Command(
            name = "plan",
            mixinStandardHelpOptions = true,
            description = "Prints the placement operations that the cluster would start now and the operations that"
                    + " it would skip, each with its reason. Changes nothing.")
    static final class Plan implements Callable<Integer> {

        private final ClientSession session;

        Plan(ClientSession session) {
            this.session = session;
        }

        @Override
        public Integer call() {
            PlanInfo plan = session.cluster().plan(session.timeout());
            session.out().print(text(plan));
            return ExitCode.OK;
        }

        static String text(PlanInfo plan) {
            StringBuilder text = new StringBuilder();
            String line = System.lineSeparator();
            text.append(plan.summary())
                    .append("; automation ")
                    .append(Figures.word(plan.automation()))
                    .append(line);
            if (plan.operations().isEmpty()) {
                text.append("nothing to do").append(line);
            }
            for (PlannedOperation operation : plan.operations()) {
                text.append("do    ").append(operation.what()).append(line);
                text.append("      because ").append(operation.reason()).append(line);
            }
            for (PlanInfo.NotDone not : plan.notDone()) {
                text.append("leave ").append(not.subject());
                if (not.count() > 1) {
                    text.append(" and ").append(not.count() - 1).append(" more");
                }
                text.append(" (")
                        .append(not.rule().toLowerCase(Locale.ROOT).replace('_', ' '))
                        .append("): ");
                text.append(not.reason()).append(line);
            }
            return text.toString();
        }
    }

    @Command(
            name = "drain",
            mixinStandardHelpOptions = true,
            description = "Moves all leaderships and then all replicas off a member, and waits until the member can"
                    + " be stopped.")
    static final class Drain implements Callable<Integer> {

        private final ClientSession session;

        @Parameters(index = "0", paramLabel = "NODE")
        private String node = "";

        @Option(
                names = "--cancel",
                description = "Cancels a drain that is in progress, so that the member stays in the cluster.")
        private boolean cancel;

        @Mixin
        private Waiting waiting = new Waiting();

        Drain(ClientSession session) {
            this.session = session;
        }

        @Override
        public Integer call() {
            if (cancel) {
                session.admin().cancelDrain(node, waiting.atMost());
                session.out().println("node " + node + " stays");
                return ExitCode.OK;
            }
            session.admin().drainNode(node, waiting.atMost());
            session.out().println("node " + node + " has no replica any more and may be stopped");
            return ExitCode.OK;
        }
    }

    @Command(
            name = "split",
            mixinStandardHelpOptions = true,
            description = "Splits a shard in place. A new shard takes over SLOT and all higher slots of SHARD.")
    static final class Split implements Callable<Integer> {

        private final ClientSession session;

        @Parameters(index = "0", paramLabel = "SHARD")
        private int shard;

        @Parameters(index = "1", paramLabel = "SLOT")
        private int slot;

        @Mixin
        private Waiting waiting = new Waiting();

        Split(ClientSession session) {
            this.session = session;
        }

        @Override
        public Integer call() {
            int child = session.admin().splitShard(shard, slot, waiting.atMost());
            session.out().println("shard " + child + " has the slots of shard " + shard + " from " + slot + " on");
            return ExitCode.OK;
        }
    }

    @Command(
            name = "merge",
            mixinStandardHelpOptions = true,
            description = "Merges a shard with the shard that owns the next higher slots.")
    static final class Merge implements Callable<Integer> {

        private final ClientSession session;

        @Parameters(index = "0", paramLabel = "SHARD")
        private int shard;

        @Mixin
        private Waiting waiting = new Waiting();

        Merge(ClientSession session) {
            this.session = session;
        }

        @Override
        public Integer call() {
            session.admin().mergeShards(shard, waiting.atMost());
            session.out().println("shard " + shard + " has the slots of the shard that followed it");
            return ExitCode.OK;
        }
    }

    @Command(
            name = "move",
            mixinStandardHelpOptions = true,
            description = "Moves a replica of a shard from one member to another.")
    static final class Move implements Callable<Integer> {

        private final ClientSession session;

        @Parameters(index = "0", paramLabel = "SHARD")
        private int shard;

        @Parameters(index = "1", paramLabel = "FROM")
        private String from = "";

        @Parameters(index = "2", paramLabel = "TO")
        private String to = "";

        @Mixin
        private Waiting waiting = new Waiting();

        Move(ClientSession session) {
            this.session = session;
        }

        @Override
        public Integer call() {
            session.admin().moveReplica(shard, from, to, waiting.atMost());
            session.out().println("shard " + shard + " has a replica on " + to + " in place of that on " + from);
            return ExitCode.OK;
        }
    }

    /** The arguments that {@code rebalance} accepts. */
    enum Rebalancing {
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
            mixinStandardHelpOptions = true,
            description = "Sets which placement operations the cluster starts automatically: all operations (on), "
                    + "only the operations that keep data safe (repairs), or none (off).")
    static final class Rebalance implements Callable<Integer> {

        private final ClientSession session;

        @Parameters(index = "0", paramLabel = "on|repairs|off")
        private Rebalancing choice = Rebalancing.ON;

        Rebalance(ClientSession session) {
            this.session = session;
        }

        @Override
        public Integer call() {
            session.admin().setAutomation(choice.automation, session.timeout());
            session.out().println("automation " + Figures.word(choice.automation));
            return ExitCode.OK;
        }
    }

    @Command(
            name = "replication",
            mixinStandardHelpOptions = true,
            description =
                    "Sets the number of replicas of each shard. Replicas are added or removed in the " + "background.")
    static final class Replication implements Callable<Integer> {

        private final ClientSession session;

        @Parameters(index = "0", paramLabel = "N")
        private int replicas;

        Replication(ClientSession session) {
            this.session = session;
        }

        @Override
        public Integer call() {
            session.admin().setReplicationFactor(replicas, session.timeout());
            session.out().println("replication factor " + replicas);
            return ExitCode.OK;
        }
    }
}
