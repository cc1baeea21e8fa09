package io.elastickv.embedded.internal.lifecycle.shipping.stored;

import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.shared.MeetingStore;
import java.io.IOException;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Copies the head, and deletes the streams of the log that no state needs. May run on another thread while the writer
 * continues.
 */
public final class StreamSweep {
    private final MeetingStore place;
    private final Environment environment;
    private final String writer;

    StreamSweep(MeetingStore place, Environment environment, String writer) {
        this.environment = environment;
        this.place = place;
        this.writer = writer;
    }

    /**
     * Deletes the streams. Blocks.
     *
     * @param unfinished supplies the base that is being written, or null
     * @throws DamagedLogException if a state lacks one of its streams
     */
    public void run(Supplier<ShippedLogWriter.@Nullable BaseStart> unfinished) throws IOException {
        Set<String> missing = copyHead(place, environment).readableStreams();
        Set<String> streams = new TreeSet<>(place.streams());
        // The order matters: a listed stream that neither the unfinished base nor the later head needs stays unused.
        ShippedLogWriter.BaseStart next = unfinished.get();
        LogHead head = LogHead.fetch(place);
        if (!head.writer.equals(writer)) {
            return;
        }
        missing.removeAll(streams);
        missing.retainAll(head.readableStreams());
        if (!missing.isEmpty()) {
            throw new DamagedLogException(missing.iterator().next(), "is missing", null);
        }
        head.kept().forEach(point -> head.streamsOf(point).forEach(streams::remove));
        if (next != null) {
            head.segmentNames(next.firstSegment(), head.nextSegment).forEach(streams::remove);
            streams.removeIf(name -> name.startsWith(next.name() + "-"));
        }
        for (String stream : streams) {
            StreamName name = StreamName.parse(stream);
            if (name != null && !mayBeNamedLater(name, head)) {
                place.deleteStream(stream);
            }
        }
    }

    /** A successor writes one segment before it replaces the head. */
    private boolean mayBeNamedLater(StreamName name, LogHead head) {
        return name.isSegment()
                && name.number() >= head.nextSegment
                && (name.writer().equals(writer) || name.epoch() == head.epoch + 1);
    }

    /** Updates the copy of the head, and returns the head. Any node may do so at any time. Blocks. */
    static LogHead copyHead(MeetingStore place, Environment environment) throws IOException {
        for (int attempt = 0; attempt < 5; attempt++) {
            // Because the copy is read first, an older head never replaces a newer one.
            MeetingStore.Entry copy = place.read(LogHead.COPY).orElse(null);
            LogHead head = LogHead.fetch(place);
            String[] words = head.toText(LogHead.COPY).split(" ", 2);
            // A meeting place may rely on never receiving the same text twice.
            String text = words[0] + "-" + environment.randomHex(6) + " " + words[1];
            if (!head.hasHistory
                    || (copy != null
                            && copy.text()
                                    .substring(copy.text().indexOf(' ') + 1)
                                    .equals(words[1]))
                    || place.compareAndSet(LogHead.COPY, copy, text)) {
                return head;
            }
        }
        throw new IOException("the record " + LogHead.COPY + " changed during each attempt to write it");
    }
}
