package io.elastickv.embedded.internal.lifecycle.shipping.stored;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.common.Environment;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Reads the end of the log backwards, to find facts that the head does not keep. Used once. The methods block. */
public final class RecentBatches implements LogItems.Visitor {
    private static final int MAX_SEGMENTS = 256;

    /** Limits the search, because a recovery does not poll the cluster's record during the search. */
    private static final long MAX_NANOS = 1_000_000_000L;

    private sealed interface Item {}

    /** A run, whose entries after {@code beforeCommands} are all commands. */
    private record Run(int group, long beforeCommands, boolean hasOnlyCommands) implements Item {}

    private record Cut(List<Integer> ended) implements Item {}

    private final ShippedLog log;
    private final Environment environment;
    private final long beganNanos;
    private final long oldestSegment;
    private final Deque<Item> unread = new ArrayDeque<>();
    private long segment;

    public RecentBatches(ShippedLog log, Environment environment) throws IOException {
        this.log = log;
        this.environment = environment;
        this.beganNanos = environment.nanoTime();
        this.segment = log.head.nextSegment;
        this.oldestSegment = Math.max(
                segment - MAX_SEGMENTS,
                log.head.kept().stream()
                        .mapToLong(point -> point.base().firstSegment())
                        .reduce(segment, Math::min));
        for (byte[] batch : log.tail) {
            LogItems.read(batch, this);
        }
    }

    /** Returns the given groups that have ended according to a recent cut. */
    public Set<Integer> endedAmong(Set<Integer> groups) throws IOException {
        Set<Integer> found = new TreeSet<>();
        for (Item item = previous(); item != null; item = found.size() < groups.size() ? previous() : null) {
            if (item instanceof Cut cut) {
                cut.ended.stream().filter(groups::contains).forEach(found::add);
            }
        }
        return found;
    }

    /** Returns the index that precedes the commands with which a group's last batch ends, if that batch is recent. */
    public OptionalLong indexBeforeLastCommands(int group) throws IOException {
        OptionalLong found = OptionalLong.empty();
        for (Item item = previous(); item != null && (item instanceof Run || found.isEmpty()); item = previous()) {
            if (item instanceof Run run && run.group == group) {
                found = OptionalLong.of(run.beforeCommands);
                if (!run.hasOnlyCommands) {
                    break;
                }
            }
        }
        return found;
    }

    private @Nullable Item previous() throws IOException {
        while (unread.isEmpty() && segment > oldestSegment && environment.nanoTime() - beganNanos < MAX_NANOS) {
            String name = log.head.segmentName(--segment);
            try {
                byte[] items = new Downloads(log.place, environment, Downloads.BRIEF, () -> true)
                        .read(name, data -> LogItems.unwrap(name, data.readAllBytes(), ByteReader::getRest));
                LogItems.read(items, this);
            } catch (DamagedLogException e) {
                return null; // The verification reports the damage.
            }
        }
        return unread.pollLast();
    }

    @Override
    public void run(int group, long firstIndex, List<byte[]> commands) {
        int start = commands.size();
        while (start > 0 && commands.get(start - 1).length > 0) {
            start--;
        }
        unread.add(new Run(group, firstIndex + start - 1, start == 0));
    }

    @Override
    public void cut(long millis, Map<Integer, Position> changed, List<Integer> ended) {
        unread.add(new Cut(ended));
    }
}
