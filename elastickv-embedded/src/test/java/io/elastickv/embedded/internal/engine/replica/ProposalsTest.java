package io.elastickv.embedded.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.embedded.internal.engine.CommittedEntry;
import io.elastickv.embedded.internal.engine.Members;
import io.elastickv.embedded.internal.engine.SnapshotPoint;
import io.elastickv.embedded.internal.engine.replica.Proposals.Batch;
import io.elastickv.embedded.internal.raft.Answers;
import io.elastickv.embedded.internal.raft.ApplyGate;
import io.elastickv.embedded.internal.raft.contract.ProposalCallback;
import io.elastickv.embedded.internal.raft.contract.ProposalCallback.Refusal;
import io.elastickv.embedded.internal.raft.contract.StateMachine;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the path of a command from its proposal to its result. The test itself plays the role of the Raft protocol. */
class ProposalsTest {

    private static final int LIMIT_BYTES = 1 << 20;
    private static final byte POISON = 13;

    private record Submitted(byte[] entry, Batch batch) {}

    private final List<String> events = new ArrayList<>();
    private final List<Long> skipped = new ArrayList<>();
    private final Proposals proposals = new Proposals(new Answers(0), LIMIT_BYTES);
    private final StateMachine machine = new StateMachine() {
        @Override
        public Object apply(long index, byte[] payload) {
            if (payload[0] == POISON) {
                throw new IllegalStateException("cannot apply");
            }
            return index;
        }

        @Override
        public void skip(long index) {
            skipped.add(index);
        }

        @Override
        public long logTimeMillis() {
            return 0;
        }
    };
    private final Applier applier =
            new Applier(machine, new ApplyGate(machine, Runnable::run), proposals, SnapshotPoint.NONE, 0);

    private void propose(String name, byte[] command) {
        proposals.add(command, new ProposalCallback() {
            @Override
            public void applied(Object result) {
                events.add(name + " at " + result);
            }

            @Override
            public void notProposed(Refusal reason, String leaderHint) {
                events.add(name + " " + reason);
            }

            @Override
            public void unknown() {
                events.add(name + " unknown");
            }
        });
    }

    private List<Submitted> submit() {
        List<Submitted> submitted = new ArrayList<>();
        proposals.submit((entry, batch) -> submitted.add(new Submitted(entry, batch)));
        return submitted;
    }

    private void commit(byte[] entry, Batch batch) {
        applier.add(List.of(new CommittedEntry(applier.receivedIndex() + 1, 1, entry, Members.NONE, batch)));
    }

    private void commit(Submitted submitted) {
        commit(submitted.entry, submitted.batch);
    }

    @Test
    void everyCommandAndEveryEntryWithoutCommandsGetsItsOwnIndex() {
        commit(null, null);
        propose("a", new byte[1]);
        propose("b", new byte[1]);
        submit().forEach(this::commit);
        commit(new byte[] {1, 2, 3, 4, 5, 6}, null);
        propose("c", new byte[1]);
        submit().forEach(this::commit);

        applier.step();

        assertThat(events).containsExactly("a at 2", "b at 3", "c at 5");
        assertThat(skipped).containsExactly(1L, 4L);
        assertThat(applier.index()).isEqualTo(4);
    }

    @Test
    void batchesAndStepsAreBounded() {
        for (int i = 0; i < 2 * Proposals.MAX_BATCH_COMMANDS + 1; i++) {
            propose("small", new byte[1]);
        }
        propose("large", new byte[Proposals.MAX_BATCH_BYTES]);
        propose("last", new byte[1]);

        List<Submitted> submitted = submit();
        submitted.forEach(this::commit);
        applier.step();

        assertThat(submitted)
                .extracting(one -> CommandBatch.decode(one.entry).size())
                .containsExactly(1024, 1024, 1, 1, 1);
        assertThat(events).hasSize(1024);
        assertThat(applier.hasWork()).isTrue();
    }

    @Test
    void aCommandAboveTheLimitIsAcceptedOnlyWhenNothingElseIsUncommitted() {
        propose("first", new byte[64 << 20]);
        propose("second", new byte[LIMIT_BYTES + 1]);
        submit().forEach(this::commit);
        applier.step();
        propose("third", new byte[LIMIT_BYTES + 1]);
        submit().forEach(this::commit);
        applier.step();

        assertThat(events).containsExactly("second OVERLOADED", "first at 1", "third at 2");
    }

    @Test
    void largeCommandsDoNotCrowdOutSmallCommands() {
        propose("large", new byte[LIMIT_BYTES - 100]);
        propose("medium", new byte[Proposals.MAX_BATCH_BYTES]);
        propose("small", new byte[1000]);

        assertThat(submit()).hasSize(2);
        assertThat(events).containsExactly("medium OVERLOADED");
    }

    @Test
    void aTaskWaitsForEarlierProposalsEvenIfTheLastProposalIsRefusedFirst() {
        propose("a", new byte[1]);
        Submitted first = submit().get(0);
        propose("b", new byte[1]);
        proposals.afterAll(() -> events.add("task"));

        proposals.notProposed(submit().get(0).batch, Refusal.NOT_LEADER, null);
        commit(first);
        applier.step();

        assertThat(events).containsExactly("b NOT_LEADER", "a at 1", "task");
        assertThat(proposals.hasSubmitted()).isFalse();
    }

    @Test
    void eachProposalGetsOneOutcomeWhenTheStateMachineFailsInsideABatch() {
        propose("applied", new byte[1]);
        propose("poison", new byte[] {POISON});
        propose("behind", new byte[1]);
        submit().forEach(this::commit);
        propose("waiting", new byte[1]);

        assertThatThrownBy(applier::step).hasMessage("cannot apply");
        proposals.failAll();

        assertThat(events).containsExactly("applied at 1", "poison unknown", "behind unknown", "waiting FAILED");
    }
}
