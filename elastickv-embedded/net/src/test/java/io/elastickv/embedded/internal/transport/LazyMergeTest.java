package io.elastickv.embedded.internal.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.common.Slowdown;
import java.util.stream.IntStream;
import org.jgroups.ViewId;
import org.jgroups.util.UUID;
import org.junit.jupiter.api.Test;

class LazyMergeTest {

    private boolean complete = true;
    private final Slowdown slowdown = new Slowdown();
    private final LazyMerge merge = new LazyMerge(() -> complete, slowdown);

    private long searchesIn(int turns) {
        return IntStream.range(0, turns).filter(turn -> merge.takesTurn()).count();
    }

    @Test
    void searchesAreRareWhileTheViewIsComplete() {
        assertThat(searchesIn(600)).isEqualTo(3 + 10);
        complete = false;
        assertThat(searchesIn(20)).isEqualTo(20);
    }

    @Test
    void aSlowNodeSearchesLessOften() {
        complete = false;
        Slowdown.Meter loop = slowdown.newMeter();
        for (long second = 0; second < 100; second++) {
            loop.record(1_000_000_000, second * 1_000_000_000);
        }

        assertThat(searchesIn(100)).isEqualTo(100 / Slowdown.MAX_FACTOR);
    }

    @Test
    void aMessageFromAnotherViewTriggersSearches() {
        searchesIn(10);
        UUID other = UUID.randomUUID();
        merge.addInfo(other, new ViewId(other, 1), null, null);
        assertThat(searchesIn(10)).isEqualTo(3);
    }
}
