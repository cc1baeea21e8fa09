package io.elastickv.embedded.internal.routing.leader;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.TransactionCommand;
import io.elastickv.embedded.internal.command.field.Blocker;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.field.TransactionId;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.raft.contract.ProposalCallback.Refusal;
import io.elastickv.embedded.internal.routing.leader.LockRequest.Kind;
import io.elastickv.embedded.internal.servicestate.Footprint;
import io.elastickv.embedded.internal.servicestate.Liveness;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.SlotRanges;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import io.elastickv.embedded.internal.transaction.state.Intents;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the lock table with a real state machine and a clock that the test advances. A transaction's number also
 * determines its age.
 */
final class LockTableTest implements LockTable.Leader {
    private static final int SLOT = KeySlot.of(key("a"));
    private static final WaitTerms PATIENT = new WaitTerms(60_000, WaitTerms.NO_TICKET, true);

    private final ShardStateMachine machine = ShardStateMachine.create(
            0,
            1,
            SlotRanges.of(List.of(new SlotRange(0, KeySlot.COUNT - 1))),
            StorageKind.HEAP,
            StorageOptions.DEFAULTS);
    private final List<String> events = new ArrayList<>();
    private LockTable table = new LockTable(this, Long.MAX_VALUE);
    private long nowNanos;
    private long lastTicket;
    private int decisions;

    @BeforeEach
    void listenToIntents() {
        intents().onRemoved(intent -> table.intentRemoved(intent.id()));
    }

    @AfterEach
    void close() {
        machine.close();
    }

    @Test
    void writesWaitForAnIntentAndProceedInArrivalOrder() {
        applyPrepare(1, "a");
        put("first", "a");
        put("both", "a", "b");
        put("behind both", "b");
        put("unrelated", "c");
        put("last", "a");
        assertEvents("unrelated");

        applyFinish(1);
        assertEvents("first", "both", "behind both", "last");
        assertThat(table.isEmpty()).isTrue();
    }

    @Test
    void aProposedPrepareBlocksWritesBeforeItIsApplied() {
        LockRequest prepare = submit("prepare", Kind.PREPARE, keys(id(1), true, "a"));
        put("put", "a");
        applyPrepare(1, "a");
        table.remove(prepare);
        assertEvents("prepare");

        applyFinish(1);
        assertEvents("put");
    }

    @Test
    void anOlderTransactionWaitsAndAYoungerOneYields() {
        applyPrepare(5, "a");
        submit("younger", Kind.PREPARE, keys(id(6), true, "a"));
        submit("younger commit", Kind.COMMIT, keys(id(7), true, "a"));
        submit("older", Kind.PREPARE, keys(id(4), true, "a"));
        assertEvents("younger yields", "younger commit yields");

        applyFinish(5);
        assertEvents("older");
    }

    @Test
    void aWaitingClearHoldsBackNewTransactionsButNotThoseThatItWaitsFor() {
        applyPrepare(1, "a");
        submit("clear", Kind.WRITE, Footprint.of(new Command.ClearAround(0)));
        submit("new", Kind.PREPARE, keys(id(2), true, "b"));
        lock("retry", 2, "b");
        submit("commit", Kind.COMMIT, keys(id(1), true, "c"));
        assertEvents("new yields", "commit");

        applyFinish(1);
        assertEvents("clear", "retry");
    }

    @Test
    void aWaitingRangeDeleteHoldsBackOnlyTheTransactionsInItsRange() {
        applyPrepare(1, "b");
        submit("delete", Kind.WRITE, range("b", "d", true));
        submit("inside", Kind.PREPARE, keys(id(2), true, "c"));
        submit("outside", Kind.PREPARE, keys(id(3), true, "d"));
        submit("overlapping", Kind.WRITE, range("c", "cc", true));
        assertEvents("inside yields", "outside");

        applyFinish(1);
        assertEvents("delete", "overlapping");
    }

    @Test
    void aReadHoldsBackTransactionsOnceItIsBlockedASecondTime() {
        applyPrepare(1, "a");
        LockRequest read = new LockRequest(Kind.READ, range("a", "z", false), PATIENT, new Recorder("read"));
        table.awaitIntent(read, new Blocker(id(1), SLOT, false));
        table.remove(submit("second", Kind.PREPARE, keys(id(2), true, "b")));
        applyPrepare(2, "b");
        applyFinish(1);
        assertEvents("second", "read");

        table.awaitIntent(read, new Blocker(id(2), SLOT, false));
        submit("third", Kind.PREPARE, keys(id(3), true, "c"));
        lock("retry", 3, "c");
        put("put", "d");
        applyFinish(2);
        assertEvents("third yields", "put", "read");

        table.remove(read);
        assertEvents("retry");
    }

    @Test
    void sharedLocksAreGrantedTogetherButDoNotOvertakeAWriter() {
        submit("reader 1", Kind.ORDERED_LOCK, keys(id(1), false, "a"));
        submit("reader 2", Kind.ORDERED_LOCK, keys(id(2), false, "a"));
        put("put", "a");
        submit("reader 3", Kind.ORDERED_LOCK, keys(id(3), false, "a"));
        table.unlock(id(1));
        assertEvents("reader 1", "reader 2");

        table.unlock(id(2));
        assertEvents("put", "reader 3");
    }

    @Test
    void theHolderOfALockPassesTheRequestsThatWaitForIt() {
        lock("holder", 5, "a");
        lock("older waiter", 1, "a");
        put("put", "a");
        submit("younger", Kind.COMMIT, keys(id(6), true, "a"));
        TransactionId commitId = new TransactionId(5, 1, SLOT, 0);
        submit("own prepare", Kind.PREPARE, keys(commitId, true, "a"));
        assertEvents("holder", "younger yields", "own prepare");
    }

    @Test
    void aLockRequestThatIsOutOfOrderNeverWaitsForAKeyLock() {
        lock("holder", 5, "a");
        submit("younger", Kind.UNORDERED_LOCK, keys(id(6), true, "a"));
        submit("older", Kind.UNORDERED_LOCK, keys(id(4), true, "a"));
        assertEvents("holder", "younger yields", "older");
    }

    @Test
    void aPutWaitsLessThanTwoSecondsHoweverManySlowTransactionsAreAhead() {
        for (int age = 1; age <= 5; age++) {
            lock("lock " + age, age, "a");
        }
        put("put", "a");
        advance(1_000);
        table.unlock(id(1));
        assertEvents("lock 1", "lock 2");

        advance(900);
        assertEvents("put");
    }

    @Test
    void theLockOfADeadHolderLapsesWithinTwoSeconds() {
        lock("dead", 1, "a");
        lock("next", 2, "a");
        advance(1_000);
        assertEvents("dead");

        advance(900);
        assertEvents("next");
    }

    @Test
    void aClearThatWaitsForLongStopsDelayingPutsButStillHoldsBackTransactions() {
        applyPrepare(1, "a");
        submit("clear", Kind.WRITE, Footprint.of(new Command.ClearAround(0)));
        advance(1_900);
        put("put", "b");
        lock("lock", 2, "b");
        assertEvents("put");
    }

    @Test
    void aClearThatWaitsForAStuckTransactionHoldsBackNothingUntilThatTransactionEnds() {
        applyPrepare(1, "a");
        submit("clear", Kind.WRITE, Footprint.of(new Command.ClearAround(0)));
        lock("lock", 2, "b");
        Liveness liveness = intents().transactions.all().iterator().next().liveness;
        for (int pass = 0; pass < 12; pass++) {
            advance(200);
            if (liveness.check(0, nowNanos, true, true) == Liveness.Action.PROBE) {
                liveness.probeEnded(0);
            }
        }
        advance(300);
        table.unlock(id(2));
        table.remove(submit("prepare", Kind.PREPARE, keys(id(3), true, "c")));
        applyPrepare(3, "c");
        assertEvents("lock", "prepare");

        applyFinish(1);
        submit("later", Kind.PREPARE, keys(id(4), true, "d"));
        applyFinish(3);
        assertEvents("later yields", "clear");
    }

    @Test
    void allTransactionsThatConflictWithAWaitingWriteCountAsBlocking() {
        applyPrepare(5, "a");
        applyPrepare(6, "b");
        applyPrepare(7, "c");
        put("put", "a", "b");
        submit("older prepare", Kind.PREPARE, keys(id(1), true, "c"));
        assertThat(table.blockingTransactions()).containsExactlyInAnyOrder(id(5), id(6));
    }

    @Test
    void aLockRequestQueuesAsOfTheStartOfItsTransaction() {
        lock("holder", 1, "a");
        lock("before", 2, "a");
        advance(200);
        lock("after", 4, "a");
        advance(200);
        LockRequest late = new LockRequest(Kind.ORDERED_LOCK, keys(id(3), true, "a"), PATIENT, new Recorder("late"));
        late.ageNanos = TimeUnit.MILLISECONDS.toNanos(300);
        table.submit(late);
        Stream.of(1, 2, 3).forEach(age -> table.unlock(id(age)));
        assertEvents("holder", "before", "late", "after");
    }

    @Test
    void theNextAttemptTakesOverThePlaceInTheQueue() {
        lock("holder", 1, "a");
        submit("first", Kind.ORDERED_LOCK, keys(id(2), true, "a"), new WaitTerms(1_000, WaitTerms.NO_TICKET, true));
        lock("second", 3, "a");
        advance(1_000);
        table.unlock(id(1));
        assertEvents("holder", "first waits");

        submit("first again", Kind.ORDERED_LOCK, keys(id(2), true, "a"), new WaitTerms(1_000, lastTicket, true));
        assertEvents("first again");
    }

    @Test
    void aRequestThatWasAnsweredAsWaitingIsNeverProposed() {
        applyPrepare(1, "a");
        submit("last attempt", Kind.WRITE, keys(null, true, "a"), new WaitTerms(300, WaitTerms.NO_TICKET, true));
        submit("abandoned", Kind.WRITE, keys(null, true, "a"), new WaitTerms(1_000, WaitTerms.NO_TICKET, true));
        put("next", "a");
        advance(1_000);
        applyFinish(1);
        advance(600);
        assertEvents("last attempt waits", "abandoned waits", "next");
        assertThat(table.isEmpty()).isTrue();
    }

    @Test
    void aTransactionThatGivesUpWithdrawsItsWaitingPrepare() {
        applyPrepare(5, "a");
        submit("prepare", Kind.PREPARE, keys(id(4), true, "a"));
        table.unlock(id(4));
        applyFinish(5);
        assertEvents("prepare yields");
    }

    @Test
    void aResetRefusesTheWaitersAndDropsTheLocks() {
        lock("holder", 1, "a");
        put("put", "a");
        table.reset(100);
        put("later", "a");
        assertEvents("holder", "put NOT_LEADER", "later");
    }

    @Test
    void waitersBeyondTheMemoryLimitAreRefusedUntilOthersHaveLeft() {
        table = new LockTable(this, 1_200);
        lock("holder", 1, "a");
        put("fits", "a");
        put("too much", "a");
        table.unlock(id(1));
        lock("next holder", 2, "a");
        put("fits again", "a");
        assertEvents("holder", "too much OVERLOADED", "fits", "next holder");
    }

    @Test
    void theCostOfAReleaseDoesNotGrowWithTheNumberOfWaiters() {
        int waiters = 2_000;
        for (int age = 1; age <= waiters; age++) {
            lock("lock", age, "a");
        }
        for (int age = 1; age <= waiters; age++) {
            table.unlock(id(age));
        }
        assertThat(events).hasSize(waiters);
        assertThat(decisions).isLessThanOrEqualTo(3 * waiters);
        assertThat(table.isEmpty()).isTrue();
    }

    @Override
    public Intents intents() {
        return machine.system().intents;
    }

    @Override
    public long nowNanos() {
        return nowNanos;
    }

    /** The table reads this clock once for each decision. */
    @Override
    public long nowMillis() {
        decisions++;
        return 0;
    }

    private void advance(int millis) {
        for (int i = 0; i < millis; i += 100) {
            nowNanos += TimeUnit.MILLISECONDS.toNanos(100);
            table.runTimers();
        }
    }

    /** Checks the events since the previous check. */
    private void assertEvents(String... expected) {
        assertThat(events).containsExactly(expected);
        events.clear();
    }

    private static byte[] key(String name) {
        return ("{t}" + name).getBytes(UTF_8);
    }

    private static TransactionId id(int age) {
        return new TransactionId(age, 0, SLOT, 0);
    }

    private static Footprint keys(@Nullable TransactionId owner, boolean exclusive, String... names) {
        return Footprint.ofKeys(owner, Stream.of(names).map(LockTableTest::key).toList(), exclusive);
    }

    private static Footprint range(String from, String to, boolean exclusive) {
        return Footprint.ofRange(null, SLOT, new KeyInterval(key(from), key(to)), exclusive);
    }

    private void applyPrepare(int age, String name) {
        Command.AtomicBatch batch =
                new Command.AtomicBatch(List.of(), List.of(new Command.Delete(key(name), Precondition.ALWAYS, false)));
        apply(new TransactionCommand.PrepareSlots(id(age), List.of(new TransactionCommand.Part(SLOT, batch))));
    }

    private void applyFinish(int age) {
        apply(new TransactionCommand.FinishSlots(id(age), List.of(SLOT), true));
        table.unlock(id(age));
    }

    private void apply(Command command) {
        machine.apply(machine.appliedIndex() + 1, CommandCodec.encode(Envelope.of(command)));
    }

    private void put(String name, String... keys) {
        submit(name, Kind.WRITE, keys(null, true, keys));
    }

    private void lock(String name, int age, String key) {
        submit(name, Kind.ORDERED_LOCK, keys(id(age), true, key));
    }

    private LockRequest submit(String name, Kind kind, Footprint footprint) {
        return submit(name, kind, footprint, PATIENT);
    }

    private LockRequest submit(String name, Kind kind, Footprint footprint, WaitTerms terms) {
        LockRequest request = new LockRequest(kind, footprint, terms, new Recorder(name));
        table.submit(request);
        return request;
    }

    private final class Recorder implements LockRequest.Caller {
        private final String name;

        Recorder(String name) {
            this.name = name;
        }

        @Override
        public void proceed(LockRequest request) {
            events.add(name);
        }

        @Override
        public void yieldTo(Blocker blocker) {
            events.add(name + " yields");
        }

        @Override
        public boolean reserveMemory() {
            return true;
        }

        @Override
        public void stillWaiting(long ticket) {
            lastTicket = ticket;
            events.add(name + " waits");
        }

        @Override
        public void refused(Refusal reason) {
            events.add(name + " " + reason);
        }
    }
}
