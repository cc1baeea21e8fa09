package io.elastickv.jgroupsraft.internal.protocol;

import io.elastickv.embedded.internal.engine.Members;

/** The part of the group's status that decides whether this node may raise the cluster version. */
public record RaftStatus(boolean leading, Members members) {}
