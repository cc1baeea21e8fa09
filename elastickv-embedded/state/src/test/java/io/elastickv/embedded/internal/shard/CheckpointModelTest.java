package io.elastickv.embedded.internal.shard;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.SeedCount;
import io.elastickv.embedded.internal.files.FaultyFiles;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDirectory;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointManifest;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointWrite;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Applies a random log while checkpoints are being written. A loaded checkpoint must equal the state at the log index
 * at which the checkpoint was started. Replaying the rest of the log on the loaded state must then produce the same
 * results as the first time.
 */
@Tag("slow")
class CheckpointModelTest {

    private static final SlotRanges ALL = SlotRanges.of(0, 16383);
    private static final Path DIRECTORY = Path.of("/data/checkpoints/1");
    private static final byte[] CONFIGURATION = "who".getBytes(UTF_8);

    private static final ExecutorService WRITER = Executors.newSingleThreadExecutor();

    @AfterAll
    static void stop() {
        WRITER.shutdownNow();
    }

    private static ShardStateMachine machine(StorageKind engine, Random random) {
        StorageOptions options =
                new StorageOptions(1 << (7 + random.nextInt(8)), 64, 2, random.nextBoolean() ? 64 : 4096);
        return ShardStateMachine.create(1, 7, ALL, engine, options);
    }

    @ParameterizedTest
    @EnumSource(StorageKind.class)
    void isTheStateAtItsIndexWhileAnotherThreadWritesIt(StorageKind engine) throws Exception {
        for (int round = 0; round < 3; round++) {
            long seed = System.nanoTime();
            Random random = new Random(seed);
            try (ShardStateMachine machine = machine(engine, random)) {
                RandomLog log = new RandomLog(machine, random, 3_000);
                CheckpointDirectory directory = CheckpointDirectory.open(new FaultyFiles(), DIRECTORY, 1);
                for (int i = 0; i < 1_000; i++) {
                    log.applyNext();
                }
                for (int checkpoint = 0; checkpoint < 8; checkpoint++) {
                    try (StateCapture capture = machine.beginCapture()) {
                        RandomLog.Picture expected = log.picture(machine);
                        ShardModel model = log.copyOfModel();
                        Future<CheckpointManifest> written =
                                WRITER.submit(() -> directory.write(capture, 3, CONFIGURATION));
                        for (int i = 0; i < 50 || (!written.isDone() && i < 50_000); i++) {
                            log.applyNext();
                        }
                        CheckpointManifest manifest = written.get();
                        directory.retain(1 + random.nextInt(3));
                        assertLoadsTo(seed, log, machine, directory, manifest, expected, model);
                    }
                    for (int i = random.nextInt(300); i > 0; i--) {
                        log.applyNext();
                    }
                }
            }
        }
    }

    @ParameterizedTest
    @EnumSource(StorageKind.class)
    @Tag(SeedCount.TAG)
    void isTheStateAtItsIndexHoweverTheStepsInterleave(StorageKind engine) throws Exception {
        int seeds = SeedCount.of("checkpoint.seeds", 25);
        for (long seed = 1; seed <= seeds; seed++) {
            Random random = new Random(seed);
            try (ShardStateMachine machine = machine(engine, random)) {
                RandomLog log = new RandomLog(machine, random, 1_000).fillers(200);
                CheckpointDirectory directory = CheckpointDirectory.open(new FaultyFiles(), DIRECTORY, 1);
                for (int i = 0; i < 300; i++) {
                    log.applyNext();
                }
                for (int checkpoint = 0; checkpoint < 4; checkpoint++) {
                    try (StateCapture capture = machine.beginCapture()) {
                        RandomLog.Picture expected = log.picture(machine);
                        ShardModel model = log.copyOfModel();
                        CheckpointWrite write = directory.startWrite(capture, 3, CONFIGURATION);
                        int pace = random.nextInt(6);
                        while (write.step()) {
                            for (int i = random.nextInt(1 + pace); i > 0; i--) {
                                log.applyNext();
                            }
                        }
                        CheckpointManifest manifest = write.manifest();
                        write.abandon();
                        assertLoadsTo(seed, log, machine, directory, manifest, expected, model);
                    }
                    for (int i = random.nextInt(60); i > 0; i--) {
                        log.applyNext();
                    }
                }
            }
        }
    }

    private static void assertLoadsTo(
            long seed,
            RandomLog log,
            ShardStateMachine original,
            CheckpointDirectory directory,
            CheckpointManifest manifest,
            RandomLog.Picture expected,
            ShardModel model)
            throws Exception {
        Random random = new Random(seed);
        for (StorageKind engine : List.of(StorageKind.HEAP, StorageKind.OFF_HEAP)) {
            // Sometimes loads the checkpoint with a different bucket size than it was written with.
            StorageOptions options = new StorageOptions(1 << (7 + random.nextInt(8)), 64, 2, 1024);
            try (ShardStateMachine loaded = ShardStateMachine.create(1, 1, ALL, engine, options)) {
                loaded.install(loaded.load(directory, manifest));
                assertThat(log.picture(loaded)).as("seed %d", seed).isEqualTo(expected);
                log.assertThatModelIs(loaded, model);
                log.replayOn(loaded);
                assertThat(log.picture(loaded)).as("seed %d", seed).isEqualTo(log.picture(original));
            }
        }
    }
}
