package io.elastickv.embedded.internal.simulation.life;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;
import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.elastickv.embedded.MeetingPlace;
import io.elastickv.embedded.internal.replicas.directory.CheckedText;
import io.elastickv.embedded.internal.shared.MeetingStore;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.file.NoSuchFileException;
import java.sql.Connection;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A meeting place, to which each process has its own unreliable connection. */
final class SimulatedDatabase {
    /** How a connection misbehaves. */
    enum Fault {
        NONE,
        SLOW,
        DOWN,
        /** Calls take longer than their timeout, and may take effect long after that. */
        HANGING,
        /** Calls fail before or after they take effect, and a write may report false although it has succeeded. */
        LOSSY
    }

    final Map<String, byte[]> streams = new TreeMap<>();

    /** Whether reading a stream fails, while the record stays available. */
    boolean streamsAreUnreadable;

    /** Whether every write fails, while reads work. */
    boolean isFull;

    /** Whether the next upload of a snapshot never returns. */
    boolean nextSnapshotHangs;

    /** Whether every call takes as long as a request to Amazon S3. */
    boolean isDistant;

    /** The records other than the cluster's record. */
    final Map<String, MeetingPlace.Entry> logRecords = new TreeMap<>();

    /** Whether streams were damaged or set back, so that an older state may be unreadable. */
    boolean hasLostStreams;

    /** When a record or stream was last written. */
    long writtenNanos;

    /** The cluster's record. */
    MeetingPlace.@Nullable Entry record;

    /** How often each stream was opened, and how many of these first downloads break. */
    final Map<String, Integer> downloads = new TreeMap<>();

    final Map<String, Integer> brokenDownloads = new TreeMap<>();

    long requests;

    private final Set<String> usedTexts = new HashSet<>();
    private final Set<String> usedStreams = new HashSet<>();
    private final Set<String> unfinishedStreams = new HashSet<>();
    private final Life life;

    SimulatedDatabase(Life life) {
        this.life = life;
    }

    SimulatedDatabase dump() {
        SimulatedDatabase copy = new SimulatedDatabase(life);
        copy.restore(this);
        return copy;
    }

    void restore(SimulatedDatabase dump) {
        if (this == life.database) {
            tamper();
        }
        record = dump.record;
        logRecords.clear();
        logRecords.putAll(dump.logRecords);
        streams.clear();
        streams.putAll(dump.streams);
    }

    /** Announces that the life is about to damage the data. */
    void tamper() {
        hasLostStreams = true;
        life.log.isTampered = true;
    }

    /** Returns the number of losses that were not takeovers. */
    long acceptedLosses() {
        return number("losses") - number("takeovers");
    }

    private void checkWrite(String name, boolean isNew) {
        writtenNanos = life.now();
        life.check(name.matches("[a-z][a-z0-9.-]{0,63}"), () -> "a name is invalid: " + name);
        life.check(isNew, () -> "a record's text or a stream's name is used twice: " + name);
    }

    List<String> lines() {
        return record == null ? List.of() : life.checks.intactRecords.getOrDefault(record.text(), List.of());
    }

    /** Returns the values of a field of the cluster's record. */
    List<String> values(String field) {
        return lines().stream()
                .filter(line -> line.startsWith(field + "="))
                .map(line -> line.substring(field.length() + 1))
                .toList();
    }

    long number(String field) {
        return values(field).stream().mapToLong(Long::parseLong).sum();
    }

    /** Removes the lines that match a regular expression from the record. */
    void removeLines(String regex) {
        String old = record.text();
        String body = old.substring(0, old.lastIndexOf('\n', old.length() - 2) + 1);
        String text = CheckedText.seal(body.replaceAll("(?m)^" + regex + "\n", ""));
        setRecord(text);
    }

    private void setRecord(String text) {
        life.checks.intactRecords.put(
                text, text.lines().filter(line -> line.contains("=")).toList());
        record = new MeetingPlace.Entry(text, text);
    }

    private static boolean matches(MeetingPlace.@Nullable Entry expected, MeetingPlace.@Nullable Entry stored) {
        return expected == null
                ? stored == null
                : stored != null && stored.version().equals(expected.version());
    }

    private boolean write(Instance writer, MeetingPlace.@Nullable Entry expected, String text) {
        if (!matches(expected, record) && life.bug != Life.Bug.DATABASE_DOES_NOT_COMPARE) {
            return false;
        }
        SimulatedDatabase before = dump();
        setRecord(text);
        if (life.isTraced()) {
            life.trace(writer + " writes " + linesNotIn(before) + " over " + before.linesNotIn(this));
        }
        if (this == life.database) {
            life.checks.recordChanged(before, this);
        }
        return true;
    }

    private boolean writeLog(Instance writer, String name, MeetingPlace.@Nullable Entry expected, String text) {
        boolean unchanged = matches(expected, logRecords.get(name))
                || (life.bug == Life.Bug.LOG_IS_NOT_FENCED && writer.isTakenOver);
        if (unchanged) {
            logRecords.put(name, new MeetingPlace.Entry(text, text));
            if (this == life.database) {
                life.log.written(writer, name);
            }
        }
        return unchanged;
    }

    private List<String> linesNotIn(SimulatedDatabase other) {
        return lines().stream()
                .filter(line ->
                        !other.lines().contains(line) && !line.matches("(revision|writer|high|crc\\w*|checksum)=.*"))
                .toList();
    }

    /** Returns the names of the log's records and streams that contain the ASCII text. */
    List<String> holdersOf(String text) {
        Map<String, byte[]> contents = new TreeMap<>(streams);
        logRecords.forEach((name, entry) ->
                contents.put(name, Base64.getDecoder().decode(entry.text().split(" ", 2)[1])));
        contents.values().removeIf(bytes -> !new String(bytes, ISO_8859_1).contains(text));
        return List.copyOf(contents.keySet());
    }

    MeetingPlace connect(Instance instance) {
        return life.billsRequests ? new BilledConnection(instance) : new Connection(instance);
    }

    private final class BilledConnection extends Connection implements MeetingStore.Holder {
        BilledConnection(Instance instance) {
            super(instance);
        }

        @Override
        public MeetingStore store() {
            return new BilledStore(this);
        }
    }

    /** The meeting place as one process sees it. */
    class Connection implements MeetingPlace {
        private final Instance instance;
        private final Map<String, byte[]> cache = new HashMap<>();

        Connection(Instance instance) {
            this.instance = instance;
        }

        private <T> T call(Supplier<T> call) throws IOException {
            requests++;
            return exchange(call);
        }

        private <T> T exchange(Supplier<T> call) throws IOException {
            Fault fault = instance.databaseFault;
            long nanos = switch (fault) {
                case SLOW -> life.between(100 * MILLI, 3 * SECOND);
                case HANGING -> life.between(10 * SECOND, 30 * SECOND);
                default -> isDistant ? life.between(50 * MILLI, 100 * MILLI) : life.between(MILLI, 20 * MILLI);
            };
            nanos += instance.databaseDelayNanos;
            if (fault != Fault.NONE) {
                life.faults.strike(instance);
                instance.impairedUntilNanos = Math.max(instance.impairedUntilNanos, life.now() + nanos);
            }
            boolean fails = fault == Fault.DOWN || (fault != Fault.NONE && fault != Fault.SLOW && life.chance(2));
            // A request in flight takes effect even if its sender has given up or has died.
            CompletableFuture<T> reply = new CompletableFuture<>();
            if (fault != Fault.DOWN && !instance.isDead() && (!fails || life.chance(2))) {
                long lateNanos = fails && life.chance(2) ? life.between(0, 20 * SECOND) : 0;
                life.threads.time.after(
                        life.between(0, instance.trueNanos(nanos)) + lateNanos, () -> reply.complete(call.get()));
            }
            instance.park(nanos);
            if (fails || !reply.isDone()) {
                throw new IOException("the simulated database has not answered");
            }
            return reply.join();
        }

        @Override
        public Optional<Entry> read(String name) throws IOException {
            return call(() -> Optional.ofNullable(name.equals("cluster") ? record : logRecords.get(name)));
        }

        @Override
        public boolean compareAndSet(String name, @Nullable Entry expected, String text) throws IOException {
            checkWrite(name, usedTexts.add(text));
            checkRoom();
            boolean ofCluster = name.equals("cluster");
            if (ofCluster) {
                life.onMoment.accept(Moment.RECORD_CHANGE, instance);
            }
            if (ofCluster || life.chance(10)) {
                life.chaos.atCriticalMoment(instance);
            }
            return call(() -> ofCluster ? write(instance, expected, text) : writeLog(instance, name, expected, text))
                    && (instance.databaseFault != Fault.LOSSY || life.chance(2));
        }

        private void checkRoom() throws IOException {
            if (isFull) {
                throw new IOException("No space left on device");
            }
        }

        @Override
        public void writeStream(String name, InputStream data, long length) throws IOException {
            byte[] bytes = data.readAllBytes();
            checkWrite(name, usedStreams.add(name));
            checkRoom();
            life.check(bytes.length == length, () -> "a stream has another length than announced: " + name);
            unfinishedStreams.add(name);
            if (nextSnapshotHangs && name.contains("-base")) {
                nextSnapshotHangs = false;
                instance.impairedUntilNanos = life.now() + 60 * SECOND;
                instance.park(100_000 * SECOND);
            }
            life.chaos.atCriticalMoment(instance);
            call(() -> streams.putIfAbsent(name, new byte[0]));
            instance.park(life.between(0, life.chance(20) && life.network.hasOutliers() ? SECOND : 20 * MILLI));
            exchange(() -> streams.put(name, bytes));
            if (life.bug == Life.Bug.WRITER_READS_FROM_A_CACHE) {
                cache.put(name, bytes);
            }
            unfinishedStreams.remove(name);
        }

        @Override
        public InputStream readStream(String name) throws IOException {
            life.check(!unfinishedStreams.contains(name), () -> "an unfinished stream is read: " + name);
            byte[] bytes = call(() -> cache.getOrDefault(name, streams.get(name)));
            // An application's own meeting place may report a missing stream like any other failure.
            if (bytes == null && instance.number % 2 == 0) {
                throw new NoSuchFileException(name);
            }
            if (bytes == null || streamsAreUnreadable) {
                throw new IOException("the stream " + name + " cannot be read");
            }
            boolean breaks = downloads.merge(name, 1, Integer::sum) <= brokenDownloads.getOrDefault(name, 0);
            if (!breaks && (instance.databaseFault != Fault.LOSSY || life.chance(2))) {
                return new ByteArrayInputStream(bytes);
            }
            InputStream start = new ByteArrayInputStream(bytes, 0, life.random.nextInt(bytes.length + 1));
            InputStream rest = InputStream.nullInputStream();
            if (!breaks || life.chance(2)) {
                rest.close(); // The download fails. Otherwise, it ends early without an error.
            }
            return new SequenceInputStream(start, rest);
        }

        @Override
        public List<String> streams() throws IOException {
            return call(() -> List.copyOf(streams.keySet()));
        }

        @Override
        public void deleteStream(String name) throws IOException {
            call(() -> life.bug == Life.Bug.DELETE_KEEPS_THE_STREAM ? null : streams.remove(name));
        }
    }

    /** Reads the log at once and without faults, for the checks. */
    final class Inspection implements MeetingStore {
        final Set<String> readNames = new HashSet<>();

        @Override
        public Optional<Entry> read(String name) {
            readNames.add(name);
            return Optional.ofNullable(logRecords.get(name)).map(found -> new Entry(found.text(), found.version()));
        }

        @Override
        public InputStream readStream(String name) throws IOException {
            readNames.add(name);
            if (!streams.containsKey(name)) {
                throw new NoSuchFileException(name);
            }
            return new ByteArrayInputStream(streams.get(name));
        }

        @Override
        public List<String> streams() {
            return List.copyOf(streams.keySet());
        }

        @Override
        public boolean compareAndSet(String name, @Nullable Entry expected, String text) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void writeStream(String name, InputStream data, long length) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void deleteStream(String name) {
            throw new UnsupportedOperationException();
        }
    }
}
