package io.elastickv.embedded.internal.storage.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.lang.ref.Reference;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class ChronicleCleanerTest {

    @Test
    void creatingAMapReleasesOnlyTheMapsThatAreGarbage() {
        AtomicInteger abandoned = new AtomicInteger();
        AtomicInteger used = new AtomicInteger();
        Object usedMap = new Object();
        ChronicleCleaner.createCleaner(new Object(), abandoned::incrementAndGet);
        var cleaner = ChronicleCleaner.createCleaner(usedMap, used::incrementAndGet);

        await().until(() -> {
            System.gc();
            ChronicleCleaner.createCleaner(new Object(), () -> {}).clean();
            return abandoned.get() == 1;
        });
        assertThat(used).hasValue(0);

        cleaner.clean();
        cleaner.clean();
        assertThat(used).hasValue(1);
        Reference.reachabilityFence(usedMap);
    }
}
