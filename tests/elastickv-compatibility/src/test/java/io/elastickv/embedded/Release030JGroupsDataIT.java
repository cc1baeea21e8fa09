package io.elastickv.embedded;

import org.junit.jupiter.api.Tag;

/** Tests the data that release 0.3.0 wrote with the jgroups-raft engine. */
@Tag("extended")
final class Release030JGroupsDataIT extends ReleasedContentsContract {
    Release030JGroupsDataIT() {
        super(ReleasedContents.OF_030, "79717b2a-jgroups-raft.zip", new JGroupsEngine(), 8, 3);
    }
}
