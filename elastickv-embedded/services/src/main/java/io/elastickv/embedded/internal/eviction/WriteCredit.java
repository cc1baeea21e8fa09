package io.elastickv.embedded.internal.eviction;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.routing.Scheduler;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Keeps a burst of cache writes from filling a node unnoticed. Each survey grants a number of bytes, and the next
 * survey starts when half of them are spent. A write that exceeds the credit waits for a survey. Writes in flight may
 * be missing from a survey, so they count against the next credit too. Thread-safe.
 */
@SuppressWarnings("CollectionUndefinedEquality") // The futures are compared by identity.
final class WriteCredit {
    static final long MAX_WAIT_NANOS = 5_000_000_000L;

    /** A credit shrinks to the initial credit at this age, because other data may have taken the room. */
    private static final long CREDIT_NANOS = 2_000_000_000L;

    private static final long MIN_REFUSAL_NANOS = 20_000_000L;

    /** The bytes that this node may add to caches during one shortage. */
    private static final long RESERVE_BYTES = 128 << 10;

    private static final long RESERVE_BYTES_PER_CACHE = RESERVE_BYTES / 4;

    private final Scheduler scheduler;
    private final Supplier<CompletableFuture<RoomSurvey.Room>> survey;

    @GuardedBy("this")
    private final Map<CompletableFuture<Boolean>, Long> waiting = new LinkedHashMap<>();

    @GuardedBy("this")
    private RoomSurvey.Room room = RoomSurvey.Room.UNKNOWN;

    @GuardedBy("this")
    private final Map<String, Long> reserveUsed = new HashMap<>();

    @GuardedBy("this")
    private long spent;

    @GuardedBy("this")
    private long inFlight;

    @GuardedBy("this")
    private boolean surveying;

    @GuardedBy("this")
    private long surveyedNanos;

    /** For this long after a survey, a write that exceeds the room is refused without a new survey. */
    @GuardedBy("this")
    private long refusalNanos;

    WriteCredit(Scheduler scheduler, Supplier<CompletableFuture<RoomSurvey.Room>> survey) {
        this.scheduler = scheduler;
        this.survey = survey;
        this.surveyedNanos = scheduler.nanoTime() - CREDIT_NANOS;
    }

    synchronized boolean refuses(long bytes) {
        return bytes > room.bytes() && scheduler.nanoTime() - surveyedNanos < refusalNanos;
    }

    /** Returns whether a write may start. If so, the caller must call {@link #ended} after the write. */
    CompletableFuture<Boolean> take(long bytes) {
        CompletableFuture<Boolean> admitted = new CompletableFuture<>();
        synchronized (this) {
            if (refuses(bytes)) {
                return CompletableFuture.completedFuture(false);
            }
            if (waiting.isEmpty() && spent + bytes <= credit()) {
                spend(bytes);
                return CompletableFuture.completedFuture(true);
            }
            waiting.put(admitted, bytes);
        }
        Runnable cancel = scheduler.after(MAX_WAIT_NANOS, () -> endWait(admitted));
        surveyIfDue();
        return admitted.whenComplete((result, failure) -> cancel.run());
    }

    /** Returns whether a cache may grow without credit. A busy cache soon exhausts its part of the reserve. */
    synchronized boolean takeReserve(String map, long bytes) {
        long used = reserveUsed.getOrDefault(map, 0L) + bytes;
        boolean fits = used <= RESERVE_BYTES_PER_CACHE
                && reserveUsed.values().stream().mapToLong(Long::longValue).sum() + bytes <= RESERVE_BYTES;
        if (fits) {
            reserveUsed.put(map, used);
        }
        return fits;
    }

    void ended(long bytes) {
        synchronized (this) {
            inFlight -= bytes;
        }
        surveyIfDue();
    }

    /**
     * Slow writes, a slow survey or a closed node are no shortage, so a write that clearly fits starts without credit.
     */
    private void endWait(CompletableFuture<Boolean> write) {
        boolean fits;
        synchronized (this) {
            Long bytes = waiting.remove(write);
            if (bytes == null) {
                return;
            }
            fits = spent + bytes <= room.bytes() / 2;
            spend(fits ? bytes : 0);
        }
        write.complete(fits);
    }

    private synchronized void spend(long bytes) {
        spent += bytes;
        inFlight += bytes;
    }

    private synchronized long credit() {
        return scheduler.nanoTime() - surveyedNanos < CREDIT_NANOS
                ? room.creditBytes()
                : Math.min(room.creditBytes(), RoomSurvey.Room.UNKNOWN.creditBytes());
    }

    private void surveyIfDue() {
        long beganNanos = scheduler.nanoTime();
        long written;
        synchronized (this) {
            written = spent - inFlight;
            boolean old = beganNanos - surveyedNanos >= CREDIT_NANOS / 2;
            // While all writes are still in flight, a second survey would show nothing new.
            boolean due = waiting.isEmpty()
                    ? written > 0 && (old || spent >= credit() / 2)
                    : written > 0 || old || inFlight == 0;
            if (surveying || !due) {
                return;
            }
            surveying = true;
        }
        Futures.ignore(
                Futures.guarded(survey)
                        .exceptionally(failure -> RoomSurvey.Room.UNKNOWN)
                        .thenAccept(found -> {
                            grant(found, written, beganNanos).forEach(CompletableFuture::complete);
                            surveyIfDue();
                        }),
                "admitting cache writes");
    }

    /** Returns the decisions about waiting writes, which the caller must deliver outside the monitor. */
    private synchronized Map<CompletableFuture<Boolean>, Boolean> grant(
            RoomSurvey.Room found, long written, long beganNanos) {
        surveying = false;
        room = found;
        if (room.bytes() >= RESERVE_BYTES) {
            reserveUsed.clear();
        }
        spent -= written;
        surveyedNanos = scheduler.nanoTime();
        refusalNanos = Math.max(MIN_REFUSAL_NANOS, 4 * (surveyedNanos - beganNanos));
        Map<CompletableFuture<Boolean>, Boolean> decided = new LinkedHashMap<>();
        for (var write : waiting.entrySet()) {
            boolean fits = write.getValue() <= room.bytes();
            // A write that is larger than the whole credit runs alone.
            if (fits && spent > 0 && spent + write.getValue() > room.creditBytes()) {
                break;
            }
            spend(fits ? write.getValue() : 0);
            decided.put(write.getKey(), fits);
        }
        decided.keySet().forEach(waiting::remove);
        return decided;
    }
}
