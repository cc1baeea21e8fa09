package io.elastickv.embedded.internal.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.shard.meter.LoadMeter;
import org.junit.jupiter.api.Test;

class LoadTotalsTest {

    private static final byte[] KEY = {1};

    /**
     * Load counters must never decrease. A monitoring system interprets a decrease as a restart, and would then report
     * a false burst of load.
     */
    @Test
    void totalsDoNotDecreaseWhenSlotsLeaveTheShard() {
        LoadMeter meter = new LoadMeter(0, 99);
        meter.read(10, KEY, 1_000);
        meter.read(60, KEY, 1_000);
        meter.wrote(30, KEY);
        meter.wrote(60, KEY);
        meter.wrote(90, KEY);

        meter.split(50);
        meter.cover(0, 19);
        meter.read(10, KEY, 1_000);
        meter.wrote(10, KEY);

        assertThat(meter.totalReads()).isEqualTo(3);
        assertThat(meter.totalWrites()).isEqualTo(4);
    }
}
