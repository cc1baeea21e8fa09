package io.elastickv.embedded.internal.raft;

import io.elastickv.embedded.internal.raft.contract.StartingPoint;
import io.elastickv.embedded.internal.raft.contract.StateMachine;
import io.elastickv.embedded.internal.raft.core.RaftCore;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.core.model.Effects;
import io.elastickv.embedded.internal.raft.core.model.EntryKind;
import io.elastickv.embedded.internal.raft.core.model.LogEntry;
import io.elastickv.embedded.internal.raft.core.model.NodeLeases;
import io.elastickv.embedded.internal.raft.core.model.RaftConfig;
import io.elastickv.embedded.internal.raft.core.model.RaftMessage;
import io.elastickv.embedded.internal.raft.core.model.RestoredState;
import io.elastickv.embedded.internal.raft.log.GroupLog;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import io.elastickv.embedded.internal.raft.log.NodeLogOptions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;

/** A follower's Raft core and lease, without log writes. The caller plays the event loop and the leader. */
public final class LeasingFollower {
    private static final GroupLog UNUSED_LOG = closedLog();

    public final ReplicaGroup group;
    private final RaftCore core;
    private final LeaseKeeper keeper;
    private long request;

    public LeasingFollower(EventLoop loop, StateMachine machine, NodeLeases nodeLeases) {
        core = new RaftCore(
                RaftConfig.of("self"),
                RestoredState.empty(Configuration.of(List.of("self", "leader", "other"))),
                loop.nowNanos(),
                loop.wallMillis(),
                new SplittableRandom(1));
        group = new ReplicaGroup(
                loop,
                core,
                UNUSED_LOG,
                (peer, id, message) -> {},
                machine,
                new FakeSnapshots(),
                null,
                null,
                StartingPoint.EMPTY);
        group.useLeases(nodeLeases);
        keeper = group.leases();
        keeper.start();
    }

    private static GroupLog closedLog() {
        try {
            Path directory = Files.createTempDirectory(Path.of("target"), "log");
            try (NodeLog log = NodeLog.open(NodeLogOptions.of(directory, "self").withPreallocateBytes(4096))) {
                return log.group(0);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Receives a command, and returns its index. The leader may commit the command afterwards. */
    public long receive(byte[] command) {
        long last = core.lastIndex();
        LogEntry entry = new LogEntry(last + 1, 1, EntryKind.COMMAND, command);
        step(new RaftMessage.AppendRequest(1, last, Math.min(1, last), last, 0, List.of(entry)));
        return entry.index();
    }

    public void acquire() {
        step(new RaftMessage.CommitNotice(1, core.lastIndex(), 0, false));
        core.leases().acquire();
        for (Effects.Outbound sent : core.takeEffects().messages()) {
            if (sent.message() instanceof RaftMessage.LeaseRequest asked) {
                request = asked.request();
            }
        }
        step(new RaftMessage.LeaseGrant(1, request, core.lastIndex(), 0));
    }

    public void revoke() {
        step(new RaftMessage.LeaseRevocation(1, request));
    }

    private void step(RaftMessage message) {
        core.step("leader", message);
        keeper.publish(core.takeEffects());
    }
}
