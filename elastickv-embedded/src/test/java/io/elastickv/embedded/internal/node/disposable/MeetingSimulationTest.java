package io.elastickv.embedded.internal.node.disposable;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.elastickv.embedded.SeedCount;
import io.elastickv.embedded.internal.node.disposable.MeetingSimulation.Bug;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/**
 * Runs the {@link MeetingSimulation}. {@code -Dsim.meeting.seeds} and {@code -Dsim.first} select the seeds, and
 * {@code -Dsim.seed} runs one seed and prints its events.
 */
@Tag("simulation")
class MeetingSimulationTest {

    private static final int SEEDS_PER_BUG = 1_000;

    private final Logger logger = (Logger) LoggerFactory.getLogger(MeetingLoop.class.getPackageName());
    private final ListAppender<ILoggingEvent> errors = new ListAppender<>();

    @BeforeEach
    void collectErrors() {
        errors.start();
        logger.addAppender(errors);
        logger.setAdditive(false);
        logger.setLevel(Level.ERROR);
    }

    @AfterEach
    void restoreLogging() {
        logger.detachAppender(errors);
        logger.setAdditive(true);
        logger.setLevel(null);
    }

    @Test
    @Tag(SeedCount.TAG)
    void theInvariantsHoldAndTheClusterSettles() {
        Long only = Long.getLong("sim.seed");
        long first = only != null ? only : Long.getLong("sim.first", 0);
        long seeds = only != null ? 1 : SeedCount.of("sim.meeting.seeds", 200);

        List<String> violations = LongStream.range(first, first + seeds)
                .parallel()
                .mapToObj(seed -> violation(seed, only != null))
                .filter(Objects::nonNull)
                .toList();

        assertThat(violations).isEmpty();
        assertThat(errors.list).isEmpty();
    }

    private static String violation(long seed, boolean traced) {
        String violation = new MeetingSimulation(seed, Bug.NONE, traced ? System.out::println : null).run();
        if (violation == null) {
            return null;
        }
        String line = "-Dsim.seed=" + seed + ": " + violation;
        System.out.println(line);
        return line;
    }

    @Test
    void aSeedDeterminesAllEvents() {
        for (long seed = 0; seed < 3; seed++) {
            List<String> once = new ArrayList<>();
            List<String> again = new ArrayList<>();

            new MeetingSimulation(seed, Bug.NONE, once::add).run();
            new MeetingSimulation(seed, Bug.NONE, again::add).run();

            assertThat(again).hasSizeGreaterThan(20).isEqualTo(once);
        }
    }

    @Test
    void findsAMeetingPlaceThatDoesNotCompare() {
        assertFound(Bug.PLACE_DOES_NOT_COMPARE, ModelChecks.RECORD_GOES_BACK);
    }

    @Test
    void findsANodeThatIgnoresTheFence() {
        assertFound(Bug.NODE_IGNORES_THE_FENCE, ModelChecks.TWO_CLUSTERS);
    }

    @Test
    void findsANodeThatSealsBeforeItsWritesHaveEnded() {
        assertFound(Bug.NODE_SEALS_BEFORE_ITS_WRITES_END, ModelChecks.LOST_WRITE);
    }

    @Test
    void findsAVoterThatContinuesWithoutAVerdict() {
        assertFound(Bug.VOTER_NEEDS_NO_VERDICT, ModelChecks.LOST_WRITE);
    }

    private static void assertFound(Bug bug, String invariant) {
        long seed = LongStream.range(0, SEEDS_PER_BUG)
                .filter(one -> String.valueOf(new MeetingSimulation(one, bug, null).run())
                        .startsWith(invariant))
                .findFirst()
                .orElseThrow(() -> new AssertionError("no seed finds " + bug));

        System.out.println("Seed " + seed + " finds " + bug + ": " + invariant);
        assertThat(new MeetingSimulation(seed, Bug.NONE, null).run()).isNull();
    }
}
