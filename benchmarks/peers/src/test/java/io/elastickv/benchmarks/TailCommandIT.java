package io.elastickv.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** Runs a small version of the benchmark to check that it works. The speed is not checked. */
@Tag("extended")
@Timeout(240)
class TailCommandIT {

    @Test
    void everyStoreAndTheFloorHaveARowAndABar(@TempDir Path directory) {
        Path plot = directory.resolve("tail.svg");
        StringWriter out = new StringWriter();

        int exitCode = new CommandLine(new TailCommand())
                .setOut(new PrintWriter(out))
                .execute(
                        "--megabytes=1",
                        "--rate=100",
                        "--warmup=1",
                        "--seconds=1",
                        "--rounds=1",
                        "--plot=" + plot,
                        "--data=" + directory);

        assertThat(exitCode).isZero();
        assertThat(out.toString()).containsPattern("\\| Elastickv .* \\| 0 \\|");
        for (String title : new String[] {"Elastickv", "RheaKV", "Hazelcast", "Floor"}) {
            assertThat(out.toString()).containsPattern("\\| " + title + "( \\| [1-9][^|]*){4} \\|");
            assertThat(plot).content().contains(title);
        }
    }
}
