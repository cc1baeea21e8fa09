package io.elastickv.embedded.internal.raft.log;

import io.elastickv.embedded.internal.files.NodeFiles.NodeFile;
import io.elastickv.embedded.internal.raft.log.LogFormat.SegmentHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * Finds and validates the frames in a segment file. The scanner verifies every length before using it. This class is
 * not thread-safe.
 */
final class FrameScanner {

    private final FileWindow window;
    private final CRC32C crc = new CRC32C();
    private SegmentHeader segment = new SegmentHeader(0, 0, 0, 0, 0, false);
    private long size;

    // This field and the following fields hold the results of the last call to the check method.
    private String problem = "";
    private long problemOffset;
    private long frameEnd;
    private boolean barrier;
    private ByteBuffer headers = ByteBuffer.allocate(64 * LogFormat.RECORD_HEADER_BYTES);

    public FrameScanner(int bufferBytes) {
        window = new FileWindow(bufferBytes);
    }

    /** Switches to {@code file}, whose segment header is {@code header}. */
    public void open(NodeFile file, SegmentHeader header) throws IOException {
        window.open(file);
        segment = header;
        size = file.size();
    }

    public FileWindow window() {
        return window;
    }

    public long size() {
        return size;
    }

    /** Returns a description of the defect in the last checked frame. */
    public String problem() {
        return problem;
    }

    /** Returns the file offset of the defect in the last checked frame. */
    public long problemOffset() {
        return problemOffset;
    }

    /**
     * Returns the offset at which the last checked frame ends. If that frame has no valid header, returns the next
     * offset at which a frame could begin.
     */
    public long frameEnd() {
        return frameEnd;
    }

    /**
     * Returns whether the last checked frame (the records of one log write) is marked as a barrier. The mark means that
     * all earlier frames were durable when the marked frame was written.
     */
    public boolean isBarrier() {
        return barrier;
    }

    /**
     * Returns the record headers of the last checked frame (the records of one log write). The headers are stored one
     * after another, from position 0. The check copies the headers into this buffer, so that a frame larger than the
     * read buffer need not be read twice.
     */
    public ByteBuffer headers() {
        return headers;
    }

    /**
     * Returns whether a complete, valid frame begins at offset {@code at}. Afterwards, {@link #frameEnd} and
     * {@link #problem} provide the details.
     */
    public boolean check(long at) throws IOException {
        int index = window.find(at, LogFormat.FRAME_HEADER_BYTES);
        frameEnd = at + LogFormat.ALIGNMENT;
        barrier = false;
        if (index < 0 || !isHeader(index, at)) {
            return problem(at, "no frame begins here");
        }
        ByteBuffer buffer = window.buffer();
        long end = at + LogFormat.FRAME_HEADER_BYTES + buffer.getInt(index + 4);
        int records = buffer.getInt(index + 32) & ~LogFormat.FRAME_BARRIER;
        barrier = (buffer.getInt(index + 32) & LogFormat.FRAME_BARRIER) != 0;
        frameEnd = end;
        if (end > size) {
            return problem(at, "the file ends within the frame");
        }
        int found = 0;
        headers.clear();
        for (long record = at + LogFormat.FRAME_HEADER_BYTES; record < end; found++) {
            int header = end - record < LogFormat.RECORD_HEADER_BYTES
                    ? -1
                    : window.find(record, LogFormat.RECORD_HEADER_BYTES);
            int payload = header < 0 ? -1 : window.buffer().getInt(header + 4);
            if (payload < 0 || record + LogFormat.recordBytes(payload) > end) {
                return problem(record, "the length of a record is wrong");
            }
            keepHeader(header);
            int expected = window.buffer().getInt(header) ^ LogFormat.recordMask(segment.salt());
            crc.reset();
            if (!window.updateCrc(crc, record + 4, LogFormat.RECORD_HEADER_BYTES - 4 + payload)
                    || (int) crc.getValue() != expected) {
                return problem(record, "the checksum of a record is wrong");
            }
            record += LogFormat.recordBytes(payload);
        }
        return found == records || problem(at, "the frame has " + found + " records instead of " + records);
    }

    /**
     * Returns the offset of the first frame header of this segment at or after {@code from}, or -1 if there is none.
     */
    public long findFrame(long from, boolean barriersOnly) throws IOException {
        long at = (from + LogFormat.ALIGNMENT - 1) / LogFormat.ALIGNMENT * LogFormat.ALIGNMENT;
        for (; at + LogFormat.FRAME_HEADER_BYTES <= size; at += LogFormat.ALIGNMENT) {
            int index = window.find(at, LogFormat.FRAME_HEADER_BYTES);
            if (index >= 0
                    && isHeader(index, at)
                    && (!barriersOnly || (window.buffer().getInt(index + 32) & LogFormat.FRAME_BARRIER) != 0)) {
                return at;
            }
        }
        return -1;
    }

    /**
     * Returns the offset after the last non-zero byte at or after {@code from}, or {@code from} if all remaining bytes
     * are zero.
     */
    public long findDirtyEnd(long from) throws IOException {
        long dirtyEnd = from;
        long at = from;
        while (at < size) {
            int available = window.available(at);
            if (available == 0) {
                break;
            }
            int index = window.find(at, 1);
            for (int i = 0; i < available; i++) {
                if (window.buffer().get(index + i) != 0) {
                    dirtyEnd = at + i + 1;
                }
            }
            at += available;
        }
        return dirtyEnd;
    }

    private void keepHeader(int index) {
        if (!headers.hasRemaining()) {
            headers = ByteBuffer.allocate(2 * headers.capacity()).put(headers.flip());
        }
        window.buffer().get(index, headers.array(), headers.position(), LogFormat.RECORD_HEADER_BYTES);
        headers.position(headers.position() + LogFormat.RECORD_HEADER_BYTES);
    }

    private boolean isHeader(int index, long at) {
        return LogFormat.isFrameHeader(window.buffer(), index, segment.sequence(), at, crc)
                && window.buffer().getLong(index + 24) == segment.salt();
    }

    private boolean problem(long offset, String what) {
        problemOffset = offset;
        problem = what;
        return false;
    }
}
