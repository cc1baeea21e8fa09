package io.elastickv.embedded.internal.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.elastickv.api.ElastickvException;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import java.util.List;
import org.junit.jupiter.api.Test;

class CallOutcomesTest {

    private static final long SECOND = 1_000_000_000L;

    /** The monotonic clock overflows during each test. */
    private long now = Long.MAX_VALUE - SECOND;

    private final CallOutcomes outcomes = new CallOutcomes(() -> now);

    @Test
    void latenciesAreAccurateAndExpire() {
        for (int micros = 1; micros <= 1_000; micros++) {
            outcomes.reads.add(now - micros * 1_000L);
        }
        now += Latencies.WINDOW_NANOS;
        for (int percent = 1; percent <= 100; percent++) {
            assertThat(outcomes.reads.quantile(percent / 100.0).orElseThrow().toNanos())
                    .isCloseTo(percent * 10_000L, withinPercentage(7));
        }
        now += Latencies.WINDOW_NANOS;
        assertThat(outcomes.reads.quantile(0.5)).isEmpty();
        assertThatThrownBy(() -> outcomes.reads.quantile(99)).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void aLongScanDoesNotMakeItsShardSilent() {
        ShardRoute shard = new ShardRoute(0, 1, List.of(new SlotRange(0, 16_383)), List.of("n0"));
        outcomes.observe(shard, admitted(new Query.Scan(0, 10)));
        assertThat(shard.reads.silentNanos(now + 5 * SECOND)).isZero();
        outcomes.observe(shard, admitted(new Query.Get(new byte[1])));
        assertThat(shard.reads.silentNanos(now + 5 * SECOND)).isEqualTo(5 * SECOND);
    }

    private ShardOperation admitted(Query query) {
        ShardOperation read = new ShardOperation.Read(0, null, query, 0, now, now + 60 * SECOND, new Completion<>() {
            @Override
            public void success(QueryResult result) {}

            @Override
            public void failure(ElastickvException failure) {}
        });
        read.admittedBytes = 1;
        return read;
    }

    @Test
    void aShortageOfMemoryLosesOnlyTheSample() {
        long start = now;
        Latencies latencies = new Latencies(() -> {
            if (now != start) {
                throw new OutOfMemoryError("planted");
            }
            return now;
        });
        now++;
        assertThatCode(() -> latencies.add(start)).doesNotThrowAnyException();
    }

    @Test
    void failuresFormAStreakUnlessTheyAreFarApart() {
        FailureStreak streak = outcomes.failures;
        streak.add(now, now + SECOND);
        streak.add(now + 2 * SECOND, now + 3 * SECOND);
        assertThat(streak.lengthNanos(now + 7 * SECOND)).isEqualTo(3 * SECOND);
        assertThat(streak.lengthNanos(now + 8 * SECOND)).isZero();
        streak.add(now + 8 * SECOND, now + 9 * SECOND);
        assertThat(streak.lengthNanos(now + 9 * SECOND)).isEqualTo(SECOND);
    }

    @Test
    void aShardIsSilentOnlyWhileRequestsWaitWithoutAnyAnswer() {
        Responsiveness shard = new Responsiveness();
        shard.begin(now);
        shard.begin(now + SECOND);
        shard.timedOut(now + 4 * SECOND);
        shard.end();
        assertThat(shard.silentNanos(now + 5 * SECOND)).isEqualTo(5 * SECOND);
        assertThat(shard.failingNanos(now + 5 * SECOND)).isEqualTo(4 * SECOND);

        shard.answered(now + 5 * SECOND);
        assertThat(shard.silentNanos(now + 6 * SECOND)).isEqualTo(SECOND);
        assertThat(shard.failingNanos(now + 6 * SECOND)).isZero();
        shard.end();
        assertThat(shard.silentNanos(now + 60 * SECOND)).isZero();
    }
}
