package io.elastickv.embedded.internal.node.base;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class ThrottleTest {

    private long nanos = -5;
    private int done;

    @Test
    void runsTheTaskAtMostOncePerInterval() {
        Throttle seldom = new Throttle(() -> done++, 100, () -> nanos);
        seldom.ask();
        assertThat(done).as("the first time").isEqualTo(1);
        nanos += 99;
        seldom.ask();
        assertThat(done).isEqualTo(1);
        nanos += 1;
        seldom.ask();
        seldom.ask();
        assertThat(done).isEqualTo(2);
    }
}
