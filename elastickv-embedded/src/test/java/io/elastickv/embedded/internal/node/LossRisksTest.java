package io.elastickv.embedded.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.node.LossRisks.Group;
import io.elastickv.embedded.internal.node.LossRisks.Help;
import io.elastickv.embedded.internal.node.LossRisks.Voter;
import io.elastickv.embedded.internal.node.base.Location;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class LossRisksTest {

    /** Each voter is written as {@code zone/machine}, or as a hyphen if the voter is unreachable. */
    private static Group group(String voters, Help help, boolean waits) {
        List<Voter> present = Stream.of(voters.split(" "))
                .filter(voter -> !voter.equals("-"))
                .map(voter -> voter.split("/", -1))
                .map(names -> new Voter("n", new Location(names[0], names[1]), help))
                .toList();
        return new Group("shard 0", voters.split(" ").length, present, waits);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            a/1 b/2 c/3,       NONE,          false, safe,                 safe
            a/1 b/2 b/3,       NONE,          false, safe,                 zone b has 2 of 3
            a/1 a/2 a/3,       NONE,          false, safe,                 No second zone
            /1 /2 /2,          LOG_AND_PAIRS, false, ALWAYS,               No second zone
            /1 /1 /1,          LOG_AND_PAIRS, true,  safe,                 No second zone
            a/1,               LOG,           true,  safe,                 safe
            a/1 b/2 b/2,       NONE,          true,  machine 2 has 2 of 3, zone b has 2 of 3
            a/1 b/2,           LOG_AND_PAIRS, false, safe,                 safe
            a/1 b/2,           LOG,           false, has 1 of 2,           has 1 of 2
            a/1 b/2,           NONE,          false, has 1 of 2,           has 1 of 2
            a/1 -,             LOG_AND_PAIRS, false, only 1 of 2,          only 1 of 2
            a/1 b/2 -,         LOG_AND_PAIRS, false, only 2 of 3,          only 2 of 3
            a/1 b/2 c/3 c/4 -, NONE,          false, safe,                 only 4 of 5
            a/1 b/2 c/,        NONE,          false, Upgrade the node,     safe
            a/1 b/2 /3,        NONE,          false, safe,                 Set zone on every node
            - - -,             LOG_AND_PAIRS, true,  only 0 of 3,          only 0 of 3
            """)
    void theRisksFollowFromTheVoters(String voters, Help help, boolean waits, String machine, String zone) {
        LossRisks risks = new LossRisks(List.of(group(voters, help, waits)), true);

        assertThat(risks.ofMachine().orElse("safe")).contains(machine);
        assertThat(risks.ofZone().orElse("safe")).contains(zone);
    }

    @Test
    void beforeTheUpgradeTheLogHelpsOnlyIfAllGroupsWait() {
        Group alone = group("/1", Help.LOG_AND_PAIRS, true);
        Group pair = group("/1 /2", Help.LOG_AND_PAIRS, false);

        assertThat(new LossRisks(List.of(pair, alone), true).ofMachine()).isEmpty();
        assertThat(new LossRisks(List.of(alone, alone), false).ofMachine()).isEmpty();
        assertThat(new LossRisks(List.of(pair, alone), false).ofMachine().orElseThrow())
                .contains("cluster version 6");
    }

    @Test
    void aClusterThatHasNotFormedIsNotSafe() {
        LossRisks risks = new LossRisks(List.of(), true);

        assertThat(risks.ofMachine()).isPresent().isEqualTo(risks.ofZone());
    }
}
