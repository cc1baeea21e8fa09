package io.elastickv.embedded.workloads;

import io.elastickv.api.Fence;
import java.util.Comparator;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Records, for each fencing token, the time interval during which the token's owner certainly held the lock or the
 * leadership. This class is thread-safe.
 */
final class Tenures {
    private record Tenure(long token, long fromNanos, long untilNanos) {}

    private final Queue<Tenure> all = new ConcurrentLinkedQueue<>();
    private final AtomicInteger lost = new AtomicInteger();

    /** Polls {@code held} for {@code millis} milliseconds or until it returns false, and records the interval. */
    void hold(Fence fence, BooleanSupplier held, long millis) {
        long from = System.nanoTime();
        long until = from - 1;
        for (long now = from; now - from <= millis * 1_000_000; now = System.nanoTime()) {
            if (!held.getAsBoolean()) {
                lost.incrementAndGet();
                break;
            }
            until = now;
            LockSupport.parkNanos(2_000_000);
        }
        if (until >= from) {
            all.add(new Tenure(fence.token(), from, until));
        }
    }

    int check(Workload workload) {
        List<Tenure> byToken =
                all.stream().sorted(Comparator.comparingLong(Tenure::token)).toList();
        for (int i = 1; i < byToken.size(); i++) {
            Tenure before = byToken.get(i - 1);
            Tenure after = byToken.get(i);
            workload.expect(
                    before.token < after.token && before.untilNanos < after.fromNanos,
                    "two holders: " + before + " and " + after);
        }
        return byToken.size();
    }

    @Override
    public String toString() {
        return lost + " leases lost";
    }
}
