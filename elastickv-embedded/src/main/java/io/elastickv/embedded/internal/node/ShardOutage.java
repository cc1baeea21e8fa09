package io.elastickv.embedded.internal.node;

/** The reason why a shard does not serve. Nodes send the names of the constants to each other. */
enum ShardOutage {
    STOPPED("This node is closed or has failed.", "Restart this node. Its log gives the reason for a failure."),
    RESTORING("The cluster is loading its saved data.", "Wait until the data is loaded."),
    REPLICA_FAILED(
            "The replica on this node has failed. The node's log gives the reason.",
            "Remove the cause that this node's log names, and restart the node."),
    NO_LEADER(
            "No leader is known. A shard needs a majority of its replicas.",
            "Wait a few seconds. No leader is known during an election. If this lasts, read the nodes' logs."),
    MEETING_PLACE(
            "The leader is waiting for the meeting place. Check the access to it.",
            "Restore the access to the meeting place. The leader's log gives the cause."),
    FENCED(
            "The leader is stopping, or must first confirm its membership in the meeting place.",
            "Wait a few seconds. If this lasts, read the leader's log."),
    NO_COMMITS(
            "The leader cannot commit writes. Check the disks, the network and any meeting place.",
            "Read the leader's log, and run 'elastickv status --replicas' to find replicas that lag."),
    NO_ANSWERS(
            "Requests get no answer. Check the leader's load, its disk and the network.",
            "Look for slow calls in the log, and run 'elastickv hot' to find an overloaded shard.");

    final String explanation;

    final String nextStep;

    ShardOutage(String explanation, String nextStep) {
        this.nextStep = nextStep;
        this.explanation = explanation;
    }
}
