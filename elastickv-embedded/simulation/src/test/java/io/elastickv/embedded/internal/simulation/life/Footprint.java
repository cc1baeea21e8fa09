package io.elastickv.embedded.internal.simulation.life;

import io.elastickv.embedded.internal.node.NodeInspection;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** What all instances of a life occupy together at one time. */
record Footprint(Map<String, Long> heapByField, long storedBytes, long diskBytes, long meetingPlaceBytes) {
    static final String STORED = "stored bytes";
    static final String DISK = "disk";
    static final String MEETING_PLACE = "meeting place";

    static Footprint of(Life life) {
        SimulatedDatabase place = life.database;
        return new Footprint(
                HeapCensus.of(life),
                life.instances.stream().mapToLong(Footprint::storedBytes).sum(),
                life.instances.stream().mapToLong(Footprint::diskBytes).sum(),
                place.streams.values().stream()
                                .mapToLong(stream -> stream.length)
                                .sum()
                        + Stream.concat(Stream.of(place.record), place.logRecords.values().stream())
                                .mapToLong(entry -> entry.text().length())
                                .sum());
    }

    private static long storedBytes(Instance instance) {
        return NodeInspection.shards(instance.node).values().stream()
                .mapToLong(shard -> shard.stateMachine().store().dataBytes())
                .sum();
    }

    private static long diskBytes(Instance instance) {
        long bytes = 0;
        try (Stream<Path> files = Files.walk(instance.temporaryDirectory())) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                bytes += Files.size(file);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes;
    }

    long heapBytes() {
        return heapByField.values().stream().mapToLong(Long::longValue).sum();
    }

    /** Returns all amounts by name. The heap appears once for each field, so that a small leak stands out. */
    private Map<String, Long> amounts() {
        Map<String, Long> amounts = new TreeMap<>(heapByField);
        // This cache holds at most 2,048 keys for each replica, but needs more than four hours to fill.
        amounts.keySet().removeIf(field -> field.contains(".AbsentKeys"));
        amounts.putAll(Map.of(STORED, storedBytes, DISK, diskBytes, MEETING_PLACE, meetingPlaceBytes));
        return amounts;
    }

    /**
     * Returns the amounts that have grown from one period to a later one, with their ranges in both periods. Logs and
     * checkpoints rise and fall, so an amount has grown only if both its lowest and its highest value have.
     */
    static Map<String, String> growth(List<Footprint> earlier, List<Footprint> later) {
        Map<String, String> grown = new TreeMap<>();
        for (String name : later.get(0).amounts().keySet()) {
            LongSummaryStatistics before = rangeOf(name, earlier);
            LongSummaryStatistics after = rangeOf(name, later);
            if (exceeds(after.getMin(), before.getMin()) && exceeds(after.getMax(), before.getMax())) {
                grown.put(
                        name, before.getMin() + "-" + before.getMax() + " -> " + after.getMin() + "-" + after.getMax());
            }
        }
        return grown;
    }

    private static LongSummaryStatistics rangeOf(String name, List<Footprint> period) {
        return period.stream()
                .mapToLong(footprint -> footprint.amounts().getOrDefault(name, 0L))
                .summaryStatistics();
    }

    private static boolean exceeds(long bytes, long earlierBytes) {
        return bytes > earlierBytes + earlierBytes / 20 + 4_096;
    }

    @Override
    public String toString() {
        return "heap " + heapBytes() + ", stored " + storedBytes + ", disk " + diskBytes + ", meeting place "
                + meetingPlaceBytes;
    }
}
