package io.elastickv.embedded.internal.lifecycle.shipping.stored;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.shared.MeetingStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The head record, which names the streams of the shipped log. Not thread-safe. */
final class LogHead implements Writable {
    static final String NAME = "log";

    /** The record that holds a recent head, so that the states do not all depend on one record. */
    static final String COPY = "log-copy";

    /** The start of the names of all streams of the log. The writer's ID follows. */
    static final String STREAM_PREFIX = "log-";

    /** The number of writers so far. */
    long epoch;

    /** The ID of the present writer: the epoch, a hyphen and a random word. */
    String writer = "";

    /** The number of writes of this record. */
    long revision;

    /** The cluster to whose groups the positions refer. */
    String cluster = "";

    final NavigableMap<Integer, Position> positions = new TreeMap<>();

    /** The time of the last cut. */
    long millis;

    /** The base that the log continues, or null if the entries cannot be restored yet. */
    RestorePoint.@Nullable Base base;

    /** The size of all segments so far, and that size when the base was begun. */
    long loggedBytes;

    long loggedBytesAtBase;
    long nextSegment;

    /** The writer of each series of segments, by the number of the first segment. */
    final NavigableMap<Long, String> segmentWriters = new TreeMap<>();

    /** The older states, with the oldest first, and the time at which the next interval for such a state began. */
    final List<RestorePoint> retained = new ArrayList<>();

    long retainedMillis;

    /** Whether the head has the second format, which stores the {@link #history}. */
    boolean hasHistory;

    final LogHistory history = new LogHistory(this);

    /** Returns the word by which a tail record says that it follows this head. */
    String tag() {
        return writer + "." + revision;
    }

    /** Returns the present state if it has a base. */
    Optional<RestorePoint> present() {
        return Optional.ofNullable(base).map(found -> new RestorePoint(found, nextSegment, millis));
    }

    /** Returns the retained states, followed by the present state. */
    List<RestorePoint> listed() {
        return Stream.concat(retained.stream(), present().stream()).toList();
    }

    /** Returns the states to offer, with the oldest first. If possible, two of them have different bases. */
    List<RestorePoint> points() {
        List<RestorePoint> points = new ArrayList<>(retained);
        points.removeIf(point -> !history.isReadable(point));
        if (points.stream().allMatch(point -> point.base().equals(base))) {
            history.spareState().ifPresent(spare -> {
                // The spare takes the place of the oldest state, which remains within a period.
                points.subList(0, Math.min(1, points.size())).clear();
                points.add(0, spare);
            });
        }
        present().ifPresent(points::add);
        return points;
    }

    /** Returns all known states, including damaged ones, with the present state first. */
    List<RestorePoint> kept() {
        List<RestorePoint> points = new ArrayList<>(retained);
        history.spareState().ifPresent(points::add);
        history.periods().forEach(period -> points.addAll(List.of(period.first(), period.last())));
        Collections.reverse(points);
        return points;
    }

    /** Returns the streams of the states without known damage, beginning with those of the present state. */
    Set<String> readableStreams() {
        Set<String> names = new LinkedHashSet<>();
        kept().stream().filter(history::isReadable).forEach(point -> names.addAll(streamsOf(point)));
        return names;
    }

    /** Forgets the writers of the segments that no state needs. */
    void trimWriters() {
        long first = kept().stream()
                .mapToLong(point -> point.base().firstSegment())
                .min()
                .orElse(0);
        segmentWriters
                .headMap(Objects.requireNonNullElse(segmentWriters.floorKey(first), 0L))
                .clear();
    }

    String segmentName(long number) {
        Map.Entry<Long, String> series = segmentWriters.floorEntry(number);
        return STREAM_PREFIX + (series == null ? "" : series.getValue()) + "-" + number;
    }

    List<String> segmentNames(long first, long end) {
        return LongStream.range(first, end).mapToObj(this::segmentName).toList();
    }

    List<String> streamsOf(RestorePoint point) {
        List<String> names = new ArrayList<>(segmentNames(point.base().firstSegment(), point.endSegment()));
        point.base().streams().keySet().forEach(group -> names.add(point.base().streamOf(group)));
        return names;
    }

    void advance(long cutMillis, Map<Integer, Position> changed, Collection<Integer> ended) {
        millis = cutMillis;
        positions.putAll(changed);
        ended.forEach(positions::remove);
    }

    boolean isComplete() {
        for (Position position : positions.values()) {
            if (!position.marked()) {
                return false;
            }
        }
        return base != null;
    }

    @Override
    public void writeTo(ByteWriter out) {
        out.putVarint(epoch).putUtf8(writer).putVarint(revision).putUtf8(cluster);
        Position.write(out, positions);
        out.putLong(millis)
                .putVarint(loggedBytes)
                .putVarint(loggedBytesAtBase)
                .putVarint(nextSegment)
                .putVarint(segmentWriters.size());
        segmentWriters.forEach((first, id) -> out.putVarint(first).putUtf8(id));
        out.putLong(retainedMillis)
                .putVarint(retained.size())
                .putBoolean(base != null)
                .putEach(listed(), out::put);
        if (hasHistory) {
            out.put(history);
        }
    }

    /** Returns the text for the record {@link #NAME} or {@link #COPY}. */
    String toText(String name) {
        return LogItems.toText(name, hasHistory ? LogItems.HISTORY_VERSION : LogItems.VERSION, this);
    }

    /** Reads the head without its tail. Blocks. */
    static LogHead fetch(MeetingStore place) throws IOException {
        return parse(NAME, place.read(NAME).orElse(null));
    }

    /** Parses the record. A missing record stands for an empty log. */
    static LogHead parse(String name, MeetingStore.@Nullable Entry entry) throws DamagedLogException {
        return entry == null ? new LogHead() : LogItems.fromText(name, entry.text(), LogHead::read);
    }

    private static LogHead read(ByteReader in) {
        LogHead head = new LogHead();
        head.epoch = in.getNonNegative();
        head.writer = in.getUtf8();
        head.revision = in.getNonNegative();
        head.cluster = in.getUtf8();
        head.positions.putAll(Position.read(in));
        head.millis = in.getLong();
        head.loggedBytes = in.getNonNegative();
        head.loggedBytesAtBase = in.getNonNegative();
        head.nextSegment = in.getNonNegative();
        for (int left = in.getCount(1); left > 0; left--) {
            head.segmentWriters.put(in.getNonNegative(), in.getUtf8());
        }
        head.retainedMillis = in.getLong();
        int older = in.getCount(1);
        boolean hasBase = in.getBoolean();
        head.retained.addAll(in.getList(older, () -> RestorePoint.read(in)));
        head.base = hasBase ? RestorePoint.read(in).base() : null;
        head.hasHistory = in.hasRemaining();
        if (head.hasHistory) {
            head.history.read(in);
        } else {
            head.history.infer();
        }
        return head;
    }
}
