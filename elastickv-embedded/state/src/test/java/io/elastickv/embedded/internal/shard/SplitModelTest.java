package io.elastickv.embedded.internal.shard;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.SeedCount;
import io.elastickv.embedded.internal.storage.checkpoint.CaptureFailedException;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDirectory;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointManifest;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointWrite;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Compares random commands, retries, splits, merges, concurrent checkpoints and restarts with a model. */
@Tag("slow")
@Tag("ci")
@Tag(SeedCount.TAG)
public class SplitModelTest {

    private static final byte[] CONFIGURATION = "who".getBytes(UTF_8);
    private static final int SHARDS = 12;

    /** A checkpoint in progress and its expected contents. */
    private record Writing(
            int shard,
            StateCapture capture,
            CheckpointDirectory directory,
            CheckpointWrite write,
            SplitWorld.Picture expected) {}

    @ParameterizedTest
    @EnumSource(StorageKind.class)
    void shardsDoAsTheirModelsDoHoweverTheySplit(StorageKind engine) throws Exception {
        int seeds = SeedCount.of("split.seeds", 15);
        int copiedWhileServing = 0;
        for (long seed = 1; seed <= seeds; seed++) {
            StorageKind other = engine == StorageKind.HEAP ? StorageKind.OFF_HEAP : StorageKind.HEAP;
            copiedWhileServing += compareWithModel(seed, ModelStorage.of(engine), ModelStorage.of(other));
        }
        assertThat(copiedWhileServing).isGreaterThanOrEqualTo(seeds);
    }

    /**
     * Runs one seed on a storage. The second replica of each shard uses the storage {@code other}.
     *
     * @return the number of merges whose copy started before the slots were given away
     */
    public static int compareWithModel(long seed, ModelStorage storage, ModelStorage other) throws Exception {
        try (SplitWorld world = new SplitWorld(seed, storage, other)) {
            run(world, storage);
            return world.copiedWhileServing;
        }
    }

    private static void run(SplitWorld world, ModelStorage storage) throws Exception {
        Map<Integer, CheckpointDirectory> directories = new TreeMap<>();
        Map<Integer, Writing> writing = new TreeMap<>();
        int compared = 0;
        for (int i = 0; i < 250; i++) {
            world.applyNext();
        }
        for (int i = 0; i < 2_000; i++) {
            world.applyNext();
            int what = world.random.nextInt(100);
            if (what < 2 && world.shards.size() < SHARDS) {
                for (int splits = 1 + world.random.nextInt(3); splits > 0; splits--) {
                    world.splitSome(); // Later splits divide buckets that are still being divided.
                }
            } else if (what < 4) {
                world.mergeSome();
            } else if (what < 7) {
                SplitWorld.Shard shard = world.anyShard();
                if (!writing.containsKey(shard.id)) {
                    writing.put(shard.id, begin(world, shard, directories, storage));
                }
            } else if (what < 10) {
                ShardStateMachine machine = world.first.of(world.anyShard());
                if (world.random.nextBoolean()) {
                    machine.compact();
                }
                machine.maintain();
            } else if (what < 45) {
                compared += step(world, writing, storage);
            }
            if (i % 250 == 249) {
                world.check();
            }
        }
        for (Writing left : writing.values()) {
            left.capture().close();
            left.write().abandon();
        }
        world.check();
        assertThat(world.shards).as("seed %d", world.seed).hasSizeGreaterThan(3);
        assertThat(world.merged).as("seed %d", world.seed).isGreaterThan(3);
        assertThat(compared).as("checkpoints of seed %d", world.seed).isGreaterThan(3);
    }

    private static Writing begin(
            SplitWorld world,
            SplitWorld.Shard shard,
            Map<Integer, CheckpointDirectory> directories,
            ModelStorage storage)
            throws Exception {
        CheckpointDirectory directory = directories.get(shard.id);
        if (directory == null) {
            directory = storage.newDirectory(shard.id);
            directories.put(shard.id, directory);
        }
        ShardStateMachine machine = world.first.of(shard);
        StateCapture capture = machine.beginCheckpoint();
        return new Writing(
                shard.id,
                capture,
                directory,
                directory.startWrite(capture, 3, CONFIGURATION),
                SplitWorld.picture(machine));
    }

    /** Advances the checkpoints in progress, and returns how many of them were completed and verified. */
    private static int step(SplitWorld world, Map<Integer, Writing> writing, ModelStorage storage) throws Exception {
        int compared = 0;
        for (Writing one : List.copyOf(writing.values())) {
            boolean more;
            try {
                more = one.write().step();
            } catch (CaptureFailedException deleted) {
                // The snapshot failed because its shard was merged away, and a separate thread has freed the shard's
                // entries.
                writing.remove(one.shard());
                one.write().abandon();
                one.capture().close();
                continue;
            }
            if (!more) {
                writing.remove(one.shard());
                CheckpointManifest manifest = one.write().manifest();
                one.write().abandon();
                one.capture().close();
                assertIsWhatWasCaptured(world, one, manifest, storage);
                one.directory().retain(2);
                compared++;
            }
        }
        return compared;
    }

    /** Loads the checkpoint into an empty state machine, and replays the later log entries, including splits. */
    private static void assertIsWhatWasCaptured(
            SplitWorld world, Writing one, CheckpointManifest manifest, ModelStorage storage) throws Exception {
        // A database is also loaded into memory, and exported as it is for a snapshot.
        switch (manifest.hasDatabase() ? world.random.nextInt(3) : 0) {
            case 0 -> assertRestarts(world, one, one.directory(), manifest, storage);
            case 1 -> assertRestarts(world, one, one.directory(), manifest, ModelStorage.of(StorageKind.HEAP));
            default -> {
                CheckpointDirectory exported = ModelStorage.of(StorageKind.HEAP).newDirectory(one.shard());
                try (ShardStateMachine machine = storage.newMachine(one.shard(), 99, world.options());
                        LoadedState loaded = machine.load(one.directory(), manifest);
                        StateCapture capture = loaded.capture()) {
                    CheckpointManifest snapshot = exported.write(capture, 3, CONFIGURATION);
                    assertThat(snapshot.hasDatabase()).isFalse();
                    assertRestarts(world, one, exported, snapshot, storage);
                }
            }
        }
    }

    private static void assertRestarts(
            SplitWorld world,
            Writing one,
            CheckpointDirectory directory,
            CheckpointManifest manifest,
            ModelStorage storage)
            throws Exception {
        ShardStateMachine machine = storage.newMachine(one.shard(), 99, world.options());
        try (SplitWorld.Replicas restarted = new SplitWorld.Replicas(machine, one.shard())) {
            machine.install(machine.load(directory, manifest), Runnable::run);
            assertThat(SplitWorld.picture(machine))
                    .as("seed %d, shard %d", world.seed, one.shard())
                    .isEqualTo(one.expected());
            world.replay(restarted, one.shard());
        }
    }
}
