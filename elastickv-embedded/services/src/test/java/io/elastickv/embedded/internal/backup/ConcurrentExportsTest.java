package io.elastickv.embedded.internal.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.raft.EventLoop;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import org.junit.jupiter.api.Test;

/**
 * Tests, on virtual time, the order of the steps of concurrent backup exports. Each export first fixes a log position
 * in every shard (a cut), and opens a snapshot view at that position.
 */
final class ConcurrentExportsTest {
    private static final long MILLI = 1_000_000;

    private record Alarm(EventLoop.Ticker task, long nanos) {}

    private final PriorityQueue<Alarm> alarms = new PriorityQueue<>(Comparator.comparingLong(Alarm::nanos));
    private final CutQueue queue = new CutQueue((task, nanos) -> alarms.add(new Alarm(task, nanos)), 0);
    private final ViewReservations reservations = new ViewReservations(0);
    private final List<String> replies = new ArrayList<>();
    private long nowNanos;

    private void ask(long export) {
        queue.await(
                export,
                new ShardExport.Reply() {
                    @Override
                    public void granted(byte[]... answer) {
                        replies.add(export + " granted at " + nowNanos / MILLI);
                    }

                    @Override
                    public void refused(String reason) {
                        replies.add(export + " refused at " + nowNanos / MILLI);
                    }
                },
                nowNanos);
    }

    private void advanceTo(long millis) {
        while (!alarms.isEmpty() && alarms.element().nanos <= millis * MILLI) {
            Alarm due = alarms.remove();
            nowNanos = due.nanos;
            due.task.tick(nowNanos);
        }
        nowNanos = millis * MILLI;
    }

    @Test
    void turnsFollowTheOrderOfArrivalAndLeaveTheWritersAsMuchTimeAsTheyTake() {
        ask(9);
        ask(5);
        ask(7);
        advanceTo(100);
        queue.leave(9, nowNanos);
        ask(1);
        advanceTo(230);
        queue.leave(5, nowNanos);
        advanceTo(300);

        assertThat(replies).containsExactly("9 granted at 0", "5 granted at 200", "7 granted at 260");
    }

    @Test
    void anExportThatAsksAgainKeepsItsPlace() {
        ask(1);
        ask(2);
        advanceTo(900);
        ask(3);
        queue.leave(1, nowNanos);
        advanceTo(1_020);
        ask(2);
        advanceTo(1_800);

        assertThat(replies).containsExactly("1 granted at 0", "2 refused at 1000", "2 granted at 1800");
    }

    @Test
    void exportsWhoseNodesHaveDiedDoNotBlockTheQueue() {
        ask(1);
        ask(2);
        advanceTo(2_500);
        ask(3);
        advanceTo(3_500);

        assertThat(replies).containsExactly("1 granted at 0", "2 refused at 1000", "3 granted at 3500");
    }

    @Test
    void theOldestExportGetsTheNextViewAfterAGapForCheckpoints() {
        assertThat(reservations.reserve(1, 100, 0)).isTrue();
        assertThat(reservations.reserve(2, 300, 0)).isFalse();
        assertThat(reservations.reserve(3, 200, 0)).isFalse();
        reservations.cancel(1);
        reservations.viewClosed(0);
        assertThat(reservations.reserve(3, 200, 1)).isFalse();
        assertThat(reservations.isReserved(1)).isFalse();

        long afterGap = ViewReservations.CHECKPOINT_GAP_NANOS;
        assertThat(reservations.isReserved(afterGap)).isTrue();
        assertThat(reservations.reserve(2, 300, afterGap)).isFalse();
        assertThat(reservations.reserve(3, 200, afterGap)).isTrue();
        assertThat(reservations.reserve(2, 300, afterGap + ViewReservations.RESERVED_NANOS))
                .as("after the older export has fallen silent")
                .isTrue();
    }
}
