package io.elastickv.embedded;

import org.junit.jupiter.api.Tag;

/** Tests the data that release 0.4.0 wrote with the jgroups-raft engine. */
@Tag("extended")
final class Release040JGroupsDataIT extends ReleasedContentsContract {
    Release040JGroupsDataIT() {
        super(ReleasedContents.OF_040, "2607cb1f-jgroups-raft.zip", new JGroupsEngine(), 12, 3);
    }
}
