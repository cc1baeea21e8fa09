package io.elastickv.status.internal;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.elastickv.api.KeySlot;
import io.elastickv.api.ShardInfo;
import io.elastickv.api.SlotRange;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the data of the heat map shows pauses, gaps and shard boundaries at the right times. */
final class TrafficHistoryTest {

    private final TrafficHistory history = new TrafficHistory(Duration.ofMinutes(5));

    private static ShardInfo shard(int id, int first, int last) {
        return new ShardInfo(
                id, List.of(new SlotRange(first, last)), 1, List.of(), Optional.empty(), 1, ShardInfo.State.SERVING);
    }

    private void add(long millis, double average, ShardInfo... shards) {
        double[] slots = new double[KeySlot.COUNT];
        slots[5] = Math.round(average * 10) / 10.0;
        history.add(millis, slots, List.of(shards));
    }

    private JsonNode samples(long afterMillis) throws IOException {
        Json json = new Json();
        history.write(json, afterMillis);
        return new ObjectMapper().readTree(json.toString());
    }

    private List<Integer> rates(long afterMillis) throws IOException {
        return samples(afterMillis)
                .valueStream()
                .map(sample -> sample.at("/bands/0").asInt())
                .toList();
    }

    @ParameterizedTest
    @ValueSource(ints = {900, 1_000, 1_300, 1_900, 2_500})
    void aPauseIsColdAlthoughTheReportedAverageDeclinesSlowly(int sampleIntervalMillis) throws IOException {
        for (long now = 0; now < 50_000; now += sampleIntervalMillis) {
            long reportsInPause = Math.max(0, now / 1_000 - 10);
            add(now, 10_000 * Math.exp(-reportsInPause / 3.0));
        }
        assertThat(rates(-1).subList(0, 4)).containsOnly(10_000);
        assertThat(rates(10_999)).containsOnly(0);
    }

    @Test
    void newTrafficAppearsAtItsFullRate() throws IOException {
        for (int second = 0; second < 6; second++) {
            add(second * 1_000L, 1_000 * (1 - Math.exp(-second / 3.0)));
        }
        assertThat(rates(-1)).containsExactly(0, 1_000, 1_000, 1_000, 1_000, 1_000);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 100})
    void oneReportWithoutSlotsIsNeitherAPauseNorASpike(int rateOfOtherReplicas) throws IOException {
        add(1_000, 500);
        add(2_000, rateOfOtherReplicas);
        add(3_000, 500);
        assertThat(rates(0)).containsExactly(500, 500, 500);
    }

    @Test
    void aSampleDoesNotCoverTheGapBeforeIt() throws IOException {
        add(1_000, 500);
        add(2_100, 500);
        add(60_000, 20);
        assertThat(samples(0).findValuesAsText("from")).containsExactly("0", "1000", "59000");
        assertThat(rates(0)).containsExactly(500, 500, 20);
    }

    @Test
    void eachResponseStartsWithTheBoundariesAndRepeatsThemOnlyAfterAChange() throws IOException {
        add(1_000, 0, shard(1, 0, 16383));
        add(2_000, 0, shard(1, 0, 16383));
        add(3_000, 0, shard(1, 0, 99), shard(2, 100, 16383));
        assertThat(samples(0).valueStream().map(sample -> sample.path("shards").toString()))
                .containsExactly("[[0,1]]", "", "[[0,1],[100,2]]");
        assertThat(samples(1_000).at("/0/shards")).hasToString("[[0,1]]");
    }

    @Test
    void oldSamplesAreDropped() throws IOException {
        add(1_000, 1);
        add(2_000, 2);
        add(301_500, 3);
        assertThat(samples(0).findValuesAsText("to")).containsExactly("2000", "301500");
    }
}
