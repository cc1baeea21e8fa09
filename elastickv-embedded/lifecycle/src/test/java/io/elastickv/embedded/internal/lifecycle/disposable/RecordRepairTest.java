package io.elastickv.embedded.internal.lifecycle.disposable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.lifecycle.disposable.ClusterRecord.Backup;
import io.elastickv.embedded.internal.lifecycle.disposable.ClusterRecord.Instance;
import io.elastickv.embedded.internal.lifecycle.disposable.ClusterRecord.State;
import io.elastickv.embedded.internal.lifecycle.disposable.LocalNode.NodeView;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.ShippedLogWriter;
import io.elastickv.embedded.internal.meeting.DirectoryMeetingPlace;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.raft.core.model.Pair;
import io.elastickv.embedded.internal.replicas.directory.CheckedText;
import io.elastickv.embedded.internal.shared.MeetingStore;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RecordRepairTest extends Environment {

    private static final Instance SELF = new Instance("1".repeat(32), "a", "127.0.0.1:1", true, true);
    private static final Instance PARTNER = new Instance("2".repeat(32), "b", "127.0.0.1:2", true, true);
    private static final Backup YESTERDAY = new Backup("backup-1", 1);
    private static final Backup TODAY = new Backup("backup-2", 2);

    private MeetingStore place;
    private RecordStore records;
    private String cluster = "today";
    private long nanos;

    @BeforeEach
    void startCluster(@TempDir Path root) throws IOException {
        place = new DirectoryMeetingPlace(root);
        place.writeStream(YESTERDAY.name(), new ByteArrayInputStream(new byte[0]), 0);
        records = RecordStore.standalone(Environment.SYSTEM, place);
        LocalNode node = Stubs.of(LocalNode.class, (proxy, method, arguments) -> switch (method.getName()) {
            case "self" -> SELF;
            case "hasEnded" -> false;
            case "view" -> new NodeView(cluster, false, Map.of(), Set.of(), Map.of(), Set.of(), false, true);
            default -> throw new AssertionError(method);
        });
        records.inspectWith(new RecordRepair(
                new LifecycleContext(node, NodeConfig.Deployment.DEFAULT, this, () -> 0, null), records));
        records.update(record -> {
            record.revision = 100;
            record.addFormer("yesterday");
            record.start("today");
            record.instances.put(SELF.id(), SELF);
            record.instances.put(PARTNER.id(), PARTNER);
            record.backups.add(TODAY);
            record.secret = "secret";
        });
    }

    @Test
    void aChangeThatBreaksARuleIsNotWritten() throws IOException {
        assertThatThrownBy(() -> records.update(record -> record.addFormer("today")))
                .hasMessageContaining("a running cluster is not a former cluster");

        assertThat(records.read().former).containsExactly("yesterday");
    }

    @Test
    void aStoredRecordThatBreaksARuleCanStillBeChanged() throws IOException {
        store(500, record -> {
            record.start("today");
            record.complete = true;
        });

        assertThat(RecordStore.standalone(Environment.SYSTEM, place).update(RecordMachine::accept).accepted)
                .isTrue();
    }

    /** Replaces the stored record, as a restore does. */
    private void store(long revision, Consumer<ClusterRecord> content) throws IOException {
        ClusterRecord record = new ClusterRecord();
        record.revision = revision;
        content.accept(record);
        assertThat(place.compareAndSet("cluster", place.read("cluster").orElseThrow(), record.toText("dump")))
                .isTrue();
    }

    private ClusterRecord assertRepaired() throws IOException {
        records.read();
        ClusterRecord stored = RecordStore.standalone(Environment.SYSTEM, place).read();
        assertThat(stored.isRunning("today")).isTrue();
        assertThat(stored.revision).isGreaterThan(101);
        assertThat(stored.secret).isEqualTo("secret");
        assertThat(stored.isBackupDue()).isTrue();
        assertThat(records.read().revision).as("one repair suffices").isEqualTo(stored.revision);
        return stored;
    }

    @Test
    void aMemberOverwritesTheDumpOfAStoppedPredecessorAndKeepsTheBackupsThatExist() throws IOException {
        store(50, record -> {
            record.start("yesterday");
            record.backups.add(YESTERDAY);
            record.stop(true);
        });

        ClusterRecord stored = assertRepaired();
        assertThat(stored.complete).isFalse();
        assertThat(stored.backups).containsExactly(YESTERDAY);
        assertThat(stored.members()).containsExactly(SELF, PARTNER);
    }

    @Test
    void aMemberWritesARecordThatHasVanished() throws IOException {
        store(0, record -> {});

        assertThat(assertRepaired().losses).isZero();
    }

    @Test
    void aLaterDumpFromAnotherEnvironmentContributesNoBackup() throws IOException {
        store(500, record -> {
            record.start("production");
            record.backups.add(YESTERDAY);
            record.secret = "other";
        });

        ClusterRecord stored = assertRepaired();
        assertThat(stored.backups).isEmpty();
        assertThat(stored.former).contains("production");
    }

    @Test
    void theSecondWinnerOfAForgottenVerdictIsDeclaredLost() throws IOException {
        Pair won = new Pair(3, "a@1", "b@2", Set.of("a@1", "b@2"), false);
        records.update(record -> record.verdicts = record.verdicts.claim(0, won));
        store(102, record -> {
            record.start("today");
            record.verdicts = record.verdicts.claim(0, new Pair(3, "b@2", "a@1", won.members(), false));
        });

        ClusterRecord stored = assertRepaired();
        assertThat(stored.verdicts.holds(0, won)).isTrue();
        assertThat(stored.members()).containsExactly(SELF);
        assertThat(stored.losses).isEqualTo(1);
    }

    @Test
    void aLossThatWasAcceptedAfterTheRestoreIsFinal() throws IOException {
        store(60, record -> {
            record.start("today");
            record.stop(false);
            record.recordLoss("all instances have ended");
        });

        assertThat(records.read().state).isEqualTo(State.STOPPED);
    }

    @Test
    void aClusterThatWasFoundedFromADumpDoesNotUndoTheRepair() throws IOException {
        records.update(record -> record.recordLoss("the instances in the dump have ended"));
        store(200, record -> {
            record.addFormer("today");
            record.start("original");
        });

        assertThat(records.read().isRunning("original")).isTrue();
    }

    @Test
    void aJoiningNodeLeavesTheMembersTimeForTheRepair() throws IOException {
        cluster = "";
        store(50, record -> record.state = State.STOPPED);

        assertThatThrownBy(records::read).hasMessageContaining("has gone back");
        nanos += 5_000_000_000L;
        assertThat(records.read().state).isEqualTo(State.STOPPED);
    }

    @Override
    public long nanoTime() {
        return nanos;
    }

    @Override
    public <T> T get(CompletableFuture<T> future, long timeoutNanos) {
        throw new AssertionError("the repair does not wait");
    }

    @Test
    void aMemberReplacesADamagedRecord() throws IOException {
        MeetingStore.Entry entry = place.read("cluster").orElseThrow();
        place.compareAndSet("cluster", entry, entry.text().replace("today", "todax"));

        assertThat(assertRepaired().members()).containsExactly(SELF, PARTNER);
    }

    @Test
    void aMemberReplacesARebuiltRecord() throws IOException {
        store(500, record -> {
            record.start("today");
            record.pending = PendingSave.REBUILT;
        });

        assertThat(assertRepaired().members()).containsExactly(SELF, PARTNER);
    }

    @Test
    void aRebuiltRecordShutsOutTheReleasesThatCannotReadTheHead() throws IOException {
        ShippedLogWriter writer = ShippedLogWriter.open(place, Environment.SYSTEM, () -> {}, false);
        writer.restart("today", Map.of(), false, 1);
        writer.sweep().run(() -> null);
        assertThat(LostRecord.rebuild(place, Environment.SYSTEM, true, 1).version)
                .isEqualTo(5);

        writer.keepHistory();
        writer.restart("today", Map.of(), false, 2);
        writer.sweep().run(() -> null);
        assertThat(LostRecord.rebuild(place, Environment.SYSTEM, true, 2).version)
                .isEqualTo(6);
    }

    @Test
    void aRecordOfANewerReleaseIsNotTakenForDamage() throws IOException {
        String newer = CheckedText.seal("elastickv-cluster 3, which needs release 9.0.0 (cluster version 99)\n");
        place.compareAndSet("cluster", place.read("cluster").orElseThrow(), newer);

        assertThatThrownBy(records::read).isInstanceOf(NewerClusterException.class);
    }
}
