package io.elastickv.jgroupsraft.internal.channel;

import org.jgroups.JChannel;

/** The origin of the JGroups protocols below the Raft protocols. */
public sealed interface StackSource {

    /** The TCP stack that is configured from the builder's network settings. */
    StackSource DEFAULT = new Default();

    /** The type of {@link #DEFAULT}. */
    record Default() implements StackSource {}

    /**
     * The application's XML configuration. The node creates and closes the channel.
     *
     * @param location the path of a file, or the name of a class path resource
     */
    record Xml(String location) implements StackSource {}

    /** The application's channel. The node connects the channel if necessary, but never disconnects or closes it. */
    record Channel(JChannel channel) implements StackSource {}
}
