package io.elastickv.benchmarks.meeting;

import static io.elastickv.embedded.DisposableCluster.PATIENCE;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.benchmarks.measure.Workload;
import io.elastickv.embedded.DisposableCluster;
import io.elastickv.embedded.MeetingPlace;
import io.elastickv.embedded.MeetingPlaceWait;
import io.elastickv.embedded.SavedStates;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The contents of a meeting place, from which many clusters can start. */
record PreparedPlace(Map<String, String> records, Map<String, byte[]> streams) {
    private static final List<String> TAIL =
            IntStream.range(0, 64).mapToObj(i -> "log-tail-" + i).toList();

    /** The writes, in their order. Each has its own batch, and the large ones span two chunks of a database. */
    enum Write {
        IN_BASE(510_000),
        FIRST_SEGMENT(20_000),
        SECOND_SEGMENT(510_000),
        LAST_SEGMENT(100),
        FIRST_TAIL(100),
        SECOND_TAIL(100),
        LAST_TAIL(100);

        private final int bytes;

        Write(int bytes) {
            this.bytes = bytes;
        }

        Bytes key() {
            return Bytes.utf8(name());
        }

        Bytes value() {
            return Workload.value(ordinal(), bytes);
        }

        void shipFrom(ElastickvNode node) {
            node.store().put(key(), value());
            DisposableCluster.awaitShipped(node);
        }

        /** Returns the tail record that holds this write. */
        String tailRecordIn(MeetingPlace place) throws IOException {
            for (String name : TAIL) {
                if (place.read(name)
                        .filter(entry ->
                                isIn(Base64.getDecoder().decode(entry.text().split(" ")[1])))
                        .isPresent()) {
                    return name;
                }
            }
            throw new AssertionError("no tail record holds " + this);
        }

        private boolean isIn(byte[] stored) {
            return new String(stored, ISO_8859_1).contains(name());
        }
    }

    /**
     * Three stages in the life of one meeting place.
     *
     * @param young stopped after {@link Write#IN_BASE}, with only the empty first base
     * @param stopped stopped after {@link Write#LAST_SEGMENT}, with a second base and the first one as its spare
     * @param crashed crashed after {@link Write#LAST_TAIL}, while the writes were waiting for the meeting place
     */
    record Stages(PreparedPlace young, PreparedPlace stopped, PreparedPlace crashed) {
        static Stages of(DisposableCluster cluster) throws IOException {
            ElastickvNode first = cluster.startReady(1).get(0);
            await().atMost(PATIENCE).until(cluster::base, base -> !base.isEmpty());
            Write.IN_BASE.shipFrom(first);
            cluster.stop(cluster.running());
            PreparedPlace young = read(cluster.place());

            String firstBase = cluster.base();
            ElastickvNode second = cluster.start(builder -> builder.backups(Duration.ofSeconds(1), 1_000));
            await().atMost(PATIENCE).until(cluster::base, base -> !base.isEmpty() && !base.equals(firstBase));
            Stream.of(Write.FIRST_SEGMENT, Write.SECOND_SEGMENT, Write.LAST_SEGMENT)
                    .forEach(write -> write.shipFrom(second));
            cluster.stop(cluster.running());
            PreparedPlace stopped = read(cluster.place());

            ElastickvNode third = cluster.start(builder -> builder.waitForMeetingPlace(MeetingPlaceWait.ALWAYS));
            Stream.of(Write.FIRST_TAIL, Write.SECOND_TAIL, Write.LAST_TAIL).forEach(write -> write.shipFrom(third));
            // The head is copied in the background.
            await().atMost(PATIENCE)
                    .until(() -> SavedStates.in(withoutHead(cluster.place()))
                            .periods()
                            .equals(SavedStates.in(cluster.place()).periods()));
            cluster.crash(third);
            return new Stages(young, stopped, read(cluster.place()));
        }
    }

    private static MeetingPlace withoutHead(MeetingPlace place) {
        return (MeetingPlace) Proxy.newProxyInstance(
                MeetingPlace.class.getClassLoader(),
                new Class<?>[] {MeetingPlace.class},
                (proxy, method, arguments) -> arguments != null && arguments[0].equals("log")
                        ? Optional.empty()
                        : method.invoke(place, arguments));
    }

    static PreparedPlace read(MeetingPlace place) throws IOException {
        PreparedPlace copy = new PreparedPlace(new TreeMap<>(), new TreeMap<>());
        for (String name : Stream.concat(Stream.of("cluster", "log", "log-copy"), TAIL.stream())
                .toList()) {
            place.read(name).ifPresent(entry -> copy.records.put(name, entry.text()));
        }
        for (String name : place.streams()) {
            try (InputStream data = place.readStream(name)) {
                copy.streams.put(name, data.readAllBytes());
            }
        }
        return copy;
    }

    void copyTo(MeetingPlace place) throws IOException {
        for (Map.Entry<String, String> record : records.entrySet()) {
            assertThat(place.compareAndSet(record.getKey(), null, record.getValue()))
                    .isTrue();
        }
        for (Map.Entry<String, byte[]> stream : streams.entrySet()) {
            place.writeStream(stream.getKey(), new ByteArrayInputStream(stream.getValue()), stream.getValue().length);
        }
    }

    String segmentWith(Write write) {
        return streamWith(write, false);
    }

    String snapshotWith(Write write) {
        return streamWith(write, true);
    }

    String oldestSnapshot() {
        return streams.keySet().stream()
                .filter(name -> name.contains("-base"))
                .findFirst()
                .orElseThrow();
    }

    private String streamWith(Write write, boolean snapshot) {
        List<String> names = streams.keySet().stream()
                .filter(name -> name.contains("-base") == snapshot && write.isIn(streams.get(name)))
                .toList();
        assertThat(names).as("the streams with %s", write).hasSize(1);
        return names.get(0);
    }
}
