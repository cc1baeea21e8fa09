package io.elastickv.embedded.internal.lifecycle.disposable;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.lifecycle.disposable.ClusterRecord.Instance;
import io.elastickv.embedded.internal.lifecycle.disposable.LocalNode.NodeView;
import io.elastickv.embedded.internal.lifecycle.disposable.Silence.Length;
import io.elastickv.embedded.internal.meeting.DirectoryMeetingPlace;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RollCallTest {

    private static final long SECOND = 1_000_000_000L;

    private long nanos;

    @Test
    void theNextProcessContinuesTheRollCallOfAProcessThatHasCrashed(@TempDir Path root) throws IOException {
        RecordStore records = RecordStore.standalone(Environment.SYSTEM, new DirectoryMeetingPlace(root));
        NodeView alone = new NodeView("", false, Map.of(), Set.of(), Map.of(), Set.of(), false, true);
        Instance crashed = new Instance("1", "crashed", "host:1", true, true);
        records.update(record -> record.instances.put(crashed.id(), crashed));

        List<Instance> silent = List.of();
        for (int process = 0; process < 6 && silent.isEmpty(); process++) {
            RollCall rollCall = new RollCall(nanos);
            for (int second = 0; second < 5 && silent.isEmpty(); second++) {
                nanos += SECOND;
                ClusterRecord record = records.read();
                records.update(rollCall.maintain(record, alone, true, nanos).orElse(unchanged -> {}));
                silent = rollCall.silence().silent(record, Length.FULL);
            }
        }

        assertThat(silent).containsExactly(crashed);
        assertThat(nanos).isGreaterThan(RecoveryTimes.ROLL_CALL_NANOS);
    }

    @Test
    void noProgressIsHandedOnWhileAMemberIsReachableButCannotAnswer(@TempDir Path root) throws IOException {
        RecordStore records = RecordStore.standalone(Environment.SYSTEM, new DirectoryMeetingPlace(root));
        NodeView connected = new NodeView("", false, Map.of(), Set.of(), Map.of(), Set.of("blind"), false, true);
        records.update(record -> {
            record.instances.put("1", new Instance("1", "blind", "host:1", true, true));
            record.openRollCall();
            record.watchedSeconds = 3;
        });
        RollCall rollCall = new RollCall(nanos);

        for (int second = 0; second < 20; second++) {
            nanos += SECOND;
            records.update(
                    rollCall.maintain(records.read(), connected, true, nanos).orElse(unchanged -> {}));
        }

        assertThat(records.read().watchedSeconds).isZero();
    }

    @Test
    void anOutageOfTheMeetingPlaceDoesNotMakeAnInstanceSilent() throws IOException {
        RollCall rollCall = new RollCall(nanos);
        NodeView alone = new NodeView("", false, Map.of(), Set.of(), Map.of(), Set.of(), false, true);
        Instance other = new Instance("1", "other", "host:1", true, true);
        ClusterRecord record = new ClusterRecord();
        record.instances.put(other.id(), other);
        record.openRollCall();
        nanos += 60 * SECOND;
        rollCall.maintain(record, alone, true, nanos);

        nanos += 20 * SECOND;
        for (int seconds = 0; seconds < 12; seconds++) {
            rollCall.maintain(record, alone, true, nanos);
            assertThat(rollCall.silence().silent(record, Length.FULL)).isEmpty();
            nanos += SECOND;
        }

        rollCall.maintain(record, alone, true, nanos);
        assertThat(rollCall.silence().silent(record, Length.FULL)).containsExactly(other);
    }

    @Test
    void anAnswerFromBeforeTheCrashDoesNotDelayTheTakeover() {
        RollCall rollCall = new RollCall(nanos);
        NodeView alone = new NodeView("", false, Map.of(), Set.of(), Map.of(), Set.of(), false, true);
        Instance crashed = new Instance("1", "crashed", "host:1", true, true);
        ClusterRecord record = new ClusterRecord();
        record.instances.put(crashed.id(), crashed);
        record.openRollCall();
        record.answered.add(crashed.id());

        for (int second = 0; second < 10; second++) {
            nanos += SECOND;
            record.revision++;
            rollCall.maintain(record, alone, true, nanos).ifPresent(change -> change.accept(record));
        }

        assertThat(rollCall.silence().silent(record, Length.STRICT)).containsExactly(crashed);
    }
}
