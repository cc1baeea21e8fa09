package io.elastickv.embedded.meeting;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.awaitility.Awaitility.await;

import io.elastickv.embedded.MeetingPlace;
import io.elastickv.embedded.MeetingPlace.Entry;
import io.elastickv.embedded.internal.shared.MeetingStore;
import java.io.ByteArrayInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The behavior that every meeting place must have. Each test starts with an unused meeting place. */
public abstract class MeetingPlaceContract {

    protected static final int INSTANCES = 8;
    private static final int LARGE_STREAM_BLOCKS = 64;

    /** Returns a new instance for the meeting place of the current test. */
    protected abstract MeetingPlace open() throws Exception;

    /** Like {@link #open}, but the instance may give up sooner if the meeting place is unavailable. */
    protected MeetingPlace openForOutage() throws Exception {
        return open();
    }

    /** Returns a process that calls {@link #copyLargeStream} in a JVM with the given heap option. */
    protected abstract ProcessBuilder largeStreamProcess(String heapOption);

    /** Makes the meeting place unavailable. */
    protected abstract void beginOutage() throws Exception;

    protected abstract void endOutage() throws Exception;

    @Test
    void aRecordChangesOnlyFromItsCurrentContent() throws Exception {
        MeetingPlace place = open();
        assertThat(place.read("cluster")).isEmpty();
        assertThat(place.compareAndSet("cluster", null, "first")).isTrue();
        assertThat(place.compareAndSet("cluster", null, "again")).isFalse();
        Entry first = open().read("cluster").orElseThrow();
        assertThat(first.text()).isEqualTo("first");

        for (int i = 0; i < 10; i++) {
            assertThat(place.compareAndSet("cluster", place.read("cluster").orElseThrow(), "text " + i))
                    .isTrue();
            assertThat(place.compareAndSet("cluster", first, "delayed " + i)).isFalse();
        }

        assertThat(place.compareAndSet("other", first, "no such record")).isFalse();
        assertThat(place.read("other")).isEmpty();
        assertThat(open().read("cluster").map(Entry::text)).contains("text 9");
    }

    @Test
    void aRecordKeepsItsTextExactly() throws Exception {
        MeetingPlace place = open();
        StringBuilder ascii = new StringBuilder();
        IntStream.range(1, 128).forEach(ascii::appendCodePoint);
        for (String text : List.of("", " padded  ", ascii.toString(), "'\\".repeat(500_000))) {
            assertThat(place.compareAndSet("cluster", place.read("cluster").orElse(null), text))
                    .isTrue();
            assertThat(place.read("cluster").orElseThrow().text().equals(text))
                    .as("the text of length %d is unchanged", text.length())
                    .isTrue();
        }
    }

    @Test
    void contendedWritesHaveExactlyOneWinnerFromTheFirstUseOn() throws Exception {
        assertOneWinnerPerRound(this::open);
    }

    /** Returns how many instances write in each round of {@link #assertOneWinnerPerRound}. */
    protected int contenders() {
        return INSTANCES;
    }

    protected void assertOneWinnerPerRound(Callable<MeetingPlace> opener) throws Exception {
        List<MeetingPlace> places = new ArrayList<>();
        for (int i = 0; i < INSTANCES; i++) {
            places.add(opener.call());
        }
        Entry current = null;
        for (int round = 0; round < 15; round++) {
            Entry expected = current;
            String prefix = "round " + round + " by ";
            List<Boolean> results =
                    atOnce(i -> i < contenders() && places.get(i).compareAndSet("cluster", expected, prefix + i));

            assertThat(results).as("round %d", round).containsOnlyOnce(true);
            current = places.get(round % INSTANCES).read("cluster").orElseThrow();
            assertThat(current.text()).isEqualTo(prefix + results.indexOf(true));
        }
    }

    @Test
    void concurrentIncrementsAreNeitherLostNorHiddenFromReaders() throws Exception {
        MeetingPlace place = open();
        place.compareAndSet("counter", null, "0");
        AtomicInteger acknowledged = new AtomicInteger();

        atOnce(instance -> {
            MeetingPlace own = open();
            for (int done = 0; done < 10; ) {
                int floor = acknowledged.get();
                Entry entry = own.read("counter").orElseThrow();
                int value = Integer.parseInt(entry.text());
                assertThat(value).isGreaterThanOrEqualTo(floor);
                if (own.compareAndSet("counter", entry, Integer.toString(value + 1))) {
                    acknowledged.accumulateAndGet(value + 1, Math::max);
                    done++;
                }
            }
            return true;
        });

        assertThat(place.read("counter").map(Entry::text)).contains(Integer.toString(INSTANCES * 10));
    }

    @Test
    void streamsAreStoredListedAndDeleted() throws Exception {
        MeetingPlace place = open();
        assertThat(place.streams()).isEmpty();
        place.compareAndSet("s1", null, "a record with the name of a stream");
        int[] lengths = {0, 1, 500_000, 500_001, 5 << 20, (5 << 20) + 1};
        for (int length : lengths) {
            write(place, "s" + length, bytes(length));
        }

        for (int length : lengths) {
            assertThat(Arrays.mismatch(read(open(), "s" + length), bytes(length)))
                    .as("the first difference in %d bytes", length)
                    .isEqualTo(-1);
        }
        place.deleteStream("s1");
        place.deleteStream("s1");
        place.deleteStream("s500001");

        assertThat(place.streams()).containsExactlyInAnyOrder("s0", "s500000", "s5242880", "s5242881");
        assertThatIOException().isThrownBy(() -> place.readStream("s1")).isInstanceOf(NoSuchFileException.class);
        assertThat(place.read("s1")).isPresent();
    }

    @Test
    void aStreamCanBeClosedBeforeItsEnd() throws Exception {
        MeetingPlace place = open();
        byte[] data = bytes(2_000_000);
        write(place, "backup", data);
        for (int i = 0; i < 3; i++) {
            try (InputStream in = place.readStream("backup")) {
                assertThat(in.read()).isEqualTo(Byte.toUnsignedInt(data[0]));
            }
        }
    }

    @Test
    void aTruncatedStreamIsListedAndDeletedButNeverRead() throws Exception {
        MeetingPlace place = open();
        write(place, "back", bytes(10));
        assertThatIOException()
                .isThrownBy(() -> place.writeStream("backup", new ByteArrayInputStream(bytes(6 << 20)), 7 << 20))
                .withMessageContaining("ended before");

        place.deleteStream("back");
        assertThat(open().streams()).containsExactly("backup");
        assertThatIOException().isThrownBy(() -> read(place, "backup")).isInstanceOf(NoSuchFileException.class);
        assertThat(((MeetingStore.Holder) place).store().wholeStreams()).isEmpty();
        open().deleteStream("backup");
        assertThat(place.streams()).isEmpty();
    }

    @Test
    void aWriteFailsIfItsStreamIsDeletedMeanwhile() throws Exception {
        MeetingPlace place = open();
        InputStream deleting = new FilterInputStream(new ByteArrayInputStream(bytes(7 << 20))) {
            private boolean deleted;

            @Override
            public int read(byte[] target, int offset, int length) throws IOException {
                if (!deleted && available() <= 2 << 20) {
                    deleted = true;
                    place.deleteStream("backup");
                }
                return super.read(target, offset, length);
            }
        };

        assertThatIOException().isThrownBy(() -> place.writeStream("backup", deleting, 7 << 20));
    }

    @Test
    void aStreamMayBeLargerThanTheHeap(@TempDir Path directory) throws Exception {
        Path output = directory.resolve("output");
        Process process = largeStreamProcess("-Xmx40m")
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(process.waitFor(3, TimeUnit.MINUTES)).isTrue();
            assertThat(process.exitValue()).as(Files.readString(output)).isZero();
        } finally {
            process.destroyForcibly();
        }

        MeetingPlace place = open();
        assertThat(place.streams()).containsExactly("large");
        place.deleteStream("large");
        assertThat(place.streams()).isEmpty();
    }

    /** Writes 64 MiB, and compares what is read back. */
    protected static void copyLargeStream(MeetingPlace place) throws IOException {
        // The odd size keeps the blocks out of step with chunks and parts.
        byte[] block = bytes((1 << 20) + 7);
        List<InputStream> blocks = new ArrayList<>();
        for (int i = 0; i < LARGE_STREAM_BLOCKS; i++) {
            blocks.add(new ByteArrayInputStream(block));
        }
        place.writeStream(
                "large",
                new SequenceInputStream(Collections.enumeration(blocks)),
                (long) block.length * LARGE_STREAM_BLOCKS);
        try (InputStream in = place.readStream("large")) {
            for (int i = 0; i < LARGE_STREAM_BLOCKS; i++) {
                assertThat(Arrays.mismatch(in.readNBytes(block.length), block)).isEqualTo(-1);
            }
            assertThat(in.read()).isEqualTo(-1);
        }
    }

    @Test
    void anOutageFailsEveryCallAndLosesNothing() throws Exception {
        MeetingPlace place = openForOutage();
        place.compareAndSet("cluster", null, "before");
        Entry before = place.read("cluster").orElseThrow();
        write(place, "backup", bytes(100));

        beginOutage();
        try {
            assertThatIOException().isThrownBy(() -> place.read("cluster"));
            assertThatIOException().isThrownBy(() -> place.compareAndSet("cluster", before, "during"));
            assertThatIOException().isThrownBy(() -> write(place, "other", bytes(1)));
            assertThatIOException()
                    .isThrownBy(() -> place.readStream("backup"))
                    .isNotInstanceOf(NoSuchFileException.class);
            assertThatIOException().isThrownBy(place::streams);
            assertThatIOException().isThrownBy(() -> place.deleteStream("backup"));
        } finally {
            endOutage();
        }

        await().atMost(Duration.ofMinutes(1))
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(() -> place.read("cluster").isPresent() && read(place, "backup").length > 0);
        assertThat(read(place, "backup")).isEqualTo(bytes(100));
        assertThat(place.compareAndSet("cluster", before, "after")).isTrue();
    }

    @Test
    void invalidArgumentsAreRefused() throws Exception {
        MeetingPlace place = open();
        for (String name : List.of("", "Upper", "../up", "a/b", "a_partial", "1st", "a".repeat(65))) {
            assertThatIllegalArgumentException().isThrownBy(() -> place.read(name));
            assertThatIllegalArgumentException().isThrownBy(() -> place.compareAndSet(name, null, "text"));
            assertThatIllegalArgumentException().isThrownBy(() -> write(place, name, bytes(1)));
            assertThatIllegalArgumentException().isThrownBy(() -> place.readStream(name));
            assertThatIllegalArgumentException().isThrownBy(() -> place.deleteStream(name));
        }
        for (String text : List.of("é", "\0", "x".repeat(1_000_001))) {
            assertThatIllegalArgumentException().isThrownBy(() -> place.compareAndSet("cluster", null, text));
        }
        assertThatIllegalArgumentException()
                .isThrownBy(() -> place.writeStream("backup", InputStream.nullInputStream(), -1));
    }

    protected static byte[] bytes(int length) {
        byte[] bytes = new byte[length];
        new Random(length).nextBytes(bytes);
        return bytes;
    }

    protected static void write(MeetingPlace place, String name, byte[] data) throws IOException {
        place.writeStream(name, new ByteArrayInputStream(data), data.length);
    }

    protected static byte[] read(MeetingPlace place, String name) throws IOException {
        try (InputStream in = place.readStream(name)) {
            return in.readAllBytes();
        }
    }

    /** The work of one instance. */
    protected interface Task {
        boolean run(int instance) throws Exception;
    }

    /** Runs a task for all instances at the same time, and returns the results in the order of the instances. */
    protected static List<Boolean> atOnce(Task task) throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(INSTANCES);
        try {
            CyclicBarrier start = new CyclicBarrier(INSTANCES);
            List<Future<Boolean>> futures = IntStream.range(0, INSTANCES)
                    .mapToObj(instance -> threads.submit(() -> {
                        start.await();
                        return task.run(instance);
                    }))
                    .toList();
            List<Boolean> results = new ArrayList<>();
            for (Future<Boolean> future : futures) {
                results.add(future.get(2, TimeUnit.MINUTES));
            }
            return results;
        } finally {
            threads.shutdownNow();
        }
    }

    /** Checks {@link MeetingStore#replace} of a built-in meeting place. */
    protected static void checkReplacements(MeetingPlace place) throws IOException {
        MeetingStore store = ((MeetingStore.Holder) place).store();
        MeetingStore.Entry first = store.replace("tail", null, "first").orElseThrow();
        MeetingStore.Entry second = store.replace("tail", first, "second").orElseThrow();

        assertThat(store.replace("tail", first, "late")).isEmpty();
        assertThat(store.replace("tail", null, "late")).isEmpty();
        assertThat(store.read("tail")).contains(second);
    }
}
