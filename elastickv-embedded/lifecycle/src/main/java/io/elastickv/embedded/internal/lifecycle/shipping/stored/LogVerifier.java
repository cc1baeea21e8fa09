package io.elastickv.embedded.internal.lifecycle.shipping.stored;

import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.replicas.checkpoint.SnapshotStream;
import io.elastickv.embedded.internal.shared.MeetingStore;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;

/** Reads the stored log and compares its checksums, while the log's writer may continue. The methods block. */
public final class LogVerifier {
    /** Slows a verification down, and ends it by throwing an exception. */
    public interface Pace {
        default void beforeStream() throws IOException {}

        default void afterBytes(int count) throws IOException {}
    }

    /** The number and the size of the intact streams, and the damage that was found. */
    public record Result(long streams, long bytes, List<DamagedLogException> damage) {}

    /** The number of problems after which a verification on request ends. */
    private static final int MAX_PROBLEMS = 100;

    private final MeetingStore place;
    private final Downloads downloads;
    private final Pace pace;

    private LogVerifier(Downloads downloads, Pace pace) {
        this.place = downloads.place();
        this.downloads = downloads;
        this.pace = pace;
    }

    /** Verifies everything at full speed. */
    public static Result onRequest(ShippedLog log) throws IOException {
        List<DamagedLogException> damage = new ArrayList<>(log.damage().stream().toList());
        try {
            LogHead.parse(LogHead.COPY, log.place.read(LogHead.COPY).orElse(null));
        } catch (DamagedLogException e) {
            damage.add(e);
        }
        if (log.needsRepair() || (!log.hasBase() && !log.head.retained.isEmpty())) {
            damage.add(
                    new DamagedLogException("the present state cannot be restored until a new base is written", null));
        }
        return new LogVerifier(new Downloads(log.place, Environment.SYSTEM, Downloads.BRIEF, () -> true), new Pace() {})
                .verifyAll(log.head.readableStreams(), damage, MAX_PROBLEMS);
    }

    /**
     * Verifies everything at a limited rate, and returns false if the log has no present state.
     *
     * @throws DamagedLogException at the first damage
     */
    public static boolean inBackground(MeetingStore place, Environment environment, Pace pace, BooleanSupplier wanted)
            throws IOException {
        ShippedLog log = ShippedLog.read(place);
        List<String> names = new ArrayList<>(log.head.readableStreams());
        // Nodes that each ship the log for a short time must not all verify the same streams.
        int present = log.head
                .present()
                .map(point -> log.head.streamsOf(point).size())
                .orElse(0);
        Collections.rotate(
                names.subList(0, Math.min(present, names.size())),
                environment.random().nextInt());
        Result result = new LogVerifier(new Downloads(place, environment, Downloads.PATIENT, wanted), pace)
                .verifyAll(names, new ArrayList<>(log.damage().stream().toList()), 1);
        if (!result.damage.isEmpty()) {
            throw result.damage.get(0);
        }
        return log.hasBase() && !log.needsRepair();
    }

    /**
     * Copies the head, checks that all parts of the present state exist, and reads them if they are small.
     *
     * @return false if the log has no present state
     * @throws DamagedLogException at the first damage
     */
    public static boolean atStop(MeetingStore place, Environment environment, Executor readers, long smallBytes)
            throws IOException {
        LogHead head = StreamSweep.copyHead(place, environment);
        RestorePoint present = head.present().orElse(null);
        if (present == null) {
            return false;
        }
        List<String> names = head.streamsOf(present);
        checkListed(place, names);
        if (present.base().bytes() + head.loggedBytes - head.loggedBytesAtBase <= smallBytes) {

            LogVerifier verifier =
                    new LogVerifier(new Downloads(place, environment, Downloads.BRIEF, () -> true), new Pace() {});
            ReadAhead<Long> sizes = new ReadAhead<>(environment, readers, names, verifier::verify, size -> 0);
            while (sizes.hasNext()) {
                sizes.next();
            }
        }
        return true;
    }

    private static void checkListed(MeetingStore place, List<String> names) throws IOException {
        Set<String> missing = new TreeSet<>(names);
        place.wholeStreams().forEach(missing::remove);
        if (!missing.isEmpty()) {
            throw new DamagedLogException(missing.iterator().next(), "is missing, in whole or in part", null);
        }
    }

    private Result verifyAll(Collection<String> names, List<DamagedLogException> damage, int mostProblems)
            throws IOException {
        Queue<String> left = new ArrayDeque<>(names);
        long streams = 0;
        long bytes = 0;
        while (!left.isEmpty() && damage.size() < mostProblems) {
            String name = left.remove();
            try {
                bytes += verify(name);
                streams++;
            } catch (DamagedLogException e) {
                // The writer may have dropped the stream's states in the meantime.
                Set<String> needed = ShippedLog.withHead(
                                place, place.read(LogHead.NAME).orElse(null))
                        .head
                        .readableStreams();
                left.retainAll(needed);
                if (needed.contains(name)) {
                    damage.add(e);
                }
            }
        }
        return new Result(streams, bytes, damage);
    }

    /** Returns the size of an intact stream. */
    private long verify(String name) throws IOException {
        pace.beforeStream();
        return downloads.read(name, data -> {
            Paced paced = new Paced(data);
            StreamName parts = StreamName.parse(name);
            if (parts == null || parts.isSegment()) {
                LogItems.verify(name, paced);
            } else {
                SnapshotStream.verify(paced);
            }
            return paced.bytes;
        });
    }

    private final class Paced extends FilterInputStream {
        long bytes;

        Paced(InputStream data) {
            super(data);
        }

        @Override
        public int read(byte[] target, int from, int most) throws IOException {
            int count = in.read(target, from, most);
            if (count > 0) {
                bytes += count;
                pace.afterBytes(count);
            }
            return count;
        }
    }
}
