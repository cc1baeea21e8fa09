package io.elastickv.embedded.internal.node.base;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ExposureTest {

    /** A voter is {@code zone/machine}, or {@code leaves}. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # voters                  | waits | waits if zones count
            a/1                       | true  | true
            /                         | true  | true
            a/1 a/1                   | true  | true
            a/1 b/1                   | true  | true
            a/1 a/2                   | false | true
            a/1 b/2                   | false | false
            / /                       | false | false
            a/1 leaves                | true  | true
            leaves leaves             | true  | true
            a/1 a/1 b/2               | true  | true
            a/1 a/2 b/3               | false | true
            a/1 b/2 c/3               | false | false
            a/1 / /                   | false | false
            a/1 b/2 leaves            | true  | true
            a/1 a/1 b/2 c/3           | true  | true
            a/1 a/2 b/3 c/4           | false | true
            a/1 b/2 c/3 d/4           | false | false
            a/1 b/2 c/3 leaves        | true  | true
            a/1 a/1 b/2 b/2 c/3       | false | false
            a/1 a/2 a/3 b/4 c/5       | false | true
            a/1 a/2 b/3 c/4 leaves    | false | true
            a/1 b/2 c/3 leaves leaves | true  | true
            """)
    void aGroupWaitsIfOneLossLeavesTooFewVoters(String voters, boolean waits, boolean waitsIfZonesCount) {
        List<Location> staying = Stream.of(voters.split(" "))
                .filter(voter -> !voter.equals("leaves"))
                .map(voter -> voter.split("/", -1))
                .map(names -> new Location(names[0], names[1]))
                .toList();
        Exposure exposure = new Exposure(voters.split(" ").length, staying);

        assertThat(exposure.mustWait(false)).isEqualTo(waits);
        assertThat(exposure.mustWait(true)).isEqualTo(waitsIfZonesCount);
    }
}
