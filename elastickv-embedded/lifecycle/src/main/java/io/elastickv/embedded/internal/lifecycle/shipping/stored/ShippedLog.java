package io.elastickv.embedded.internal.lifecycle.shipping.stored;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.shared.MeetingStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The stored log as of one read: the head, and the batches in the tail records. Not thread-safe. */
public final class ShippedLog {
    static final int TAIL_RECORDS = 64;

    final MeetingStore place;

    /** The head, with the positions after the tail. */
    final LogHead head;

    /** The batches that follow the last segment. */
    final List<byte[]> tail = new ArrayList<>();

    /** The records from which the tail was read, until a writer takes them over. */
    final List<MeetingStore.@Nullable Entry> tailRecords = new ArrayList<>();

    /** Whether a new writer has ended the tail with a record that has no batch. */
    boolean sealed;

    /** The damage of the head or the tail, because of which the log may end early. */
    @Nullable
    DamagedLogException damage;

    /** Whether the head is damaged, outdated or missing, so that its copy or an empty head stands in. */
    boolean lacksHead;

    ShippedLog(MeetingStore place, LogHead head) {
        this.place = place;
        this.head = head;
    }

    /** Reads the log up to the end of its tail, without disturbing its writer. Blocks. */
    public static ShippedLog read(MeetingStore place) throws IOException {
        ShippedLog log = trustingHead(place, place.read(LogHead.NAME).orElse(null));
        log.readTail(new TailReader(place, null));
        return log;
    }

    /** Reads the log, and searches the copy and the remaining tail records for signs of lost batches. Blocks. */
    public static ShippedLog read(MeetingStore place, Environment environment) throws IOException {
        ShippedLog log = withHead(place, place.read(LogHead.NAME).orElse(null));
        TailReader records = new TailReader(place, environment);
        log.searchBeyond(log.readTail(records), records);
        return log;
    }

    /** Reads a log whose writer may be running, including every batch that was stored before this call. Blocks. */
    public static ShippedLog readBesideWriter(MeetingStore place, Environment environment) throws IOException {
        ShippedLog log = read(place, environment);
        // After a new head, the writer overwrites the tail records. The segments of that head have their batches.
        ShippedLog later = withHead(place, place.read(LogHead.NAME).orElse(null));
        if (later.lacksHead && later.points().isEmpty()) {
            throw later.damage().orElseThrow();
        }
        return later.head.tag().equals(log.head.tag()) ? log : later;
    }

    /** Returns the log without its tail. */
    static ShippedLog withHead(MeetingStore place, MeetingStore.@Nullable Entry entry) throws IOException {
        MeetingStore.Entry copied = place.read(LogHead.COPY).orElse(null);
        LogHead copy;
        try {
            copy = LogHead.parse(LogHead.COPY, copied);
        } catch (DamagedLogException e) {
            copy = new LogHead();
        }
        DamagedLogException problem;
        try {
            LogHead head = LogHead.parse(LogHead.NAME, entry);
            boolean isBehind =
                    entry == null ? copied != null : copy.epoch >= head.epoch && copy.revision > head.revision;
            // A running writer may have replaced both records in the meantime.
            if (!isBehind || (entry != null && !place.read(LogHead.NAME).equals(Optional.of(entry)))) {
                return new ShippedLog(place, head);
            }
            problem = new DamagedLogException(
                    LogHead.NAME, entry == null ? "is missing" : "is older than its copy", null);
        } catch (DamagedLogException e) {
            problem = e;
        }
        ShippedLog log = new ShippedLog(place, copy);
        log.damage = problem;
        log.lacksHead = true;
        return log;
    }

    /** Like {@link #withHead}, but reads the copy only if the head is unreadable. */
    static ShippedLog trustingHead(MeetingStore place, MeetingStore.@Nullable Entry entry) throws IOException {
        try {
            return entry == null ? withHead(place, null) : new ShippedLog(place, LogHead.parse(LogHead.NAME, entry));
        } catch (DamagedLogException e) {
            return withHead(place, entry);
        }
    }

    static String tailName(int number) {
        return "log-tail-" + number;
    }

    /** Reads the tail records, and returns the first record that has no batch. */
    MeetingStore.@Nullable Entry readTail(TailReader records) throws IOException {
        while (tail.size() < TAIL_RECORDS) {
            MeetingStore.Entry entry = records.next();
            byte[] batch = null;
            try {
                batch = batchIn(tail.size(), entry);
            } catch (DamagedLogException e) {
                damage = Objects.requireNonNullElse(damage, e);
            }
            if (batch == null || batch.length == 0) {
                sealed = batch != null;
                return entry;
            }
            LogItems.read(ByteReader.from(ByteBuffer.wrap(batch)), new LogItems.Visitor() {
                @Override
                public void cut(long millis, Map<Integer, Position> changed, List<Integer> ended) {
                    head.advance(millis, changed, ended);
                }
            });
            tail.add(batch);
            tailRecords.add(entry);
        }
        return null;
    }

    private void searchBeyond(MeetingStore.@Nullable Entry end, TailReader records) throws IOException {
        String name = tailName(tail.size());
        for (int number = tail.size() + 1; number < TAIL_RECORDS && damage == null && head.revision > 0; number++) {
            MeetingStore.Entry entry = records.next();
            if (entry == null && end != null) {
                return; // The records are created in ascending order.
            }
            // A running writer may have continued the tail in the meantime.
            if (entry != null && (end == null || followsHead(number, entry))) {
                if (place.read(name).equals(Optional.ofNullable(end))) {
                    damage = new DamagedLogException(name, "is missing or outdated", null);
                }
                return;
            }
        }
    }

    private boolean followsHead(int number, MeetingStore.Entry entry) {
        try {
            return batchIn(number, entry) != null;
        } catch (DamagedLogException e) {
            return false; // An intact record has already ended the tail.
        }
    }

    /** Returns the batch in a tail record, or null if that record does not follow the head. */
    byte @Nullable [] batchIn(int number, MeetingStore.@Nullable Entry entry) throws DamagedLogException {
        if (entry == null) {
            if (head.hasHistory) {
                throw new DamagedLogException(tailName(number), "is missing", null);
            }
            return null;
        }
        Map.Entry<String, byte[]> content = parseTail(number, entry);
        return content.getKey().split(" ", 2)[0].equals(head.tag()) ? content.getValue() : null;
    }

    /** Returns the tag and the batch of a tail record. */
    static Map.Entry<String, byte[]> parseTail(int number, MeetingStore.Entry entry) throws DamagedLogException {
        return LogItems.fromText(tailName(number), entry.text(), in -> Map.entry(in.getUtf8(), in.getRest()));
    }

    /** Returns the damage of the head or the tail, because of which the log may lack its last batches. */
    public Optional<DamagedLogException> damage() {
        return Optional.ofNullable(damage);
    }

    /**
     * Returns the damage that may hide acknowledged writes, or null.
     *
     * @param hasStopped whether the cluster's record says that the segments have all writes, which makes the tail
     *     needless
     */
    public @Nullable DamagedLogException shortening(boolean hasStopped) {
        if (!hasBase()
                && !head.retained.isEmpty()
                && !head.history.isReadable(head.retained.get(head.retained.size() - 1))) {
            return new DamagedLogException("its repair is not finished", null);
        }
        return hasStopped && !lacksHead ? null : damage;
    }

    /** Returns whether a stream of the present state is known to be damaged. */
    public boolean needsRepair() {
        return head.present().filter(point -> !head.history.isReadable(point)).isPresent();
    }

    /** Returns the names of the streams that the log keeps. */
    public Set<String> streams() {
        return head.kept().stream()
                .flatMap(point -> head.streamsOf(point).stream())
                .collect(Collectors.toSet());
    }

    /** Returns whether the damage is in a stream that the log no longer keeps, and that may have been deleted. */
    public boolean hasDropped(DamagedLogException found) {
        return StreamName.parse(found.part()) != null && !streams().contains(found.part());
    }

    /** Returns the ID of the cluster that has shipped last, or an empty string. */
    public String cluster() {
        return head.cluster;
    }

    /** Returns a view of the position of each group. */
    public SortedMap<Integer, Position> positions() {
        return Collections.unmodifiableSortedMap(head.positions);
    }

    /** Returns the states that can be restored, with the oldest first. */
    public List<RestorePoint> points() {
        return head.points();
    }

    /** Returns whether the entries up to the {@link #positions} can be restored. */
    public boolean hasBase() {
        return head.base != null;
    }

    /** Returns whether the point is the state at the {@link #positions}. */
    public boolean endsAt(RestorePoint point) {
        return head.present()
                .filter(present -> head.history.waysTo(present).contains(point))
                .isPresent();
    }

    /** Returns whether the log has every write that the cluster has acknowledged or shown. */
    public boolean isCompleteFor(String clusterId) {
        return damage == null && head.cluster.equals(clusterId) && head.isComplete();
    }
}
