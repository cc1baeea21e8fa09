package io.elastickv.benchmarks.measure;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.DoubleStream;
import org.junit.jupiter.api.Test;

class SamplesTest {

    @Test
    void theMedianIsTheMiddleOneOrBetweenTheTwo() {
        Samples samples = new Samples();
        DoubleStream.of(9_000, 10, 20).forEach(samples::add);
        assertThat(samples).hasToString("20 (10-9,000)");
        samples.add(30);
        assertThat(samples.median()).isEqualTo(25);
    }
}
