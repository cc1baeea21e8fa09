package io.elastickv.embedded.internal.routing;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.elastickv.embedded.internal.shared.WaitCause;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class SlowCallsTest {

    private static final long MILLI = 1_000_000;

    private final AtomicLong clock = new AtomicLong();
    private final SlowCalls calls = new SlowCalls("n1", () -> null, clock::get, () -> true);

    @Test
    void aCauseIsLoggedAgainOnlyAfterAPauseOrForAMuchSlowerCall() {
        Logger logger = (Logger) LoggerFactory.getLogger("io.elastickv.slow");
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.setLevel(Level.INFO);
        logger.addAppender(log);
        try {
            LongStream.of(149, 200, 201, 399, 2_700, 300).forEach(millis -> call(WaitCause.DISK, millis));
            call(WaitCause.LOCK, 160);
            call(WaitCause.OTHER, 999);
            clock.addAndGet(30_000 * MILLI);
            call(WaitCause.DISK, 170);
        } finally {
            logger.detachAppender(log);
            logger.setLevel(null);
        }
        assertThat(log.list)
                .extracting(line -> line.getFormattedMessage().replaceAll(".* took (\\d+) ms.*", "$1"))
                .containsExactly("200", "2700", "160", "170");
    }

    @Test
    void aWaitForTheFirstLeaderIsLoggedOnlyIfTheStartTakesLong() {
        Logger logger = (Logger) LoggerFactory.getLogger("io.elastickv.slow");
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.setLevel(Level.INFO);
        logger.addAppender(log);
        try {
            call(WaitCause.LEADER, 700);
            call(WaitCause.MEETING_PLACE, 300);
            call(WaitCause.LEADER, 40_000);
        } finally {
            logger.detachAppender(log);
            logger.setLevel(null);
        }
        assertThat(log.list).singleElement().asString().contains("took 40000 ms");
    }

    @Test
    void probesAreLimitedPerSecond() {
        assertThat(LongStream.range(0, 1_000)
                        .filter(millis -> calls.takeProbe(millis * MILLI))
                        .count())
                .isEqualTo(64);
    }

    @Test
    void theLongestCauseCountsAndALateAnswerCorrectsTheHistory() {
        WaitHistory history = new WaitHistory();
        history.add(WaitCause.LEASE_HOLDER, 0, 500);
        history.add(WaitCause.LEADER, 300, 1_000);
        assertThat(history.mainCause(0, 400, WaitCause.OTHER)).isEqualTo(WaitCause.LEASE_HOLDER);
        assertThat(history.mainCause(0, 1_000, WaitCause.OTHER)).isEqualTo(WaitCause.LEADER);
        assertThat(history.mainCause(0, 9_000, WaitCause.LOCK)).isEqualTo(WaitCause.LOCK);
        history.add(WaitCause.DISK, 300, 1_000);
        assertThat(history.mainCause(0, 1_000, WaitCause.OTHER)).isEqualTo(WaitCause.DISK);
    }

    private void call(WaitCause cause, long millis) {
        SlowCalls.Measurement call = calls.begin("a call", SlowCalls.ANY_SLOT);
        clock.addAndGet(millis * MILLI);
        call.end(cause);
    }
}
