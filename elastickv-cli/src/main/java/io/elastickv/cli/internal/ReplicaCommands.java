package io.elastickv.cli.internal;

import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** The client commands that add and remove replicas of a shard. */
final class ReplicaCommands {

    private ReplicaCommands() {}

    @Command(
            name = "add-replica",
            description = "Adds a replica of a shard on a member, and waits until the replica has caught up and "
                    + "become a voter.")
    static final class Add extends WaitingCommand {

        @Parameters(index = "0", paramLabel = "SHARD")
        private int shard;

        @Parameters(index = "1", paramLabel = "NODE")
        private String node = "";

        @Override
        public Integer call() {
            session().admin().addReplica(shard, node, maxWait());
            return succeed(Json.of("shard", shard).and("added", node), "shard " + shard + " has a replica on " + node);
        }
    }

    @Command(
            name = "remove-replica",
            description = "Removes a member's replica from a shard. The member deletes the replica's data.")
    static final class Remove extends WaitingCommand {

        @Parameters(index = "0", paramLabel = "SHARD")
        private int shard;

        @Parameters(index = "1", paramLabel = "NODE")
        private String node = "";

        @Override
        public Integer call() {
            session().admin().removeReplica(shard, node, maxWait());
            return succeed(
                    Json.of("shard", shard).and("removed", node), "shard " + shard + " has no replica on " + node);
        }
    }
}
