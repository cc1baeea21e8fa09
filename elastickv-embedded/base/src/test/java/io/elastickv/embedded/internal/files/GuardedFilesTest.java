package io.elastickv.embedded.internal.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class GuardedFilesTest {

    /**
     * A sync that has completed must be reported as successful, even if the heap runs out directly afterwards. The
     * log's writer cannot learn the result later, so a reported failure would force the writer to stop.
     */
    @Test
    void whatIsSyncedCountsAlthoughTheHeapWasFullAfterwards() throws IOException {
        AtomicInteger checks = new AtomicInteger();
        AtomicInteger full = new AtomicInteger();
        NodeFiles files = new GuardedFiles(
                new FaultyFiles(),
                () -> {
                    checks.incrementAndGet();
                    if (full.getAndDecrement() > 0) {
                        throw new OutOfMemoryError("Java heap space");
                    }
                },
                () -> {});
        Path directory = Path.of("data");
        files.createDirectories(directory);
        try (NodeFiles.NodeFile file = files.openForWriting(directory.resolve("file"))) {
            file.write(ByteBuffer.wrap(new byte[10]), 0);
            checks.set(0);
            full.set(2);
            file.force(false);
        }
        assertThat(checks).hasValue(3);
    }
}
