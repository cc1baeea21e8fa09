package io.elastickv.embedded.internal.lifecycle.disposable;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.common.WaitMode;
import io.elastickv.embedded.internal.lifecycle.disposable.ClusterRecord.Backup;
import io.elastickv.embedded.internal.lifecycle.disposable.ClusterRecord.Instance;
import io.elastickv.embedded.internal.lifecycle.disposable.Effect.Plain;
import io.elastickv.embedded.internal.lifecycle.disposable.LifecycleCore.RestoreOutcome;
import io.elastickv.embedded.internal.lifecycle.disposable.LifecycleCore.State;
import io.elastickv.embedded.internal.lifecycle.disposable.LocalNode.NodeView;
import io.elastickv.embedded.internal.lifecycle.disposable.LocalNode.Peer;
import io.elastickv.embedded.internal.lifecycle.disposable.LocalNode.Stage;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.shared.MeetingStore;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Follows each transition of the diagram in docs/internals/architecture.md. */
class LifecycleCoreTest {
    private static final long SECOND = 1_000_000_000L;
    private static final Instance SELF = new Instance("1", "self", "host:1", true, false);
    private static final Instance OTHER = new Instance("2", "other", "host:2", true, true);
    private static final Effect UNBLOCKED = new Effect.ReportBlocked(null);
    private static final NodeView ALONE = outside(Map.of());
    private static final NodeView MEMBER = inside(Stage.SERVING, Stage.SERVING);

    private final ClusterRecord record = new ClusterRecord();
    private final RollCall rollCall = new RollCall(0);
    private LifecycleCore core = newCore(false);
    private long nanos;

    private LifecycleCore newCore(boolean acceptsLoss) {
        MeetingStore place = Stubs.of(MeetingStore.class, (proxy, method, arguments) -> {
            throw new AssertionError("the core uses the meeting place");
        });
        Duration minute = Duration.ofMinutes(1);
        NodeConfig.Deployment settings = new NodeConfig.Deployment(
                true, place, minute, 2, null, WaitMode.NEVER, acceptsLoss, minute, false, null);
        return new LifecycleCore(SELF.name(), settings, rollCall, 0);
    }

    private static NodeView outside(Map<String, Peer> present) {
        return new NodeView("", false, Map.of(), Set.of(), present, present.keySet(), false, true);
    }

    private static NodeView inside(Stage own, Stage other, String... draining) {
        Map<String, String> members = Map.of("self", "1", "other", "2");
        Map<String, Peer> present = Map.of("self", new Peer("1", own), "other", new Peer("2", other));
        return new NodeView("old", false, members, Set.of(draining), present, Set.of("other"), true, true);
    }

    private static NodeView stopping(Stage own, Stage other) {
        return inside(own, other, "self", "other");
    }

    /** Delivers a poll a second after the last one, applies the changes of the record, and checks the new state. */
    private List<Effect> poll(NodeView view, State expected) {
        nanos += SECOND;
        record.instances.putIfAbsent(SELF.id(), SELF);
        record.answered.add(SELF.id());
        rollCall.maintain(record, view, false, nanos);
        List<Effect> effects = core.onPoll(new LifecycleCore.Poll(
                record, view, SELF, "new", false, ClusterRecord.remainingCopy(record.backups), nanos, 1_000));
        for (Effect effect : effects) {
            if (effect instanceof Effect.UpdateRecord update) {
                update.change().accept(record);
            }
        }
        assertThat(core.state()).isEqualTo(expected);
        return effects;
    }

    private void join() {
        record.start("old");
        record.instances.put(OTHER.id(), OTHER);
        assertThat(poll(ALONE, State.JOINING)).containsExactly(new Effect.Join("old"));
    }

    private void joinUntilTheRollCallEnds() {
        join();
        record.openRollCall();
        for (long waited = 0; waited < RecoveryTimes.ROLL_CALL_NANOS; waited += SECOND) {
            poll(ALONE, State.JOINING);
        }
        assertThat(record.losses).isZero();
    }

    private void restore() {
        record.start("old");
        record.backups.add(new Backup("backup-1-final", 1));
        record.stop(true);
        poll(ALONE, State.WAITING);
        assertThat(record.founder).isEqualTo(SELF.id());
        assertThat(poll(ALONE, State.RESTORING)).contains(new Effect.Restore(record, 1_000));
    }

    private void drain() {
        poll(MEMBER, State.MEMBER);
        core.onCloseRequested();
        assertThat(core.onHandOverRequested()).containsExactly(Plain.START_HAND_OVER);
        assertThat(core.state()).isEqualTo(State.DRAINING);
    }

    private List<Effect> tick(NodeView view) {
        return core.onHandOverTick(view, nanos);
    }

    @Test
    void aNodeJoinsTheRunningCluster() {
        join();
        poll(MEMBER, State.MEMBER);
    }

    @Test
    void aJoiningNodeClaimsTheFoundingOnlyAfterTheLastMemberHasLeft() {
        join();
        record.stop(true);
        assertThat(poll(ALONE, State.WAITING)).contains(Plain.STOP_JOINING);
        assertThat(record.founder).isEmpty();

        record.unlist(OTHER.id());
        poll(ALONE, State.WAITING);
        poll(ALONE, State.RESTORING);
    }

    @Test
    void aNodeIsBlockedUntilAMemberReturns() {
        joinUntilTheRollCallEnds();
        assertThat(poll(ALONE, State.BLOCKED)).contains(new Effect.ReportBlocked(core.problem()));

        assertThat(poll(outside(Map.of("other", new Peer("2", Stage.SERVING))), State.JOINING))
                .contains(UNBLOCKED);
        assertThat(record.losses).isZero();
    }

    @Test
    void aNodeIsBlockedUntilTheLossIsAccepted() {
        joinUntilTheRollCallEnds();
        poll(ALONE, State.BLOCKED);

        record.accepted = true;
        poll(ALONE, State.BLOCKED);

        assertThat(record.losses).isEqualTo(1);
        assertThat(record.instances).containsOnlyKeys(SELF.id());
        assertThat(poll(ALONE, State.WAITING)).contains(UNBLOCKED);
    }

    @Test
    void aNodeThatAcceptsLossesIsNeverBlocked() {
        core = newCore(true);
        joinUntilTheRollCallEnds();
        poll(ALONE, State.JOINING);
        poll(ALONE, State.WAITING);
        assertThat(record.losses).isEqualTo(1);
    }

    @Test
    void aFounderServesOnlyAfterTheRecordNamesItsCluster() {
        restore();
        NodeView held = new NodeView("new", true, Map.of(), Set.of(), Map.of(), Set.of(), true, true);
        assertThat(poll(held, State.RESTORING)).isEmpty();

        core.onRestoreEnded(record.backups, RestoreOutcome.RESTORED);

        assertThat(poll(held, State.RESTORED)).doesNotContain(Plain.SERVE);
        assertThat(record.isRunning("new")).isTrue();
        assertThat(poll(held, State.RESTORED)).containsExactly(Plain.SERVE);
        poll(MEMBER, State.MEMBER);
    }

    @Test
    void aReplacedFounderDoesNotStartItsCluster() {
        restore();
        core.onRestoreEnded(record.backups, RestoreOutcome.RESTORED);
        record.founder = OTHER.id();
        assertThat(poll(ALONE, State.RESTORED)).isEmpty();
    }

    @Test
    void anUnavailableBackupIsTriedAgain() {
        restore();
        core.onRestoreEnded(record.backups, RestoreOutcome.UNAVAILABLE);
        assertThat(core.state()).isEqualTo(State.WAITING);
        poll(ALONE, State.RESTORING);
        assertThat(record.complete).isTrue();
    }

    @Test
    void aDamagedFinalBackupBlocksUntilAnOlderOneIsAccepted() {
        restore();
        core.onRestoreEnded(record.backups, RestoreOutcome.DAMAGED);
        poll(ALONE, State.BLOCKED);

        record.accepted = true;
        poll(ALONE, State.BLOCKED);

        assertThat(record.losses).isEqualTo(1);
        poll(ALONE, State.RESTORING);
    }

    @Test
    void aStoppingNodeLeavesWhenOthersHaveItsReplicas() {
        drain();
        assertThat(tick(MEMBER)).containsExactly(new Effect.Drain("self"));
        assertThat(tick(inside(Stage.SERVING, Stage.SERVING, "self"))).isEmpty();
        NodeView removed = new NodeView("old", false, Map.of("other", "2"), Set.of(), Map.of(), Set.of(), false, true);
        assertThat(tick(removed)).containsExactly(Plain.COMPLETE_HAND_OVER);
        core.onEnded(false);
        assertThat(core.state()).isEqualTo(State.LEFT);
    }

    @Test
    void onlyTheCatalogsLeaderDrainsAbsentMembersAndOneAtATime() {
        drain();
        Map<String, String> members = Map.of("self", "1", "other", "2", "third", "3");
        Map<String, Peer> present = Map.of("self", new Peer("1", Stage.SERVING));
        NodeView cutOff = new NodeView("old", false, members, Set.of("self"), present, Set.of(), false, false);
        tick(cutOff);
        nanos += 3 * SECOND;
        assertThat(tick(cutOff)).isEmpty();
        assertThat(tick(new NodeView("old", false, members, Set.of("self"), present, Set.of(), true, true)))
                .containsExactly(new Effect.Drain("other"));
    }

    @Test
    void aMemberDrainsOnceWhenAllMembersDrainAndFailsAfterTheTimeout() {
        poll(MEMBER, State.MEMBER);
        NodeView view = stopping(Stage.SERVING, Stage.SERVING);
        assertThat(poll(view, State.DRAINING)).contains(Plain.START_HAND_OVER);
        assertThat(poll(view, State.DRAINING)).doesNotContain(Plain.START_HAND_OVER);
        assertThat(core.onHandOverTimedOut()).singleElement().isInstanceOf(Effect.Fail.class);
    }

    @Test
    void stoppingMembersAdvanceTogetherToTheFinalBackup() {
        drain();
        assertThat(tick(stopping(Stage.SERVING, Stage.SERVING))).containsExactly(new Effect.Enter(Stage.CLOSED));
        core.onEntered(Stage.CLOSED);
        assertThat(core.state()).isEqualTo(State.CLOSING);

        assertThat(tick(stopping(Stage.CLOSED, Stage.SERVING))).isEmpty();
        assertThat(tick(stopping(Stage.CLOSED, Stage.CLOSED))).containsExactly(new Effect.Enter(Stage.SEALED));
        core.onEntered(Stage.SEALED);
        assertThat(core.state()).isEqualTo(State.SEALED);

        assertThat(tick(stopping(Stage.SEALED, Stage.CLOSED))).isEmpty();
        assertThat(tick(stopping(Stage.SEALED, Stage.SEALED)))
                .containsExactly(new Effect.EndCluster("old", List.of("2", "1")), Plain.COMPLETE_HAND_OVER);
        assertThat(core.onDismissed("ended", record, record)).containsExactly(Plain.COMPLETE_HAND_OVER);
        assertThat(core.state()).isEqualTo(State.LEFT);
    }

    @Test
    void aSealedNodeDoesNotCompleteItsHandOverAfterALoss() {
        drain();
        core.onEntered(Stage.SEALED);
        record.recordLoss("all are lost");
        assertThat(core.onDismissed("ended", new ClusterRecord(), record)).isEmpty();
    }

    @Test
    void aNodeThatRunsOutOfTimeStaysInterrupted() {
        drain();
        assertThat(core.onHandOverTimedOut()).isEmpty();
        core.onEnded(true);

        core.onEnded(false);
        assertThat(core.onDismissed("lost", record, record)).isEmpty();
        assertThat(poll(MEMBER, State.INTERRUPTED)).isEmpty();
    }

    @Test
    void aDismissedNodeFailsAndHasLeft() {
        poll(MEMBER, State.MEMBER);
        assertThat(core.onDismissed("lost", record, record)).containsExactly(new Effect.Fail("lost"));
        assertThat(poll(MEMBER, State.LEFT)).isEmpty();
    }
}
