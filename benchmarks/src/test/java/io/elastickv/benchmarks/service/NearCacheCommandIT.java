package io.elastickv.benchmarks.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

@Tag("extended")
class NearCacheCommandIT {
    @Test
    void printsARowForEachCall() {
        StringWriter out = new StringWriter();
        int exit = new CommandLine(new NearCacheCommand())
                .setOut(new PrintWriter(out))
                .execute("--threads=2", "--keys=10", "--rounds=1", "--millis=1");
        assertThat(exit).isZero();
        assertThat(out.toString().lines().filter(line -> line.contains("| 2 |")))
                .hasSize(3);
    }
}
