package io.elastickv.cli.internal;

/** The values of the {@code --engine} option. */
public enum Engine {
    BUILT_IN,
    JGROUPS_RAFT
}
