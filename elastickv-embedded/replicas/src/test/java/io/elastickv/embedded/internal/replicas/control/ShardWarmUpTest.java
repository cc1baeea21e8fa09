package io.elastickv.embedded.internal.replicas.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.NodeConfigs;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class ShardWarmUpTest {

    /**
     * Checks that the warm-up of the split code succeeds. In a real node, a failed warm-up would go unnoticed, except
     * that the first split would take longer.
     */
    @ParameterizedTest
    @EnumSource
    void theWarmUpReadsEveryKeyThatItHasWritten(StorageKind storage, @TempDir Path directory) {
        NodeConfig config = NodeConfigs.of("n1", directory, storage);
        assertThat(ShardWarmUp.rehearse(config)).isEqualTo(1_500);
    }

    @Test
    void theJoinWaitsForTheWarmUpAndFollowsEvenIfTheWarmUpFails() {
        List<Runnable> queued = new ArrayList<>();
        List<String> events = new ArrayList<>();
        Runnable failing = () -> {
            events.add("warm-up");
            throw new OutOfMemoryError("no room for the scratch shard");
        };

        ShardWarmUp.runBefore(failing, queued::add, () -> events.add("join"));
        assertThat(events).isEmpty();

        assertThatThrownBy(queued.get(0)::run).isInstanceOf(OutOfMemoryError.class);
        assertThat(events).containsExactly("warm-up", "join");
    }
}
