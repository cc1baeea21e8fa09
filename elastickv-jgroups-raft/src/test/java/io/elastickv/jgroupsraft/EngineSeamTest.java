package io.elastickv.jgroupsraft;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.common.NodeNames;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.engine.BatchingRpc;
import io.elastickv.embedded.internal.engine.CommittedEntry;
import io.elastickv.embedded.internal.engine.ConsensusEngine;
import io.elastickv.embedded.internal.engine.ConsensusProtocol;
import io.elastickv.embedded.internal.engine.EngineHost;
import io.elastickv.embedded.internal.engine.EngineRoster;
import io.elastickv.embedded.internal.engine.FollowerProgress;
import io.elastickv.embedded.internal.engine.Identity;
import io.elastickv.embedded.internal.engine.Members;
import io.elastickv.embedded.internal.engine.RaftStatus;
import io.elastickv.embedded.internal.engine.ReadIndex;
import io.elastickv.embedded.internal.engine.ReplicatedState;
import io.elastickv.embedded.internal.engine.SnapshotPoint;
import io.elastickv.embedded.internal.engine.host.SingleShardNode;
import io.elastickv.embedded.internal.files.DirectoryLock;
import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.handshake.Announcement;
import io.elastickv.embedded.internal.handshake.Handshakes;
import io.elastickv.embedded.internal.handshake.PeerSocket;
import io.elastickv.embedded.internal.heap.HeapAccount;
import io.elastickv.embedded.internal.heap.HeapBudget;
import io.elastickv.embedded.internal.heap.HeapUse;
import io.elastickv.embedded.internal.node.base.Location;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.NodeThreads;
import io.elastickv.embedded.internal.placement.plan.model.PlanSettings;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.core.model.EntryKind;
import io.elastickv.embedded.internal.raft.core.model.HardState;
import io.elastickv.embedded.internal.raft.core.model.LogEntry;
import io.elastickv.embedded.internal.raft.core.model.TermRun;
import io.elastickv.embedded.internal.raft.log.GroupLog;
import io.elastickv.embedded.internal.raft.log.LogBatch;
import io.elastickv.embedded.internal.raft.log.LogException;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import io.elastickv.embedded.internal.raft.log.NodeLogOptions;
import io.elastickv.embedded.internal.raft.log.NodeLogStats;
import io.elastickv.embedded.internal.raft.log.SyncMode;
import io.elastickv.embedded.internal.replicas.directory.CheckedText;
import io.elastickv.embedded.internal.replicas.directory.DataDirectory;
import io.elastickv.embedded.internal.routing.UpgradeDelay;
import io.elastickv.embedded.internal.routing.leader.MemoryLimits;
import io.elastickv.embedded.internal.shared.InterruptFlag;
import io.elastickv.embedded.internal.shared.Uninterruptibly;
import io.elastickv.embedded.internal.tls.TlsPolicy;
import io.elastickv.embedded.internal.transport.ChannelConfig;
import io.elastickv.embedded.internal.transport.EncodedMessage;
import io.elastickv.embedded.internal.transport.LinkFilter;
import io.elastickv.embedded.internal.transport.PeerAddress;
import io.elastickv.embedded.internal.transport.PendingCalls;
import io.elastickv.embedded.internal.transport.Responder;
import io.elastickv.embedded.internal.transport.RpcCallback;
import io.elastickv.embedded.internal.transport.RpcFailure;
import io.elastickv.embedded.internal.transport.RpcHandler;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Limits the internal types of other modules that this engine may use. */
final class EngineSeamTest {

    /** The allowed types, which include their nested types. Prefer extending the seam to extending this list. */
    private static final List<Class<?>> ALLOWED = List.of(
            // The seam, and the types in its signatures
            BatchingRpc.class,
            ClusterVersion.class,
            CommittedEntry.class,
            Configuration.class,
            ConsensusEngine.class,
            ConsensusProtocol.class,
            EngineHost.class,
            EngineRoster.class,
            FollowerProgress.class,
            Identity.class,
            Location.class,
            Members.class,
            NodeConfig.class,
            NodeThreads.class,
            RaftStatus.class,
            ReadIndex.class,
            ReplicatedState.class,
            SingleShardNode.class,
            UpgradeDelay.class,
            Environment.class,
            SnapshotPoint.class,
            // The log and the data directory
            CheckedText.class,
            DataDirectory.class,
            DirectoryLock.class,
            EntryKind.class,
            GroupLog.class,
            HardState.class,
            LogBatch.class,
            LogEntry.class,
            LogException.class,
            NodeFiles.class,
            NodeLog.class,
            NodeLogOptions.class,
            NodeLogStats.class,
            SyncMode.class,
            TermRun.class,
            // Requests between nodes, and the handshake with TLS
            Announcement.class,
            ChannelConfig.class,
            EncodedMessage.class,
            Handshakes.class,
            LinkFilter.class,
            PeerAddress.class,
            PeerSocket.class,
            PendingCalls.class,
            Responder.class,
            RpcCallback.class,
            RpcFailure.class,
            RpcHandler.class,
            RpcMethods.class,
            TlsPolicy.class,
            // Bytes, names and limits
            ByteReader.class,
            ByteWriter.class,
            HeapAccount.class,
            HeapBudget.class,
            HeapUse.class,
            MemoryLimits.class,
            NodeNames.class,
            PlanSettings.class,
            Writable.class,
            // Interrupts
            InterruptFlag.class,
            Uninterruptibly.class);

    @Test
    void theEngineUsesOnlyTheAllowedInternalTypes() {
        Set<String> used = new ClassFileImporter()
                        .importUrl(JGroupsRaft.class
                                .getProtectionDomain()
                                .getCodeSource()
                                .getLocation())
                        .stream()
                        .flatMap(type -> type.getDirectDependenciesFromSelf().stream())
                        .map(dependency -> dependency.getTargetClass().getBaseComponentType())
                        .map(JavaClass::getName)
                        .filter(EngineSeamTest::isInternalToAnotherModule)
                        .map(name -> name.replaceFirst("[$].*", ""))
                        .collect(Collectors.toSet());

        assertThat(used)
                .contains(ConsensusEngine.class.getName())
                .isSubsetOf(ALLOWED.stream().map(Class::getName).toList());
    }

    private static boolean isInternalToAnotherModule(String name) {
        return name.startsWith("io.elastickv.")
                && name.contains(".internal.")
                && !name.startsWith(JGroupsRaft.class.getPackageName());
    }
}
