package io.elastickv.embedded.internal.heap;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HeapBudgetTest {
    private static final long MIB = 1 << 20;
    private static final long HEAP = 1000 * MIB;
    private static final long MAX_DATA = HeapBudget.maxDataBytes(HEAP);

    private final FakeCollector collector = new FakeCollector();
    private final List<HeapAccount> accounts = new ArrayList<>();
    private long nowNanos;
    private final HeapBudget budget = new HeapBudget(HEAP, () -> collector, () -> nowNanos);
    private long application;
    private long garbage;
    private long soft;
    private long data;
    private long expected;

    /** Frees the garbage only in a complete collection, as if all garbage were in the old generation. */
    private final class FakeCollector implements Collector {
        @Nullable
        Reading unread;

        boolean ignoresRequests;
        int requests;
        int clearings;
        int missedClearing;
        CompletableFuture<Boolean> clearing = CompletableFuture.completedFuture(true);

        void run(boolean complete) {
            garbage = complete ? 0 : garbage;
            long held = accounts.stream().mapToLong(HeapAccount::bytes).sum();
            unread = new Reading(
                    application + soft + garbage + data + held, complete || (unread != null && unread.complete()));
        }

        @Override
        public @Nullable Reading read() {
            Reading reading = unread;
            unread = null;
            return reading;
        }

        @Override
        public CompletableFuture<?> collect() {
            requests++;
            if (!ignoresRequests) {
                run(true);
            }
            return CompletableFuture.completedFuture(true);
        }

        @Override
        public CompletableFuture<Boolean> clearSoftReferences() {
            clearings++;
            soft = clearing.getNow(true) && clearings != missedClearing ? 0 : soft;
            run(true);
            return clearing;
        }
    }

    private void tick() {
        nowNanos += HeapBudget.UPDATE_MILLIS * 1_000_000;
        collector.run(false);
        budget.update(data, expected);
    }

    private void passSeconds(int seconds) {
        for (int i = 0; i < seconds * 10; i++) {
            tick();
        }
    }

    private void fill() {
        while (data < budget.dataLimitBytes()) {
            data += 5 * MIB;
            tick();
        }
    }

    private HeapAccount open(HeapUse use) {
        accounts.add(budget.open(use, HEAP / 3));
        return accounts.get(accounts.size() - 1);
    }

    @Test
    void theDataStopsAtAReserveBesideALargeApplication() {
        application = 450 * MIB;

        fill();

        assertThat(application + data).isBetween(890 * MIB, 910 * MIB);
    }

    @Test
    void theDataTakesTheRoomOfACacheWithSoftReferencesThatKeepsRefilling() {
        application = 100 * MIB;

        fillBesideARefillingCache();
    }

    @Test
    void aCacheThatRefillsBeforeOneClearingIsMeasuredStillGivesWay() {
        application = 100 * MIB;
        collector.missedClearing = 2;

        fillBesideARefillingCache();

        assertThat(collector.clearings).isGreaterThan(2);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 5, 20})
    void aCacheThatReturnsSmallerStillGivesWay(int refilledMibPerTick) {
        application = 400 * MIB;
        soft = 300 * MIB;
        while (data < 440 * MIB) {
            data += 5 * MIB;
            tick();
        }
        soft = 100 * MIB;

        for (int i = 0; i < 1_000; i++) {
            collector.run(true);
            tick();
            assertThat(data).isLessThan(budget.dataLimitBytes());
            soft = Math.min(100 * MIB, soft + refilledMibPerTick * MIB);
        }
    }

    private void fillBesideARefillingCache() {
        while (data < MAX_DATA) {
            assertThat(data).isLessThan(budget.dataLimitBytes());
            data += 5 * MIB;
            soft = Math.min(soft + 50 * MIB, 950 * MIB - application - data);
            collector.run(true);
            tick();
        }
    }

    @Test
    void objectsThatReplaceSoftOnesStopTheData() {
        application = 100 * MIB;
        soft = 600 * MIB;
        while (collector.clearings == 0) {
            data += 5 * MIB;
            tick();
        }
        tick();
        application = 650 * MIB;

        fill();
        passSeconds(600);

        assertThat(application + data).isLessThan(950 * MIB);
        assertThat(collector.clearings).isEqualTo(3);
    }

    @Test
    void anApplicationWithoutSoftReferencesSeesOneClearing() {
        application = 450 * MIB;

        fill();
        passSeconds(600);

        assertThat(collector.clearings).isOne();
    }

    @Test
    void aLoadOnAFullNodeDoesNotRepeatAClearingThatFreedNothing() {
        application = 450 * MIB;
        fill();
        passSeconds(90);

        application += 60 * MIB;
        collector.run(true);
        passSeconds(90);

        assertThat(collector.clearings).isOne();
    }

    @Test
    void aLargeCacheOfSoftReferencesThatBeginsAfterTheFirstClearingGivesWay() {
        application = 450 * MIB;
        fill();
        passSeconds(90);
        long limit = budget.dataLimitBytes();

        data -= 200 * MIB;
        tick();
        soft = 200 * MIB;
        collector.run(true);
        passSeconds(2);

        assertThat(collector.clearings).isEqualTo(2);
        assertThat(budget.dataLimitBytes()).isEqualTo(limit);
    }

    @Test
    void aSmallCacheOfSoftReferencesGivesWayLater() {
        application = 780 * MIB;
        collector.run(true);
        tick();
        fill();
        passSeconds(90);
        long limit = budget.dataLimitBytes();

        data = 40 * MIB;
        tick();
        soft = 100 * MIB;
        collector.run(true);
        passSeconds(300);

        assertThat(budget.dataLimitBytes()).isEqualTo(limit);
    }

    @Test
    void largeWritesWaitForTheClearingForAtMostASecondIfTheDataHasRoom() {
        collector.clearing = new CompletableFuture<>();
        application = 450 * MIB;
        while (collector.clearings == 0) {
            assertThat(budget.delays(50_000, 10_000_000_000L)).isFalse();
            data += 5 * MIB;
            tick();
        }
        assertThat(budget.delays(50_000, 10_000_000_000L)).isTrue();

        assertThat(budget.delays(100, 10_000_000_000L)).isFalse();
        assertThat(budget.delays(50_000, 500_000_000L)).isFalse();

        passSeconds(1);

        assertThat(budget.delays(50_000, 10_000_000_000L)).isFalse();
    }

    @Test
    void largeWritesWaitForTheWholeClearingIfTheDataNearsItsLimit() {
        collector.clearing = new CompletableFuture<>();
        application = 450 * MIB;
        while (collector.clearings == 0) {
            data += 5 * MIB;
            tick();
        }

        data = budget.dataLimitBytes() - 5 * MIB;
        passSeconds(5);
        assertThat(budget.delays(50_000, 10_000_000_000L)).isTrue();

        collector.clearing.complete(true);
        tick();
        assertThat(budget.delays(50_000, 10_000_000_000L)).isFalse();
    }

    @Test
    void aClearingThatCouldNotRunIsRepeated() {
        collector.clearing = CompletableFuture.completedFuture(false);
        soft = 600 * MIB;
        fill();
        passSeconds(10);
        assertThat(budget.dataLimitBytes()).isLessThanOrEqualTo(data);

        collector.clearing = CompletableFuture.completedFuture(true);
        passSeconds(2);

        assertThat(budget.dataLimitBytes()).isEqualTo(MAX_DATA);
    }

    @Test
    void theDataLeavesRoomForAnIndexThatLags() {
        application = 450 * MIB;
        expected = 100 * MIB;

        fill();

        assertThat(application + data + expected).isBetween(890 * MIB, 910 * MIB);
    }

    @Test
    void besideASmallApplicationTheDataHasItsWholeShareWithoutACollection() {
        application = 100 * MIB;

        fill();

        assertThat(data).isGreaterThanOrEqualTo(MAX_DATA);
        assertThat(collector.requests).isZero();
    }

    @Test
    void garbageLowersNoLimitOfDataOrCaches() {
        application = 50 * MIB;
        garbage = 700 * MIB;
        HeapAccount cache = open(HeapUse.CACHES);

        while (data < 350 * MIB) {
            data += 5 * MIB;
            tick();
            assertThat(budget.dataLimitBytes()).isEqualTo(MAX_DATA);
            assertThat(cache.limit()).isEqualTo(cache.maxBytes());
        }
    }

    @Test
    void garbageDoesNotLimitTheTransactionsOfClients() {
        application = 50 * MIB;
        garbage = 800 * MIB;
        HeapAccount clients = open(HeapUse.CLIENTS);

        tick();

        assertThat(clients.limit()).isEqualTo(clients.maxBytes());
    }

    @Test
    void memoryThatTheApplicationHasReleasedIsFoundBeforeCachesGiveWay() {
        application = 600 * MIB;
        collector.run(true);
        tick();
        garbage = application;
        application = 0;

        while (data < 400 * MIB) {
            data += 5 * MIB;
            tick();
            assertThat(data).isLessThan(budget.dataLimitBytes() / 10 * 7);
        }
    }

    @Test
    void aFullNodeNoticesThatTheApplicationHasShrunk() {
        application = 600 * MIB;
        fill();
        passSeconds(600);
        garbage = application;
        application = 0;

        passSeconds(9);

        assertThat(budget.dataLimitBytes()).isEqualTo(MAX_DATA);
    }

    @Test
    void aGrowingApplicationLowersTheLimitOfExistingData() {
        data = 400 * MIB;
        passSeconds(10);

        while (application < 520 * MIB) {
            application += 10 * MIB;
            tick();
        }

        assertThat(budget.dataLimitBytes()).isLessThanOrEqualTo(data + HEAP / 32);
    }

    @Test
    void recurringGarbageCausesFewCollections() {
        data = 300 * MIB;
        application = 100 * MIB;

        for (int tick = 0; tick < 36_000; tick++) {
            garbage = (garbage + MIB) % (450 * MIB);
            tick();
        }

        assertThat(collector.requests).isLessThan(3);
    }

    @Test
    void aSmallStoreBesideAHugeApplicationKeepsWorkingAndRequestsNoCollection() {
        application = 920 * MIB;
        data = 2 * MIB;
        collector.run(true);

        passSeconds(60);

        assertThat(budget.dataLimitBytes()).isGreaterThan(5 * data);
        assertThat(collector.requests).isZero();
    }

    @Test
    void theDataStopsInTimeIfTheJvmIgnoresRequestsForCollections() {
        collector.ignoresRequests = true;
        application = 450 * MIB;

        fill();

        assertThat(application + data).isLessThan(950 * MIB);
    }

    @Test
    void allAccountsTogetherFitIntoTheFreeHeapAndEachGetsSomeRoom() {
        application = 450 * MIB;
        fill();
        long claimed = 0;

        for (HeapUse use : HeapUse.values()) {
            HeapAccount account = open(use);
            boolean fits = true;
            while (fits) {
                fits = account.tryAdd(MIB / 4);
            }
            assertThat(account.bytes()).isGreaterThan(MIB);
            claimed += use.copies * account.bytes();
        }

        assertThat(application + data + claimed).isLessThan(HEAP);
    }

    @Test
    void aCacheGivesWayToTheData() {
        application = 450 * MIB;
        HeapAccount cache = open(HeapUse.CACHES);
        cache.whenExceeded(() -> cache.set(cache.limit()));
        cache.add(300 * MIB);

        fill();

        assertThat(data).isGreaterThan(440 * MIB);
        assertThat(cache.bytes()).isLessThan(40 * MIB);
    }

    @Test
    void largeValuesEnlargeTheReserve() {
        application = 450 * MIB;
        budget.expectValuesOf((int) (30 * MIB));

        fill();

        assertThat(HEAP - application - data).isGreaterThan(4 * 30 * MIB);
    }

    @Test
    void theApplicationIsMeasuredBeforeALargeReplicaIsAccepted() {
        application = 450 * MIB;
        tick();

        assertThat(budget.whenKnownToFit(600 * MIB)).isDone();

        assertThat(budget.dataLimitBytes()).isEqualTo(450 * MIB);
    }

    @Test
    void theNamedAccountsAddUpToTheHeap() {
        application = 200 * MIB;
        data = 100 * MIB;
        open(HeapUse.REPLIES).add(10 * MIB);
        open(HeapUse.REPLIES).add(20 * MIB);
        tick();
        collector.run(true);
        tick();

        assertThat(budget.accounts())
                .containsEntry("application", 200 * MIB)
                .containsEntry("data", 100 * MIB)
                .containsEntry("replies", 30 * MIB)
                .containsEntry("requests", 0L)
                .containsEntry("free", 670 * MIB);
    }
}
