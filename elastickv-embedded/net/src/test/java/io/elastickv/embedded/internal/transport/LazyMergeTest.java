package io.elastickv.embedded.internal.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.jgroups.ViewId;
import org.jgroups.util.UUID;
import org.junit.jupiter.api.Test;

class LazyMergeTest {

    private boolean complete = true;
    private final LazyMerge merge = new LazyMerge(() -> complete);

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
    void aMessageFromAnotherViewTriggersSearches() {
        searchesIn(10);
        UUID other = UUID.randomUUID();
        merge.addInfo(other, new ViewId(other, 1), null, null);
        assertThat(searchesIn(10)).isEqualTo(3);
    }
}
