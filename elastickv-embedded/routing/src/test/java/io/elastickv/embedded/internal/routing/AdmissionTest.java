package io.elastickv.embedded.internal.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.OverloadedException;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandResult;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.api.Test;

class AdmissionTest {

    private static ShardOperation.Write operation() {
        return new ShardOperation.Write(ShardOperation.NO_SLOT, new Command.Clear(), 0, 0, new Told<>());
    }

    @Test
    void noMoreOperationsAreAdmittedThanAllowed() {
        Admission admission = new Admission(2, 1000);
        ShardOperation first = operation();
        assertThat(admission.take(first, 1)).isTrue();
        assertThat(admission.take(operation(), 1)).isTrue();
        ShardOperation third = operation();
        assertThat(admission.take(third, 1)).isFalse();
        OverloadedException refusal = admission.refusal();
        assertThat(refusal)
                .hasMessage("this node has 2 operations (2 bytes) in flight, and its limits are 2"
                        + " operations and 1000 bytes; retry later, or start fewer operations at a time");
        assertThat(refusal.retryAfter()).isPositive();
        admission.release(third);
        assertThat(admission.operations()).as("who was refused holds nothing").isEqualTo(2);
        admission.release(first);
        assertThat(admission.take(third, 1)).isTrue();
    }

    @Test
    void noMoreBytesAreAdmittedThanAllowed() {
        Admission admission = new Admission(100, 1000);
        assertThat(admission.take(operation(), 600)).isTrue();
        assertThat(admission.take(operation(), 401)).isFalse();
        assertThat(admission.take(operation(), 400)).isTrue();
        assertThat(admission.bytes()).isEqualTo(1000);
    }

    @Test
    void oneOperationAloneIsAdmittedHoweverLarge() {
        Admission admission = new Admission(1, 10);
        ShardOperation large = operation();
        assertThat(admission.take(large, 1_000_000)).isTrue();
        assertThat(admission.take(operation(), 0)).isFalse();
        admission.release(large);
        assertThat(admission.bytes()).isZero();
        assertThat(admission.operations()).isZero();
    }

    @Test
    void whatIsHeldIsGivenBackOnce() {
        Admission admission = new Admission(10, 1000);
        ShardOperation operation = operation();
        admission.take(operation, 7);
        admission.release(operation);
        admission.release(operation);
        assertThat(admission.operations()).isZero();
        assertThat(admission.bytes()).isZero();
    }

    @Test
    void largeWritesLeaveOneAfterTheOtherWhenTheyDoNotFitTogether() {
        Admission admission = new Admission(10, Long.MAX_VALUE);
        ShardOperation.Write first = operation();
        ShardOperation.Write second = operation();
        ShardOperation.Write small = operation();
        admission.take(first, Integer.MAX_VALUE);
        admission.take(second, Integer.MAX_VALUE);
        admission.take(small, 1000);
        assertThat(admission.maySend(first)).isTrue();
        assertThat(admission.maySend(first)).as("once more").isTrue();
        assertThat(admission.maySend(second)).isFalse();
        assertThat(admission.maySend(small)).as("small ones wait for none").isTrue();
        admission.sent(first);
        assertThat(admission.maySend(second)).isTrue();
        assertThat(admission.maySend(first)).isFalse();
        admission.release(second);
        assertThat(admission.maySend(first)).isTrue();
    }

    @Test
    void whoWaitsForRoomGetsItInTurn() {
        Admission admission = new Admission(2, 1000);
        ShardOperation first = operation();
        ShardOperation second = operation();
        admission.take(first, 500);
        admission.take(second, 501);
        List<Integer> started = new ArrayList<>();
        for (int i = 0; i < 10_000; i++) {
            int number = i;
            ShardOperation next = operation();
            admission.await(next, 1000, () -> {
                started.add(number);
                admission.release(next); // ends at once, which must not nest
            });
        }
        assertThat(started).isEmpty();
        admission.release(first);
        assertThat(started).as("half of the room is not free yet").isEmpty();
        admission.release(second);
        assertThat(started).hasSize(10_000).isSorted();
        assertThat(admission.operations()).isZero();
    }

    @Test
    void patientOperationsLeaveRoomForOthersAndDoNotPassEachOther() {
        Admission admission = new Admission(100_000, Long.MAX_VALUE);
        List<ShardOperation> patient = new ArrayList<>();
        for (int i = 0; i < 5000; i++) {
            ShardOperation next = operation();
            next.patient = true;
            if (admission.take(next, 1)) {
                patient.add(next);
            }
        }
        assertThat(patient).hasSize(4096);
        assertThat(admission.take(operation(), 1)).isTrue();
        ShardOperation waiting = operation();
        waiting.patient = true;
        List<ShardOperation> started = new ArrayList<>();
        admission.await(waiting, 1, () -> started.add(waiting));
        assertThat(started).isEmpty();
        admission.release(patient.get(0));
        assertThat(started).containsExactly(waiting);
    }

    private static ShardOperation patient() {
        ShardOperation operation = operation();
        operation.patient = true;
        return operation;
    }

    /**
     * A small operation, such as a read, must not wait behind the large writes of a client that loads data as fast as
     * possible.
     */
    @Test
    void smallOnesDoNotWaitBehindLargeOnes() {
        Admission admission = new Admission(100, 1 << 20);
        admission.take(operation(), 1 << 20);
        ShardOperation large = patient();
        assertThat(admission.take(large, 100_000)).isFalse();
        admission.await(large, 100_000, () -> {
            throw new AssertionError("started");
        });
        assertThat(admission.take(patient(), 0)).isTrue();
    }

    @Test
    void futuresDoNotTakeTheRoomThatALargeOneWaitsFor() {
        Admission admission = new Admission(100, 1 << 20);
        Deque<ShardOperation> futures = new ArrayDeque<>();
        for (int i = 0; i < 10; i++) {
            futures.add(operation());
            admission.take(futures.getLast(), 100_000);
        }
        List<ShardOperation> started = new ArrayList<>();
        ShardOperation large = patient();
        admission.await(large, 200_000, () -> started.add(large));
        for (int i = 0; i < 2; i++) {
            assertThat(started).isEmpty();
            admission.release(futures.remove());
            assertThat(admission.take(operation(), 100_000)).isFalse();
            assertThat(admission.take(operation(), 100)).isTrue();
        }
        assertThat(started).containsExactly(large);
    }

    @Test
    void oneThatIsLargerThanAllRoomNeedsOnlyHalfOfIt() {
        Admission admission = new Admission(100, 1000);
        ShardOperation other = operation();
        admission.take(other, 501);
        assertThat(admission.take(operation(), 2000)).isFalse();
        admission.release(other);
        admission.take(operation(), 500);
        assertThat(admission.take(operation(), 2000)).isTrue();
        assertThat(admission.take(operation(), 1)).isFalse();
    }

    @Test
    void whoWaitsInVainIsRefusedAtItsDeadline() {
        Admission admission = new Admission(1, 1000);
        ShardOperation first = operation();
        admission.take(first, 1);
        Told<CommandResult> told = new Told<>();
        ShardOperation late = new ShardOperation.Write(ShardOperation.NO_SLOT, new Command.Clear(), 0, 100, told);
        admission.await(late, 1, () -> {
            throw new AssertionError("started");
        });
        admission.expire(99);
        assertThat(told.times()).isZero();
        admission.expire(100);
        assertThat(told.failure())
                .isInstanceOf(OverloadedException.class)
                .hasMessageContaining("this node has 1 operations (1 bytes) in flight");
        admission.release(first);
        assertThat(admission.operations()).isZero();
    }

    @Test
    void whoWaitedBehindOneThatIsRefusedStartsIfThereIsRoom() {
        Admission admission = new Admission(10, 1000);
        admission.take(operation(), 501);
        ShardOperation large =
                new ShardOperation.Write(ShardOperation.NO_SLOT, new Command.Clear(), 0, 100, new Told<>());
        ShardOperation small =
                new ShardOperation.Write(ShardOperation.NO_SLOT, new Command.Clear(), 0, 200, new Told<>());
        List<ShardOperation> started = new ArrayList<>();
        admission.await(large, 1000, () -> started.add(large));
        admission.await(small, 100, () -> started.add(small));
        assertThat(started).isEmpty();
        admission.expire(100);
        assertThat(started).containsExactly(small);
    }

    @Test
    void theLibrarysOwnOperationsHoldNothing() {
        Admission admission = new Admission(10, 1000);
        admission.release(operation());
        assertThat(admission.operations()).isZero();
    }
}
