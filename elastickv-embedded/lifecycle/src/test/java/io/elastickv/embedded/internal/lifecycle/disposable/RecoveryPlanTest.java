package io.elastickv.embedded.internal.lifecycle.disposable;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.lifecycle.disposable.RecoveryPlan.Evidence;
import io.elastickv.embedded.internal.lifecycle.disposable.RecoveryPlan.Need;
import io.elastickv.embedded.internal.lifecycle.disposable.SurvivorReport.Fitness;
import io.elastickv.embedded.internal.lifecycle.disposable.SurvivorReport.Replica;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.Position;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.raft.EntryId;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.core.model.Candidacy;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.core.model.Pair;
import io.elastickv.embedded.internal.replicas.replica.Rebuild;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the proof for one group, also with more instances than {@link RecoveryModelTest} has. */
class RecoveryPlanTest {
    private static final int SHARD = 0;

    private final ClusterRecord record = new ClusterRecord();

    /**
     * Each letter is a voter, and a star means that the configuration waits. The committed configuration is entry 1
     * with version 1, and the next one is entry 2. A survivor's digit is its last index, and "?" means a lost tail.
     */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # committed | next | shipped | survivors | judgment
            abc    |        | 1 | b1 c3    | elects
            abcde  |        | 1 | c1 d1 e1 | elects
            abc    |        | 1 | c3       | loss from c
            abcd   |        | 1 | c3 d4    | loss from d
            abc    |        | 3 | c1       | loss from log
            ab     |        | 1 | b3       | proven from b
            ab     |        | 1 | b3?      | loss from b
            ab     |        | 1 | c3       | loss from c
            abc*   |        | 3 | c3       | proven from c
            abc*   |        | 3 | c1       | proven from log
            abcde* |        | 3 | d4 e4    | proven from de
            abc    | ab     | 1 | b2 c1    | proven from b
            abc    | ab     | 1 | b2       | loss from b
            abc    | ab     | 2 | b2       | proven from b
            a*     | ab     | 2 | b2       | proven from b
            ab     | a*     | 1 | b2       | proven from b
            ab     | a      | 1 | b2       | loss from b
            ab     | abc    | 1 | b2       | loss from b
            abc    | abcd*  | 1 | b2 c2    | proven from bc
            abc    | abcd*  | 2 | b2 c1    | proven from b
            abc    | abcd   | 1 | b2 c2    | loss from bc
            abc*   | ab     | 2 | c1       | loss from log
            """)
    void aGroupIsProvenByItsMarkOrItsSurvivors(
            String committed, String next, int shipped, String survivors, String judgment) {
        assertThat(judgment(plan(committed, next, shipped, survivors, true, Set.of())))
                .isEqualTo(judgment);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # winner, loser and learners | changing | winner waits | survivors | judgment
            ba  | false | false | b1    | elects
            ab  | false | false | b1    | loss from b
            ab  | false | true  | b1    | proven from b
            abc | false | true  | b1    | proven from b
            ab  | true  | false | b1    | loss from b
            ab  | true  | true  | b1    | proven from b
            abc | true  | true  | b1    | loss from b
            abc | true  | true  | b1 c3 | proven from c
            """)
    void aLostWinnerMustHaveNeededTheLogOrASurvivor(
            String members, boolean changing, boolean waits, String survivors, String judgment) {
        List<String> ids = configuration(1, members).voters();
        record.verdicts = record.verdicts.claim(SHARD, new Pair(1, ids.get(0), ids.get(1), Set.copyOf(ids), changing));

        assertThat(judgment(plan("ab", null, 1, survivors, true, waits ? Set.of(ids.get(0)) : Set.of())))
                .isEqualTo(judgment);
    }

    @Test
    void aLogWithoutABaseIsNoSource() {
        assertThat(judgment(plan("abc*", null, 3, "c1", false, Set.of()))).isEqualTo("loss from c");
    }

    @Test
    void anUnreadableLogIsNoSource() {
        record.unreadable.add(SHARD);

        assertThat(judgment(plan("abc*", null, 3, "c1", true, Set.of()))).isEqualTo("loss from c");
    }

    @Test
    void anAssignmentLastsUntilItsHostIsAbsent() {
        record.dismissed.addAll(List.of("a", "b"));
        record.rebuilds.put(SHARD, new Rebuild(SHARD, 500, 700, "d", true, false));
        assertThat(judgment(plan("abc*", null, 3, "c1 d1", true, Set.of()))).isEqualTo("elects");

        RecoveryPlan plan = plan("abc*", null, 3, "c1", true, Set.of());

        assertThat(plan.absent).containsExactly("d");
        assertThat(plan.needs.get(0).version()).isGreaterThan(500);
        assertThat(plan.needs.get(0).term()).isGreaterThan(700);
    }

    private RecoveryPlan plan(
            String committed,
            String next,
            int shipped,
            String survivors,
            boolean restorable,
            Set<String> waitingAlone) {
        Configuration first = configuration(1, committed);
        Configuration second = next == null ? first : configuration(2, next);
        List<SurvivorReport> reports = new ArrayList<>();
        for (String survivor : survivors.split(" ")) {
            String id = survivor.substring(0, 1);
            int last = survivor.charAt(1) - '0';
            boolean intact = !survivor.endsWith("?");
            Configuration latest = last < 2 ? first : second;
            boolean pending = first.voters().size() == 2 && !first.hasSameVoters(latest);
            Candidacy candidacy =
                    new Candidacy(MemberId.of(id, id), 1, 1, last, intact, intact, intact, first, latest, pending);
            Replica replica = new Replica(candidacy, false, true, last >= shipped, false, 1);
            reports.add(new SurvivorReport(
                    id, Fitness.STAYING, 1, Map.of(SHARD, replica), Map.of(), Set.of(), Set.of(), Set.of()));
        }
        Configuration inLog = shipped < 2 ? first : second;
        Position position = new Position(new EntryId(shipped, 1, inLog.version()), inLog.waits());
        return new RecoveryPlan(
                record, new Evidence(reports, Set.of(), Set.of(), Map.of(SHARD, position), restorable, waitingAlone));
    }

    private static Configuration configuration(long version, String voters) {
        List<String> ids = Stream.of(voters.replace("*", "").split(""))
                .map(id -> MemberId.of(id, id))
                .toList();
        return new Configuration(version, ids, List.of(), voters.endsWith("*"));
    }

    private static String judgment(RecoveryPlan plan) {
        if (plan.pending.contains(SHARD)) {
            return "elects";
        }
        Need need = plan.needs.get(0);
        return (need.proven() ? "proven" : "loss") + " from "
                + (need.holders().isEmpty() && need.inLog() ? "log" : String.join("", need.holders()));
    }

    @ParameterizedTest
    @CsvSource({"true, true, false", "false, true, true", "true, false, true"})
    void aShardWithoutReplicasHasEndedIfACompleteLogLacksIt(boolean marked, boolean restorable, boolean isLost) {
        int merged = 1;
        EntryId last = new EntryId(1, 1, 1);
        SurvivorReport report = new SurvivorReport(
                "b".repeat(32),
                Fitness.STAYING,
                0,
                Map.of(),
                Map.of(merged, Configuration.of(List.of("a@aaaaaaaa"))),
                Set.of(),
                Set.of(),
                Set.of());
        Map<Integer, Position> log = Map.of(SHARD, new Position(last, marked), Catalog.GROUP, new Position(last, true));
        RecoveryPlan plan =
                new RecoveryPlan(record, new Evidence(List.of(report), Set.of(), Set.of(), log, restorable, Set.of()));
        assertThat(plan.needs.stream().anyMatch(need -> need.group() == merged)).isEqualTo(isLost);
    }
}
