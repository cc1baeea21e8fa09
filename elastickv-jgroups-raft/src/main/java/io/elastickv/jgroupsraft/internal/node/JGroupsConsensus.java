package io.elastickv.jgroupsraft.internal.node;

import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.engine.ConsensusEngine;
import io.elastickv.embedded.internal.engine.EngineHost;
import io.elastickv.embedded.internal.engine.RaftStatus;
import io.elastickv.embedded.internal.engine.ReplicatedState;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.jgroupsraft.internal.channel.RaftChannel;
import io.elastickv.jgroupsraft.internal.log.EngineDirectory;
import io.elastickv.jgroupsraft.internal.protocol.SafeElection;
import io.elastickv.jgroupsraft.internal.protocol.SafeRaft;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Combines the JGroups channel, the Raft protocol and the log into the engine of one node. Thread-safe. */
final class JGroupsConsensus implements ConsensusEngine {

    private static final long VERSION_POLL_MILLIS = 100;
    private static final long LOG_MAINTENANCE_MILLIS = 1000;

    private final NodeConfig config;
    private final EngineSettings settings;
    private final RaftChannel channel;
    private final EngineHost host;
    private final Roster roster;
    private final RemoteGroup remote;
    private final Diagnosis diagnosis;
    private final GroupVersion versions;

    /** Null on a storage-less node, which tracks the leader and the members through {@link #remote} instead. */
    private final @Nullable SafeRaft raft;

    /** Null on a storage-less node. */
    private final @Nullable EngineDirectory directory;

    /**
     * Locks the data directory and opens the log, unless the node is storage-less.
     *
     * @throws IllegalStateException if the directory cannot be used
     */
    JGroupsConsensus(NodeConfig config, EngineSettings settings, RaftChannel channel, EngineHost host) {
        String self = config.name();
        this.config = config;
        this.settings = settings;
        this.channel = channel;
        this.host = host;
        this.raft = config.storageless() ? null : new SafeRaft();
        this.roster = new Roster(config, settings.members(), channel, this::status, host);
        this.remote = new RemoteGroup(roster, host);
        this.diagnosis = new Diagnosis(self, settings, roster, channel, this::status, raft);
        NodeConfig.Storage storage = config.storage();
        this.directory = config.storageless()
                ? null
                : EngineDirectory.open(Objects.requireNonNull(storage.dataDirectory()), self, storage.segmentBytes());
        try {
            this.versions = new GroupVersion(
                    self, roster, this::status, host::activated, host.upgradeDelay(), directory, host::fail);
        } catch (RuntimeException | Error e) {
            if (directory != null) {
                directory.close();
            }
            throw e;
        }
        channel.follow(versions);
    }

    SafeRaft raft() {
        return Objects.requireNonNull(raft);
    }

    EngineDirectory directory() {
        return Objects.requireNonNull(directory);
    }

    @Override
    public String name() {
        return "jgroups-raft";
    }

    @Override
    public @Nullable LocalLog localLog() {
        return directory == null
                ? null
                : new LocalLog(
                        raft(),
                        directory,
                        directory.checkpoints(),
                        directory.log().nodeLog());
    }

    @Override
    public Roster roster() {
        return roster;
    }

    @Override
    public RaftStatus status() {
        return raft == null ? remote.status() : raft.status();
    }

    @Override
    public ClusterVersion version() {
        return versions.version;
    }

    @Override
    public Problems problems() {
        return diagnosis;
    }

    @Override
    public void connect(@Nullable ReplicatedState state) {
        channel.onMembers(nodes -> {
            roster.viewChanged(nodes);
            host.threads().control(roster::broadcast);
        });
        if (state == null) {
            roster.onChange(() -> host.onLoop(remote::update));
            RemoteGroup.registerHeaders();
            channel.connect();
        } else {
            startProtocol(raft(), directory(), state);
        }
        host.threads().every(VERSION_POLL_MILLIS, versions::poll);
    }

    private void startProtocol(SafeRaft protocol, EngineDirectory files, ReplicatedState state) {
        FoundingRule founding = new FoundingRule(config, settings, roster, channel, versions);
        Duration electionTimeout = config.consensus().electionTimeout();
        protocol.raftId(config.name());
        protocol.members(settings.members());
        protocol.attach(files.log(), files.storageId(), state)
                .timing(electionTimeout.dividedBy(10), electionTimeout)
                .mayFound(founding);
        files.log().onFailure(cause -> host.fail("the write-ahead log failed: " + cause.getMessage()));
        channel.connect(new SafeElection(), protocol);
        founding.connected();
        host.threads().every(LOG_MAINTENANCE_MILLIS, files.log()::maintain);
    }

    @Override
    public void entered(long clusterId) {
        channel.clusterId(clusterId);
    }

    @Override
    public void disconnect() {
        channel.close();
    }
}
