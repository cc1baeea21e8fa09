package io.elastickv.embedded.internal.lifecycle.disposable;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.lifecycle.disposable.ClusterRecord.Instance;
import io.elastickv.embedded.internal.lifecycle.disposable.LocalNode.NodeView;
import io.elastickv.embedded.internal.meeting.DirectoryMeetingPlace;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.placement.catalog.ReplicaKey;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.core.model.Pair;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PairArbiterTest extends Environment {

    private static final Instance SELF = new Instance("1".repeat(32), "a", "127.0.0.1:1", true, true);
    private static final Instance PARTNER = new Instance("2".repeat(32), "b", "127.0.0.1:2", true, true);
    private static final NodeView TOGETHER = new NodeView(
            "cluster",
            false,
            Map.of("a", SELF.id(), "b", PARTNER.id()),
            Set.of(),
            Map.of("b", new LocalNode.Peer(PARTNER.id(), LocalNode.Stage.SERVING)),
            Set.of("b"),
            false,
            true);

    private final List<Pair> outlived = new ArrayList<>();
    private RecordStore records;
    private PairArbiter arbiter;
    private Pair pair;
    private long nanos;
    private boolean isStillLoser;
    private NodeView view = TOGETHER;

    @BeforeEach
    void startCluster(@TempDir Path root) throws IOException {
        records = RecordStore.standalone(Environment.SYSTEM, new DirectoryMeetingPlace(root));
        records.update(record -> {
            record.start("cluster");
            record.instances.put(SELF.id(), SELF);
            record.instances.put(PARTNER.id(), PARTNER);
        });
        LocalNode node = Stubs.of(LocalNode.class, (proxy, method, arguments) -> switch (method.getName()) {
            case "self" -> SELF;
            case "pairs" -> Map.of(0, pair);
            case "unavailableGroups" -> Set.of(0, 1);
            case "isStillLoserOf" -> isStillLoser;
            case "outlive" -> outlived.add((Pair) arguments[1]);
            default -> throw new AssertionError(method);
        });
        arbiter = new PairArbiter(
                new LifecycleContext(node, NodeConfig.Deployment.DEFAULT, this, () -> 0, null), records);
    }

    @Test
    void claimsAVerdictIfAChangeStaysPendingAlthoughThePartnerIsReachable() throws IOException {
        run(6, 1, true);

        assertThat(outlived).containsExactly(pair);
        assertThat(records.read().verdicts.holds(0, pair)).isTrue();
    }

    @Test
    void claimsNothingForASteadyPairOrForChangesThatComplete() throws IOException {
        run(10, 1, false);
        run(4, 1, true);
        run(4, 3, true);

        assertThat(outlived).isEmpty();
        assertThat(records.read().verdicts.lines()).isEmpty();
    }

    @Test
    void claimsNothingAgainstAPartnerThatHasJustWonAnotherGroup() throws IOException {
        run(1, 1, false);
        Pair lost = new Pair(1, pair.partner(), pair.self(), pair.members(), false);
        records.update(record -> record.verdicts = record.verdicts.claim(7, lost));

        isStillLoser = true;
        run(8, 1, true);
        assertThat(outlived).isEmpty();

        isStillLoser = false;
        run(1, 1, true);
        assertThat(outlived).containsExactly(pair);
    }

    @Test
    void aLoneNodeThatCannotContinueAllGroupsLetsItsPartnerClaimFirst() throws IOException {
        view = new NodeView(
                "cluster",
                false,
                TOGETHER.members(),
                Set.of(),
                Map.of("a", new LocalNode.Peer(SELF.id(), LocalNode.Stage.SERVING)),
                Set.of(),
                false,
                false);
        run(5, 1, false);
        assertThat(outlived).isEmpty();
        run(1, 1, false);
        assertThat(outlived).containsExactly(pair);
    }

    private void run(int seconds, long version, boolean changing) throws IOException {
        String self = MemberId.of("a", ReplicaKey.directoryOf(SELF.id()));
        String partner = MemberId.of("b", ReplicaKey.directoryOf(PARTNER.id()));
        pair = new Pair(version, self, partner, Set.of(self, partner), changing);
        for (int i = 0; i < seconds; i++) {
            arbiter.step(records.read(), view);
            nanos += 1_000_000_000L;
        }
    }

    @Override
    public long nanoTime() {
        return nanos;
    }

    @Override
    public <T> T get(CompletableFuture<T> future, long timeoutNanos) {
        throw new AssertionError("the arbiter does not wait");
    }
}
