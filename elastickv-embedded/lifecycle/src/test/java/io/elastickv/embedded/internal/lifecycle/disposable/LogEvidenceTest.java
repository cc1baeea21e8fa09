package io.elastickv.embedded.internal.lifecycle.disposable;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.Position;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.Retention;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.ShippedLog;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.ShippedLogWriter;
import io.elastickv.embedded.internal.meeting.DirectoryMeetingPlace;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.raft.EntryId;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.shared.MeetingStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class LogEvidenceTest {
    private static final int MERGED = 1;
    private static final int UNSHIPPED = 2;

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 5})
    void aShardWhoseEndWasShippedIsNotLostAlthoughTheLogIsIncomplete(int laterSegments, @TempDir Path root)
            throws IOException {
        MeetingStore place = new DirectoryMeetingPlace(root);
        Position unmarked = new Position(new EntryId(1, 1, 1), false);
        ShippedLogWriter writer = ShippedLogWriter.open(place, Environment.SYSTEM, () -> {}, false);
        writer.restart("c", Map.of(0, unmarked, MERGED, unmarked, Catalog.GROUP, unmarked), false, 1);
        writer.publish(writer.beginBase(0), new TreeMap<>(), 0, 1, new Retention(0, 1, 0, false));
        writer.commit(2, Map.of(), List.of(MERGED));
        for (int i = 0; i < laterSegments; i++) {
            writer.commit(3 + i, Map.of(), List.of());
            writer.settle();
        }
        Configuration lost = Configuration.of(List.of("a@aaaaaaaa"));
        SurvivorReport outdated = new SurvivorReport(
                "b".repeat(32),
                SurvivorReport.Fitness.STAYING,
                0,
                Map.of(),
                Map.of(MERGED, lost, UNSHIPPED, lost),
                Set.of(),
                Set.of(),
                Set.of());
        LogEvidence evidence = new LogEvidence(
                new LifecycleContext(null, NodeConfig.Deployment.DEFAULT, Environment.SYSTEM, () -> 0, null),
                RecordStore.standalone(Environment.SYSTEM, place),
                () -> {});
        ShippedLog log = evidence.read().orElseThrow();

        RecoveryPlan plan = new RecoveryPlan(
                new ClusterRecord(),
                new RecoveryPlan.Evidence(
                        evidence.addEndedShards(log, List.of(outdated)),
                        Set.of(),
                        Set.of(),
                        log.positions(),
                        true,
                        Set.of()));

        assertThat(plan.needs).extracting(RecoveryPlan.Need::group).containsExactly(0, UNSHIPPED, Catalog.GROUP);
    }
}
