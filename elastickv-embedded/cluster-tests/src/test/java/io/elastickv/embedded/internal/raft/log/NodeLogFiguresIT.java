package io.elastickv.embedded.internal.raft.log;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs {@link NodeLogBenchmark} from Maven. {@code -Delastickv.benchmark.directory=DIR} selects the disk. */
final class NodeLogFiguresIT {

    @Test
    @Tag("soak")
    void compareTheLogWithAPlainLoop() throws Exception {
        NodeLogBenchmark.main(new String[] {System.getProperty("elastickv.benchmark.directory", "target")});
    }
}
