package io.elastickv.embedded.internal.lifecycle.shipping.stored;

import io.elastickv.embedded.internal.common.Backoff;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.shared.MeetingStore;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointDamagedException;
import io.elastickv.embedded.internal.storage.checkpoint.MalformedCheckpointException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads streams of the log. A broken download is repeated, and damage is told apart from an outage. Thread-safe.
 *
 * @param patience how often a stream must fail at the same byte, while another stream can be read, to count as damaged
 * @param wanted returns false when the result is no longer needed
 */
record Downloads(MeetingStore place, Environment environment, int patience, BooleanSupplier wanted) {
    /** The patience of a node, which amounts to about a minute. */
    static final int PATIENT = 60;

    /** The patience while a person or a stop is waiting. */
    static final int BRIEF = 5;

    private static final Logger LOG = LoggerFactory.getLogger(Downloads.class);

    /** The attempts without a pause. Wrong contents count as damage only when they have arrived this often. */
    private static final int PROMPT_ATTEMPTS = 4;

    private static final int ATTEMPTS_PER_WARNING = 12;

    /** The number of other streams that are tried, because some of them may be damaged too. */
    private static final int PROBES = 3;

    /** Consumes a stream from its start, once for each attempt. */
    interface Reader<T> {
        T read(InputStream data) throws IOException;
    }

    /**
     * Returns the result of the first attempt that succeeds. The reader's own failures are not repeated. Blocks.
     *
     * @throws DamagedLogException if the stream is missing, corrupt, or the only one that cannot be read
     */
    <T> T read(String name, Reader<T> reader) throws IOException {
        int corrupt = 0;
        int alike = 0;
        long failedAt = 0;
        long endedAt = 0;
        for (int attempt = 1; ; attempt++) {
            IOException failure;
            Source source = new Source(place, name);
            try (source) {
                return reader.read(source);
            } catch (DamagedLogException | CheckpointDamagedException | MalformedCheckpointException e) {
                if (source.hasEnded && source.position != endedAt) {
                    corrupt = 0; // A stored stream has one length, so a download may have ended early.
                    endedAt = source.position;
                }
                if (++corrupt == PROMPT_ATTEMPTS) {
                    throw new DamagedLogException(name, "is corrupt", e);
                }
                failure = new BrokenException(name, source.position, new IOException("its length varies", e));
            } catch (BrokenException e) {
                failure = e;
                alike = attempt > 1 && e.position == failedAt && failsAlone(name, e) ? alike + 1 : 0;
                failedAt = e.position;
            }
            if (alike >= patience) {
                throw new DamagedLogException(name, "cannot be read: " + failure.getCause(), failure);
            }
            pauseAfter(attempt, failure);
        }
    }

    private void pauseAfter(int attempt, IOException failure) throws IOException {
        if (attempt >= 2 * patience
                || !wanted.getAsBoolean()
                || Thread.currentThread().isInterrupted()) {
            throw failure;
        }
        if (attempt % ATTEMPTS_PER_WARNING == 0) {
            LOG.warn("{}. The download is repeated", failure.getMessage());
        }
        if (attempt >= PROMPT_ATTEMPTS) {
            environment.park(Math.min(Backoff.SLOW.firstNanos(), Backoff.STANDARD.nanos(attempt - PROMPT_ATTEMPTS)));
        }
    }

    /** Returns whether another stream can be read, and throws an exception if the named stream does not exist. */
    private boolean failsAlone(String name, BrokenException failure) throws DamagedLogException {
        try {
            Set<String> others =
                    new TreeSet<>(failure.getCause() instanceof NoSuchFileException ? List.of() : place.wholeStreams());
            if (others.remove(name)) {
                // The meeting place also lists streams that are still being written, and those must not be read.
                others.retainAll(
                        ShippedLog.trustingHead(place, place.read(LogHead.NAME).orElse(null))
                                .streams());
                return othersWork(List.copyOf(others), failure);
            }
            // A volume that is not mounted has no records either.
            if (place.read(LogHead.NAME).isEmpty() && place.read(LogHead.COPY).isEmpty()) {
                return false;
            }
        } catch (IOException | RuntimeException e) {
            failure.addSuppressed(e);
            return false;
        }
        throw new DamagedLogException(name, "is missing, in whole or in part", failure);
    }

    /** Returns whether one of a few streams can be read, and none breaks off at the same byte as the failed one. */
    private boolean othersWork(List<String> others, BrokenException failure) throws IOException {
        boolean works = false;
        int probes = Math.min(PROBES, others.size());
        for (int i = 1; i <= probes; i++) {
            try (Source other = new Source(place, others.get(i * others.size() / probes - 1))) {
                works |= other.skip(failure.position + 1) > 0;
            } catch (BrokenException e) {
                if (e.position > 0 && e.position == failure.position) {
                    return false;
                }
            }
        }
        return works;
    }

    /** A failure of the meeting place, as opposed to one of the reader. */
    private static final class BrokenException extends IOException {
        private static final long serialVersionUID = 1L;

        final long position;

        BrokenException(String name, long position, Exception cause) {
            super("the stream " + name + " cannot be read from the meeting place: " + cause, cause);
            this.position = position;
        }
    }

    /** A stream that opens on first use, and fails only with a {@link BrokenException}. */
    private static final class Source extends InputStream {
        private final MeetingStore place;
        private final String name;
        private @Nullable InputStream data;
        private long position;
        private boolean hasEnded;

        Source(MeetingStore place, String name) {
            this.place = place;
            this.name = name;
        }

        @Override
        public int read() throws IOException {
            byte[] one = readNBytes(1);
            return one.length == 0 ? -1 : Byte.toUnsignedInt(one[0]);
        }

        @Override
        public int read(byte[] target, int from, int most) throws IOException {
            try {
                if (data == null) {
                    data = place.readStream(name);
                }
                int count = data.read(target, from, most);
                position += Math.max(0, count);
                hasEnded = count < 0;
                return count;
            } catch (IOException | RuntimeException e) {
                throw new BrokenException(name, position, e);
            }
        }

        @Override
        public void close() {
            try {
                if (data != null) {
                    data.close();
                }
            } catch (IOException | RuntimeException e) {
                LOG.debug("the stream {} failed to close, which does not affect the bytes that were read", name, e);
            }
        }
    }
}
