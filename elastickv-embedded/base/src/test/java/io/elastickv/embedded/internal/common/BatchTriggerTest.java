package io.elastickv.embedded.internal.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class BatchTriggerTest {
    private final Object lock = new Object();
    private final NavigableMap<Long, Runnable> timers = new TreeMap<>();
    private final List<String> steps = new ArrayList<>();
    private final BatchTrigger trigger = new BatchTrigger(lock, this::after, this::prepare);

    private Runnable after(long nanos, Runnable task) {
        timers.put(nanos, task);
        return () -> timers.remove(nanos);
    }

    private Runnable prepare(BatchTrigger fired) {
        steps.add(Thread.holdsLock(lock) ? "prepared, missing " + fired.missing() : "prepared without the lock");
        return () -> steps.add(Thread.holdsLock(lock) ? "started with the lock" : "started");
    }

    @Test
    void theWaitEndsWithTheLastExpectedRequest() {
        trigger.expect(2);

        assertThat(trigger.countArrival()).isFalse();
        assertThat(trigger.isWaiting()).isTrue();
        assertThat(trigger.countArrival()).isTrue();
        assertThat(trigger.isWaiting()).isFalse();
        assertThat(trigger.countArrival()).isTrue();
    }

    @Test
    void theLatestTimeLimitStartsAnIncompleteBatch() {
        trigger.fireWithin(100);
        trigger.expect(3).countArrival();
        trigger.fireWithin(5);
        assertThat(timers).containsOnlyKeys(5L);
        assertThat(steps).isEmpty();

        timers.firstEntry().getValue().run();

        assertThat(steps).containsExactly("prepared, missing 2", "started");
        assertThat(trigger.isWaiting()).isFalse();
    }

    @Test
    void aTriggerFiresOnceAndLeavesNoTimer() {
        trigger.fireWithin(100);
        Runnable cancelledTooLate = timers.firstEntry().getValue();

        trigger.fire();
        cancelledTooLate.run();
        trigger.fireWithin(5);

        assertThat(steps).containsExactly("prepared, missing 0", "started");
        assertThat(timers).isEmpty();
    }

    @Test
    void aClosedSchedulerStartsTheBatchOutsideTheLock() {
        BatchTrigger.Delays closed = (nanos, task) -> {
            task.run();
            return () -> {};
        };

        new BatchTrigger(lock, closed, this::prepare).fireWithin(100);

        assertThat(steps).containsExactly("prepared, missing 0", "started");
    }
}
