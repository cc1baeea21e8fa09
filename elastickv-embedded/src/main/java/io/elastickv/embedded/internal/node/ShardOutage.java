package io.elastickv.embedded.internal.node;

/** The reason why a shard does not serve. Nodes send the names of the constants to each other. */
enum ShardOutage {
    STOPPED("This node is closed or has failed."),
    RESTORING("The cluster is loading its saved data."),
    REPLICA_FAILED("The replica on this node has failed. The node's log gives the reason."),
    NO_LEADER("No leader is known. A shard needs a majority of its replicas."),
    MEETING_PLACE("The leader is waiting for the meeting place. Check the access to it."),
    FENCED("The leader is stopping, or must first confirm its membership in the meeting place."),
    NO_COMMITS("The leader cannot commit writes. Check the disks, the network and any meeting place."),
    NO_ANSWERS("Requests get no answer. Check the leader's load, its disk and the network.");

    final String explanation;

    ShardOutage(String explanation) {
        this.explanation = explanation;
    }
}
