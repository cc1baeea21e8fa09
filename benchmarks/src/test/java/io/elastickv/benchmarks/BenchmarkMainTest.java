package io.elastickv.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

class BenchmarkMainTest {

    @ParameterizedTest
    @CsvSource(
            quoteCharacter = '"',
            value = {
                "--seconds 0,--seconds 0: must be within 1-3600",
                "--outstanding 0,--outstanding 0: must be within",
                "--ops frob,'frob' is not a valid choice",
                "--load 0,--load 0: must be within",
                "--idle --tls,choose one of them",
                "--contention frob,'frob'",
                "--contention --services,choose one of them",
                "--contention lock --seconds 0,--seconds 0: must be within",
                "--frob,Unknown option",
                "elastic hot-shard --spread-load never,'never' is not a valid choice",
                "elastic hot-shard --warm -1,--warm -1: must be at least 0",
                "elastic hot-shard --keys frob,'frob' is not a valid choice",
                "elastic hot-shard --keys-count 0,--keys-count 0: must be at least 1",
                "elastic moving-hot-spot --dwell 0,--dwell 0: must be at least 1",
                "elastic speedup --sizes 0,--sizes 0: must be at least 1",
                "elastic join --plot no-such-directory/a.svg,must be a file in an existing directory",
                "eviction --patterns frob,'frob' is not a valid choice",
                "storage --sizes 10,--sizes 10: must be within",
                "storage --rows frob,'frob' is not a valid choice",
                "storage-limits --percent 0,--percent 0: must be within",
            })
    void wrongOptionsAreNamed(String arguments, String message) {
        StringWriter err = new StringWriter();
        CommandLine line = BenchmarkMain.commandLine(new BenchmarkMain()).setErr(new PrintWriter(err));
        assertThat(line.execute(arguments.split(" "))).isEqualTo(CommandLine.ExitCode.USAGE);
        assertThat(err.toString()).contains(message);
    }
}
