package io.elastickv.embedded;

/** Tests the data that commit d1ad5c86 wrote with the jgroups-raft engine. */
final class ThirdReleaseJGroupsDataIT extends ThirdReleaseData {
    ThirdReleaseJGroupsDataIT() {
        super("d1ad5c86-jgroups-raft.zip", new JGroupsEngine(), 6);
    }
}
