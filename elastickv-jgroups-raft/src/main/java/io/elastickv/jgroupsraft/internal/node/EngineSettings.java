package io.elastickv.jgroupsraft.internal.node;

import io.elastickv.embedded.internal.common.NodeNames;
import io.elastickv.jgroupsraft.internal.channel.RaftChannel;
import io.elastickv.jgroupsraft.internal.channel.StackSource;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import org.jgroups.JChannel;
import org.jspecify.annotations.Nullable;

/**
 * The validated settings of a {@link io.elastickv.jgroupsraft.JGroupsRaft}.
 *
 * @param members the names of the founding members, in ascending order
 * @param stack the resource or file that contains a JGroups configuration, or null
 * @param channel the application's channel, or null
 * @param clusterName the name of the JGroups cluster
 * @param foundingClock the monotonic clock that measures how long a founding member has listened for other nodes
 */
public record EngineSettings(
        List<String> members,
        @Nullable String stack,
        @Nullable JChannel channel,
        String clusterName,
        LongSupplier foundingClock) {

    private static final int MAX_CLUSTER_NAME_LENGTH = 255;

    /** Checks the settings against each other. */
    public EngineSettings {
        if (stack != null && channel != null) {
            throw new IllegalArgumentException("stack = " + stack
                    + " and channel are both set: a channel already has a stack; remove one of the two settings");
        }
        if (stack != null && stack.isBlank()) {
            throw new IllegalArgumentException("stack is blank: pass the name of a class path resource or of a file");
        }
        if (clusterName.isBlank() || clusterName.length() > MAX_CLUSTER_NAME_LENGTH) {
            throw new IllegalArgumentException(
                    "clusterName must not be blank and must have at most " + MAX_CLUSTER_NAME_LENGTH + " characters");
        }
    }

    /** Returns the default settings for a cluster with the given founding members. */
    public static EngineSettings of(Collection<String> members) {
        Set<String> sorted = new TreeSet<>();
        for (String name : Objects.requireNonNull(members, "members")) {
            if (!NodeNames.isValid(name)) {
                throw new IllegalArgumentException("members: \"" + name + "\" is not a node name. A name "
                        + NodeNames.RULE + ". Pass each name as a separate argument");
            }
            if (!sorted.add(name)) {
                throw new IllegalArgumentException("members = " + members + ": names node " + name + " twice");
            }
        }
        if (sorted.isEmpty()) {
            throw new IllegalArgumentException("members = []: pass the name of at least one founding member");
        }
        return new EngineSettings(List.copyOf(sorted), null, null, RaftChannel.DEFAULT_CLUSTER_NAME, System::nanoTime);
    }

    /** Returns where the node's channel comes from. */
    StackSource source() {
        if (channel != null) {
            return new StackSource.Channel(channel);
        }
        return stack != null ? new StackSource.Xml(stack) : StackSource.DEFAULT;
    }

    /** Returns whether the application has supplied neither a stack nor a channel. */
    public boolean usesDefaultStack() {
        return stack == null && channel == null;
    }

    /** Returns these settings with a JGroups configuration. */
    public EngineSettings withStack(String xmlResourceOrFile) {
        return new EngineSettings(members, xmlResourceOrFile, channel, clusterName, foundingClock);
    }

    /** Returns these settings with the application's channel. */
    public EngineSettings withChannel(JChannel given) {
        return new EngineSettings(members, stack, given, clusterName, foundingClock);
    }

    /** Returns these settings with another name of the JGroups cluster. */
    public EngineSettings withClusterName(String name) {
        return new EngineSettings(members, stack, channel, name, foundingClock);
    }

    /** Returns these settings with another clock for the founding. */
    public EngineSettings withFoundingClock(LongSupplier nanos) {
        return new EngineSettings(members, stack, channel, clusterName, nanos);
    }
}
