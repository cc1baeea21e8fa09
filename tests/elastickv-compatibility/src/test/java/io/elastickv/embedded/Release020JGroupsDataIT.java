package io.elastickv.embedded;

/** Tests the data that release 0.2.0 wrote with the jgroups-raft engine. */
final class Release020JGroupsDataIT extends ReleasedContentsContract {
    Release020JGroupsDataIT() {
        super(ReleasedContents.OF_020, "d1ad5c86-jgroups-raft.zip", new JGroupsEngine(), 6, 3);
    }
}
