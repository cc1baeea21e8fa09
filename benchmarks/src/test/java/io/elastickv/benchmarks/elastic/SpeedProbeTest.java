package io.elastickv.benchmarks.elastic;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.benchmarks.elastic.SpeedProbe.Sample;
import java.util.List;
import org.junit.jupiter.api.Test;

class SpeedProbeTest {

    @Test
    void theMeanSpeedUsesOnlyTheMeasurableSamplesOfTheInterval() {
        List<Sample> samples = List.of(
                new Sample(9, 1),
                new Sample(10, 500_000),
                new Sample(12, 0),
                new Sample(15, 1_000_000),
                new Sample(20, 1));
        assertThat(SpeedProbe.meanSpeed(samples, 10, 20)).isEqualTo(1_500);
        assertThat(SpeedProbe.meanSpeed(samples, 30, 40)).isNaN();
    }
}
