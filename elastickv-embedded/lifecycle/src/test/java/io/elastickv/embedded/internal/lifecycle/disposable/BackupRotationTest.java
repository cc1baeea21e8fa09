package io.elastickv.embedded.internal.lifecycle.disposable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.lifecycle.disposable.ClusterRecord.Instance;
import io.elastickv.embedded.internal.meeting.DirectoryMeetingPlace;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.shared.MeetingStore;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BackupRotationTest {

    private static final Instance SELF = new Instance("0123456789", "a", "127.0.0.1:1", true, true);

    private boolean corrupts = true;

    @Test
    void aFinalBackupCountsOnlyIfItIsReadBackUnchanged(@TempDir Path root) throws IOException {
        MeetingStore place = new DirectoryMeetingPlace(root);
        RecordStore records =
                RecordStore.standalone(Environment.SYSTEM, Stubs.of(MeetingStore.class, (proxy, method, arguments) -> {
                    if (corrupts && method.getName().equals("writeStream")) {
                        byte[] bytes = ((InputStream) arguments[1]).readAllBytes();
                        bytes[0] ^= 1;
                        arguments[1] = new ByteArrayInputStream(bytes);
                    }
                    return method.invoke(place, arguments);
                }));
        records.update(record -> {
            record.start("cluster");
            record.instances.put(SELF.id(), SELF);
        });
        LocalNode node = Stubs.of(
                LocalNode.class,
                (proxy, method, arguments) -> method.getName().equals("self") ? SELF : new Zeros(1, 100));
        BackupRotation rotation = new BackupRotation(
                new LifecycleContext(node, NodeConfig.Deployment.DEFAULT, Environment.SYSTEM, () -> 0, null), records);

        assertThatThrownBy(() -> rotation.writeFinal("cluster", List.of(SELF.id()), Duration.ofMinutes(1)))
                .hasMessageContaining("differs from what was written");
        assertThat(records.read().backups).isEmpty();
        assertThat(records.read().members()).containsExactly(SELF);

        corrupts = false;
        rotation.writeFinal("cluster", List.of(SELF.id()), Duration.ofMinutes(1));
        assertThat(records.read().complete).isTrue();
    }

    private record Zeros(long takenMillis, long length) implements LocalNode.Export {
        @Override
        public InputStream open() {
            return new ByteArrayInputStream(new byte[(int) length]);
        }

        @Override
        public void close() {}
    }
}
