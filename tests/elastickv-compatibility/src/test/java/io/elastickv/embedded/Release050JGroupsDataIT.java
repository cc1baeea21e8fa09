package io.elastickv.embedded;

import org.junit.jupiter.api.Tag;

/** Tests the data that release 0.5.0 wrote with the jgroups-raft engine. */
@Tag("extended")
final class Release050JGroupsDataIT extends ReleasedContentsContract {
    Release050JGroupsDataIT() {
        super(ReleasedContents.OF_050, "1845d72a-jgroups-raft.zip", new JGroupsEngine(), 19, 3);
    }
}
