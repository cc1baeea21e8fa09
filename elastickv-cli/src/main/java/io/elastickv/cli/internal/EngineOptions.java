package io.elastickv.cli.internal;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/** The options that describe the cluster's replication engine and its JGroups stack. */
final class EngineOptions {

    static final String DEFAULT_CLUSTER_NAME = "elastickv";

    @Option(
            names = "--engine",
            paramLabel = "built-in|jgroups-raft",
            scope = ScopeType.INHERIT,
            description = "The replication engine of the cluster. Default: jgroups-raft with --cluster-name or"
                    + " --stack, and built-in otherwise or with --meeting-place")
    private @Nullable Engine engine;

    @Option(
            names = "--cluster-name",
            paramLabel = "NAME",
            scope = ScopeType.INHERIT,
            description = "The name that the members pass to JGroupsRaft.clusterName, by default "
                    + DEFAULT_CLUSTER_NAME + ". For a meeting place, the name of the cluster in the database.")
    private @Nullable String clusterName;

    @Option(
            names = "--stack",
            paramLabel = "FILE",
            scope = ScopeType.INHERIT,
            description = "The JGroups XML configuration of members that use their own stack or channel.")
    private @Nullable Path stack;

    @Option(
            names = "--channel",
            paramLabel = "NAME",
            scope = ScopeType.INHERIT,
            description = "The JGroups cluster to which the application's channel is connected, if the members use"
                    + " JGroupsRaft.channel. Needs --stack.")
    private @Nullable String channel;

    /**
     * The checked options.
     *
     * @param clusterName the name, or null for the default
     * @param stack the JGroups configuration, or null for the default stack
     * @param channel the name of the application's JGroups cluster, or null if the store has its own channel
     */
    record Choice(
            Engine engine,
            @Nullable String clusterName,
            @Nullable Path stack,
            @Nullable String channel) {

        /** Returns the choice of an engine with its default name and stack. */
        static Choice of(Engine engine) {
            return new Choice(engine, null, null, null);
        }

        /** Says which options to check if the tool has not reached any member. */
        String advice() {
            if (engine == Engine.BUILT_IN) {
                return "If the cluster uses the jgroups-raft engine, add --engine jgroups-raft";
            }
            if (stack == null) {
                return "If the cluster has its own name, add --cluster-name. If the cluster has its own JGroups stack,"
                        + " add --stack. If the cluster runs on the application's channel, add --stack and --channel";
            }
            return "Check --cluster-name" + (channel == null ? "" : " and --channel") + ", that the members use the"
                    + " protocols of --stack, and that the members can reach this machine at --host";
        }
    }

    /**
     * Checks the options against each other.
     *
     * @param hasMeetingPlace whether the tool finds the cluster through a meeting place
     * @throws IllegalArgumentException if the options conflict
     */
    Choice choice(boolean hasMeetingPlace) {
        if (channel != null && stack == null) {
            throw new IllegalArgumentException("--channel needs --stack with the channel's JGroups configuration");
        }
        if (hasMeetingPlace) {
            if (engine == Engine.JGROUPS_RAFT || stack != null) {
                throw new IllegalArgumentException(
                        "--meeting-place applies only to the built-in engine: remove --engine and --stack");
            }
            return new Choice(Engine.BUILT_IN, clusterName, null, null);
        }
        if (clusterName == null && stack == null) {
            return Choice.of(engine == null ? Engine.BUILT_IN : engine);
        }
        if (engine == Engine.BUILT_IN) {
            throw new IllegalArgumentException(
                    "--cluster-name and --stack apply only to the jgroups-raft engine: remove --engine built-in");
        }
        return new Choice(Engine.JGROUPS_RAFT, clusterName, stack, channel);
    }
}
