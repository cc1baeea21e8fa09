package io.elastickv.embedded.internal.lifecycle.shipping.stored;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.shared.MeetingStore;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Checks which states the log keeps, on a clock that counts minutes. */
final class LogHistoryTest {
    private static final long MINUTE = 60_000;

    private final MemoryPlace place = new MemoryPlace();
    private Retention retention = Retention.of(Duration.ofMinutes(15), 4, null);
    private ShippedLogWriter writer;
    private long now = MINUTE;

    @BeforeEach
    void startALog() throws IOException {
        writer = ShippedLogWriter.open(place, Environment.SYSTEM, () -> {}, false);
        writer.keepHistory();
        writer.restart("c", Map.of(), false, now);
        writeBase(1);
    }

    private void writeBase(long bytes) throws IOException {
        ShippedLogWriter.BaseStart start = writer.beginBase(0);
        place.streams.put(start.name() + "-1", new byte[0]);
        writer.publish(start, new TreeMap<>(Map.of(0, 1)), bytes, now, retention);
    }

    private void passAMinute(boolean writes) throws IOException {
        now += MINUTE;
        if (writes) {
            writer.retainIfDue(now, retention);
            writer.commit(now, Map.of(), List.of());
        }
        if (writer.needOfBase(now, 0, retention) != BaseNeed.NONE) {
            writeBase(1);
        }
        writer.expire(now, retention);
        writer.sweep().run(() -> null);
    }

    @Test
    void theRetentionIsCoveredAndWhatPrecedesAWriteLeavesWithinTheStatedTime() throws IOException {
        Random random = new Random(1);
        Map<Long, List<String>> beforeWrites = new HashMap<>();
        boolean writes = true;
        for (int minute = 0; minute < 5_000; minute++) {
            writes ^= random.nextInt(writes ? 20 : 80) == 0;
            beforeWrites.put(now + MINUTE, writes ? place.streams() : List.of());
            passAMinute(writes);

            assertThat(place.streams()).noneMatch(beforeWrites.getOrDefault(now - 106 * MINUTE, List.of())::contains);
            assertThat(LogExport.open(place).at(Math.max(MINUTE, now - 45 * MINUTE)))
                    .isPresent();
            List<RestorePoint> points = writer.log().points();
            assertThat(points).hasSizeLessThanOrEqualTo(4);
            if (minute >= 15) {
                Set<String> shared = new HashSet<>(place.streams());
                points.forEach(point -> shared.retainAll(writer.log().head.streamsOf(point)));
                assertThat(shared).isEmpty();
            }
        }
    }

    @Test
    void onlyTheDefaultRetentionYieldsToHeavyWrites() throws IOException {
        Retention usual = retention;
        retention = Retention.of(Duration.ofMinutes(15), 4, Duration.ofMinutes(45));
        for (int minute = 0; minute < 12; minute++) {
            passAMinute(true);
            writeBase(200 << 20);
        }
        assertThat(writer.log().head.history.closed).hasSize(12);
        Logger logger = (Logger) LoggerFactory.getLogger(LogHistory.class);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);
        try {
            writer.expire(now, usual);
        } finally {
            logger.detachAppender(log);
        }
        assertThat(writer.log().head.history.closed).hasSize(3);
        assertThat(log.list).singleElement().asString().contains("WARN", "45 minutes", "elastickv.backup.retention");
    }

    @Test
    void aSuccessorKnowsThatTheDataHasShrunk() throws IOException {
        assertThat(writer.needOfBase(now, 100 << 20, retention)).isEqualTo(BaseNeed.NONE);
        writer.settle();
        writer = ShippedLogWriter.open(place, Environment.SYSTEM, () -> {}, false);
        assertThat(writer.needOfBase(now, 50 << 20, retention)).isEqualTo(BaseNeed.SHRUNK);
        writeBase(50 << 20);
        assertThat(writer.needOfBase(now, 50 << 20, retention)).isEqualTo(BaseNeed.NONE);
    }

    @Test
    void theSpareRestoresTheSegmentsThatWereWrittenDuringADamagedBase() throws IOException {
        RestorePoint.Base spare = writer.log().points().getLast().base();
        ShippedLogWriter.BaseStart start = writer.beginBase(0);
        for (int segment = 0; segment < 2; segment++) {
            writer.commit(++now, Map.of(), List.of());
            writer.settle();
        }
        writer.publish(start, new TreeMap<>(Map.of(0, 1)), 1, now, retention);
        long second = start.firstSegment() + 1;
        RestoreChoices choices = new RestoreChoices(writer.log(), true);

        choices.onReached(new RestorePoint(choices.next().base(), second, now - 1));
        choices.onDamage(new DamagedLogException(writer.log().head.segmentName(second), "is missing", null));

        assertThat(choices.next()).isEqualTo(new RestorePoint(spare, second, now - 1));
    }

    @Test
    void aTailRecordThatHasGoneBackIsDamage() throws IOException {
        passAMinute(true);
        MeetingStore.Entry old = place.records.get("log-tail-1");
        passAMinute(true);
        passAMinute(true);
        assertThat(ShippedLog.read(place, Environment.SYSTEM).isCompleteFor("c"))
                .isTrue();
        place.records.put("log-tail-1", old);
        assertThat(ShippedLog.read(place, Environment.SYSTEM).isCompleteFor("c"))
                .isFalse();
    }

    @Test
    void aHeadThatIsOlderThanItsCopyIsDamage() throws IOException {
        MeetingStore.Entry old = place.records.get(LogHead.NAME);
        passAMinute(true);
        writer.settle();
        passAMinute(true);
        place.records.put(LogHead.NAME, old);

        assertThatThrownBy(() -> ShippedLogWriter.openToRestore(place, Environment.SYSTEM, () -> {}, false))
                .hasMessageContaining("'log' is older than its copy");
        assertThat(ShippedLogWriter.openToRestore(place, Environment.SYSTEM, () -> {}, true)
                        .log()
                        .head
                        .millis)
                .isEqualTo(now);
    }

    @Test
    void aClockThatWasFarAheadDoesNotKeepDeletedData() throws IOException {
        now += 1_000_000 * MINUTE;
        for (int minute = 0; minute < 20; minute++) {
            passAMinute(true);
        }
        now -= 1_000_000 * MINUTE;
        List<String> beforeWrite = place.streams();
        for (int minute = 0; minute < 106; minute++) {
            passAMinute(minute == 0);
        }
        assertThat(place.streams()).doesNotContainAnyElementsOf(beforeWrite);
    }
}
