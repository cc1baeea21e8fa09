package io.elastickv.embedded.internal.storage.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.lang.ref.Reference;
import org.junit.jupiter.api.Test;

class StoredBytesTest {
    private final StoredBytes stored = new StoredBytes();

    @Test
    void theTotalFollowsEveryKindOfChange() {
        StoredBytes.Account first = stored.open();
        StoredBytes.Account second = stored.open();

        first.add(100);
        second.add(50);
        first.set(30);
        assertThat(stored.total()).isEqualTo(80);

        second.clear();
        assertThat(stored.total()).isEqualTo(first.bytes()).isEqualTo(30);
    }

    @Test
    void theBytesOfAnAbandonedAccountLeaveTheTotal() {
        StoredBytes.Account kept = stored.open();
        kept.add(1);
        stored.open().add(100);

        await().until(() -> {
            System.gc();
            return stored.total() == 1;
        });
        Reference.reachabilityFence(kept);
    }
}
