package io.elastickv.embedded.internal.raft;

import io.elastickv.embedded.internal.raft.core.RaftCore;
import io.elastickv.embedded.internal.raft.core.model.Role;
import java.util.ArrayList;
import java.util.List;

/**
 * Lets the followers whose nodes wait for a write commit that write themselves (ADR 0089). Used only on the group's
 * event loop, unless a method is documented as thread-safe.
 */
final class FollowerCommits {
    private final RaftCore core;

    /** The nodes whose followers are to commit the next proposals themselves. */
    private final List<String> awaitingNodes = new ArrayList<>();

    private volatile long bound;

    FollowerCommits(RaftCore core) {
        this.core = core;
    }

    void request(String node) {
        if (!awaitingNodes.contains(node)) {
            awaitingNodes.add(node);
        }
    }

    /** Passes the requests to the core, after the proposals have been submitted. */
    void release() {
        if (awaitingNodes.isEmpty()) {
            return;
        }
        for (String voter : core.configuration().voters()) {
            if (awaitingNodes.contains(MemberId.node(voter))) {
                core.releaseTo(voter);
                bound = core.role() == Role.LEADER ? core.lastIndex() : 0;
            }
        }
        awaitingNodes.clear();
    }

    /**
     * Returns the last index that a follower may commit before this leader does, or 0 if there is none in this term.
     * Thread-safe.
     */
    long bound() {
        return bound;
    }

    void leadershipLost() {
        bound = 0;
    }
}
