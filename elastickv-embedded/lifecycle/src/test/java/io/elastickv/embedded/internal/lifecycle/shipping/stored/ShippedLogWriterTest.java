package io.elastickv.embedded.internal.lifecycle.shipping.stored;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.elastickv.embedded.SeedCount;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.raft.EntryId;
import io.elastickv.embedded.internal.shared.MeetingStore;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/**
 * Interleaves writers, sweeps and failures call by call. Each entry is one unique character, so a state is a string,
 * and a snapshot is the string so far. Every node may open the log at any time.
 */
@Tag(SeedCount.TAG)
final class ShippedLogWriterTest {
    private static final Retention RETENTION = new Retention(0, 3, 10, true);

    @Test
    void everySuccessorHasAllAcknowledgedBatchesAndFencesItsPredecessors() {
        int seeds = SeedCount.of("shipping.seeds", 800);
        int acknowledged = 0;
        int fenced = 0;
        int deleted = 0;
        for (int seed = 0; seed < seeds; seed++) {
            History history = new History(seed);
            assertThat(catchThrowable(history::run)).as("seed %d", seed).doesNotThrowAnyException();
            acknowledged += history.acknowledged;
            fenced += history.fenced;
            deleted += history.deleted;
        }
        assertThat(List.of(acknowledged, fenced, deleted)).allMatch(count -> count > seeds / 10);
    }

    @Test
    void aNodeWithoutAuthorityChangesNothing() {
        MemoryPlace place = new MemoryPlace();
        assertThatThrownBy(() -> ShippedLogWriter.open(
                        place,
                        Environment.SYSTEM,
                        () -> {
                            throw new IOException("not a member");
                        },
                        true))
                .hasMessage("not a member");
        assertThat(place.records).isEmpty();
    }

    private static final class History extends Environment {
        final MemoryPlace place = new MemoryPlace();
        final MeetingStore unreliable = place.through(this::call);
        final Random random;
        final Turns turns;
        final int callsPerTurn;
        final LogLimits limits;

        /** The state that each writer found, by epoch. */
        final NavigableMap<Long, String> opened = new TreeMap<>();

        final Set<String> wholeStates = new HashSet<>(Set.of(""));
        String stored = "";
        char nextEntry = 'a';
        int acknowledged;
        int fenced;
        int deleted;

        History(int seed) {
            random = new Random(seed);
            turns = new Turns(random);
            callsPerTurn = 1 + random.nextInt(25);
            limits = new LogLimits(1 + random.nextInt(4), 16, 24, 1, 1);
        }

        @Override
        public RandomGenerator secureRandom() {
            return random;
        }

        /** Stands still, so that the writer starts no threads that would not take turns. */
        @Override
        public long nanoTime() {
            return 0;
        }

        @Override
        public <T> T join(CompletableFuture<T> future) {
            while (!future.isDone()) {
                turns.pause();
            }
            return future.join();
        }

        @Override
        public <T> T adapt(Class<T> type, T part) {
            return type == LogLimits.class ? type.cast(limits) : part;
        }

        void run() throws IOException {
            ShippedLogWriter first = ShippedLogWriter.open(place, this, () -> {}, false);
            if (random.nextBoolean()) {
                first.keepHistory();
            }
            publish(place, first, first.beginBase(0), "");
            for (int node = 0; node < 3; node++) {
                turns.add(() -> {
                    for (int life = 0; life < 4; life++) {
                        untilFailure(this::write);
                    }
                });
            }
            turns.run();

            ShippedLogWriter last = ShippedLogWriter.open(place, this, () -> {}, false);
            last.sweep().run(() -> null);
            checkStored();
            assertThat(place.streams()).hasSameElementsAs(last.log().streams());
        }

        static void untilFailure(Executable work) throws Throwable {
            try {
                work.execute();
            } catch (IOException e) {
                assertThat(e).isNotInstanceOf(DamagedLogException.class);
                if (e.getCause() instanceof AssertionError failure) {
                    throw failure;
                }
            }
        }

        void write() throws IOException {
            ShippedLogWriter writer = ShippedLogWriter.open(unreliable, this, () -> {}, false);
            if (random.nextBoolean()) {
                writer.uploadOn(task -> turns.add(task::run));
            }
            Position position = writer.log().positions().get(0);
            String state = stored.substring(
                    0, position == null ? 0 : (int) position.last().index());
            assertThat(opened.put(writer.log().head.epoch, state))
                    .as("another writer of the same epoch")
                    .isNull();
            AtomicReference<ShippedLogWriter.BaseStart> base = new AtomicReference<>();
            for (int step = 0; step < 15; step++) {
                switch (random.nextInt(17)) {
                    case 0 -> turns.add(() -> untilFailure(() -> writer.sweep().run(base::get)));
                    case 1 -> writer.retainIfDue(nextEntry, RETENTION);
                    case 2 -> writer.verify(check -> turns.add(check::run));
                    case 3 -> turns.pause();
                    case 4, 5 -> {
                        if (base.get() == null) {
                            base.set(writer.beginBase(0));
                        } else {
                            publish(unreliable, writer, base.get(), state);
                            base.set(null);
                        }
                    }
                    case 6 -> {
                        addRuns(writer, state);
                        if (!writer.abandonBatch()) {
                            return;
                        }
                    }
                    case 7 -> {
                        writer.beginErasing();
                        while (writer.eraseNext()) {
                            turns.pause();
                        }
                    }
                    case 8 -> {
                        state = addRuns(writer, state);
                        wholeStates.add(state);
                        writer.defer(
                                nextEntry,
                                Map.of(0, new Position(new EntryId(state.length(), 1, 0), false)),
                                List.of());
                        Position reported = writer.storedPositions().get(0);
                        assertThat(reported == null ? 0 : reported.last().index())
                                .isLessThanOrEqualTo(stored.length());
                    }
                    case 9 -> {
                        String deferred = state;
                        writer.storeDeferred(() -> assertThat(stored).startsWith(deferred));
                    }
                    default -> state = commit(writer, state);
                }
            }
        }

        void publish(MeetingStore target, ShippedLogWriter writer, ShippedLogWriter.BaseStart start, String state)
                throws IOException {
            byte[] snapshot = state.getBytes(UTF_8);
            target.writeStream(
                    RestorePoint.Base.streamName(start.name(), 1), new ByteArrayInputStream(snapshot), snapshot.length);
            writer.publish(start, new TreeMap<>(Map.of(0, 1)), snapshot.length, nextEntry, RETENTION);
        }

        String addRuns(ShippedLogWriter writer, String before) throws IOException {
            StringBuilder state = new StringBuilder(before);
            for (int runs = random.nextInt(4) == 0 ? 1 + random.nextInt(6) : 1; runs > 0; runs--) {
                String entry = String.valueOf(nextEntry++);
                writer.add(ByteWriter.encode(
                        LogItems.run(0, state.append(entry).length(), List.of(entry.getBytes(UTF_8)))));
            }
            return state.toString();
        }

        String commit(ShippedLogWriter writer, String before) throws IOException {
            String state = addRuns(writer, before);
            wholeStates.add(state);
            Collection<String> ofSuccessors =
                    opened.tailMap(writer.log().head.epoch, false).values();
            boolean replaced = !ofSuccessors.isEmpty();
            fenced += replaced ? 1 : 0;

            writer.commit(nextEntry, Map.of(0, new Position(new EntryId(state.length(), 1, 0), true)), List.of());

            assertThat(replaced)
                    .as("a commit that began after a successor had opened")
                    .isFalse();
            assertThat(stored).startsWith(state);
            assertThat(ofSuccessors).allMatch(found -> found.startsWith(state));
            acknowledged++;
            return state;
        }

        /** Runs a call after a possible pause. A failed call takes effect never, at once, or at some later time. */
        Object call(String method, String name, Callable<Object> call) throws Exception {
            if (random.nextInt(callsPerTurn) == 0) {
                turns.pause();
            }
            Callable<Object> checked = () -> {
                Object result = call.call();
                deleted += method.equals("deleteStream") ? 1 : 0;
                if (!method.equals("read")) {
                    checkStored();
                }
                return result;
            };
            switch (random.nextInt(200)) {
                case 0 -> {}
                case 1 -> checked.call();
                case 2, 3 -> turns.add(checked::call);
                default -> {
                    return checked.call();
                }
            }
            throw new IOException("no answer for " + name);
        }

        /** Checks that every state can be restored and ends with a whole batch, and that the log only grows. */
        void checkStored() throws IOException {
            ShippedLog log = ShippedLog.read(place, this);
            assertThat(log.damage()).isEmpty();
            RestorePoint present = log.head.present().orElseThrow();
            assertThat(restore(log, log.head.history.waysTo(present).stream().reduce(present, (newer, older) -> older)))
                    .isEqualTo(restore(log, present));
            String state = "";
            for (RestorePoint point : log.points()) {
                state = restore(log, point);
                assertThat(wholeStates.contains(state))
                        .as("%s ends with a batch", state)
                        .isTrue();
            }
            assertThat(state).startsWith(stored);
            stored = state;
        }

        String restore(ShippedLog log, RestorePoint point) throws IOException {
            assertThat(place.streams.keySet().containsAll(log.head.streamsOf(point)))
                    .as("%s has its streams", point)
                    .isTrue();
            StringBuilder state =
                    new StringBuilder(new String(place.streams.get(point.base().streamOf(0)), UTF_8));
            LogItems.Visitor apply = new LogItems.Visitor() {
                @Override
                public void run(int group, long firstIndex, List<byte[]> commands) {
                    String entry = new String(commands.get(0), UTF_8);
                    if (firstIndex > state.length()) {
                        state.append(entry);
                    }
                    if (state.indexOf(entry) != firstIndex - 1) {
                        throw new AssertionError(entry + " is not entry " + firstIndex + " of " + state);
                    }
                }
            };
            LogBatches batches = new LogBatches(log, point, new Downloads(place, this, 1, () -> true), Runnable::run);
            while (batches.hasNext()) {
                LogItems.read(ByteReader.from(ByteBuffer.wrap(batches.next())), apply);
            }
            return state.toString();
        }
    }
}
