package io.elastickv.embedded.internal.placement.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.placement.plan.model.DataSize;
import io.elastickv.embedded.internal.placement.plan.model.Loads;
import io.elastickv.embedded.internal.placement.plan.model.MemoryRoom;
import io.elastickv.embedded.internal.placement.plan.model.MemoryRoom.Pool;
import io.elastickv.embedded.internal.placement.plan.model.MemoryView;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;

class MemoryShortageTest {

    private static final int ROUNDS_PER_MINUTE = (int) (60_000 / DriverRig.TICK_MILLIS);

    private final DriverRig rig = DriverRig.of(4, 4);

    /** Gives every shard 1,000 bytes and every node the same free memory. */
    private void setFreeBytes(long freeBytes) {
        Map<Integer, DataSize> footprints = new HashMap<>();
        for (int shard = 0; shard < 4; shard++) {
            footprints.put(shard, new DataSize(0, 1_000, 0));
        }
        Map<String, MemoryView.Node> nodes = new HashMap<>();
        MemoryRoom room = new MemoryRoom(false, new Pool(freeBytes, 10_000), Pool.UNLIMITED);
        rig.world.up.keySet().forEach(node -> nodes.put(node, new MemoryView.Node(room, footprints.keySet())));
        rig.world.loads = Loads.NONE.with(new MemoryView(nodes, footprints));
    }

    @Test
    void aBlockedRepairWarnsOnceAMinuteAndResumes() {
        setFreeBytes(500);
        String dead = rig.world.up.lastKey();
        rig.world.kill(dead);
        long graceMinutes = rig.settings.planning().graceMillis() / 60_000;
        rig.rounds((int) (graceMinutes + 2) * ROUNDS_PER_MINUTE + ROUNDS_PER_MINUTE / 2);
        assertThat(rig.warnings)
                .hasSize(3)
                .allSatisfy(warning -> assertThat(warning)
                        .contains("stays under-replicated", "needs 1312 B of heap and has 500 B free", "3 shards"));

        setFreeBytes(5_000);
        rig.rounds(ROUNDS_PER_MINUTE);
        assertThat(rig.world.groups.values()).noneMatch(group -> group.replicas.containsKey(dead));
        assertThat(rig.warnings).hasSize(3);
    }

    @Test
    void requestsThatNeedMoreMemoryThanThereIsAreRefused() {
        setFreeBytes(500);
        rig.round();
        String from = rig.world.up.firstKey();
        String to = rig.world.up.lastKey();
        assertThat(rig.refused(new PlacementRequest.Move(0, from, to))).contains("not enough free memory: node " + to);
        assertThat(rig.refused(new PlacementRequest.Merge(0, 1))).contains("not enough free memory");
        setFreeBytes(5_000);
        assertThat(rig.request(new PlacementRequest.Move(0, from, to))).isPositive();
    }
}
