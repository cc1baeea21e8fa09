package io.elastickv.embedded.internal.simulation;

import io.elastickv.embedded.internal.raft.contract.GroupSnapshots;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.shard.StateCapture;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointFile;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointManifest;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointOutput;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointSource;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointWrite;
import io.elastickv.embedded.internal.storage.checkpoint.SlotSpan;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Writes deliberately wrong checkpoints, for planted bugs. */
final class BadSnapshots implements GroupSnapshots {

    /** The error in the checkpoint. */
    enum Mistake {
        /**
         * The checkpoint is written without a copy-on-write view. The checkpoint therefore wrongly includes changes
         * that were made after its log index.
         */
        NO_COPY_ON_WRITE,
        /** The checkpoint omits the client sessions. */
        WITHOUT_SESSIONS
    }

    private final Mistake mistake;
    private final Replica replica;
    private final GroupSnapshots real;

    BadSnapshots(Mistake mistake, Replica replica, GroupSnapshots real) {
        this.mistake = mistake;
        this.replica = replica;
        this.real = real;
    }

    @Override
    public Capture capture(long index, long term, Configuration configuration) {
        StateCapture held = replica.machine.beginCapture();
        Source source = new Source(held);
        CheckpointWrite write = replica.directory.startWrite(source, term, configuration.encode());
        if (mistake == Mistake.NO_COPY_ON_WRITE) {
            try {
                while (!source.sessionsAreWritten && write.step()) {
                    // Write only the client sessions now. The planted bug takes the rest of the checkpoint from a later
                    // state.
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            } finally {
                held.close();
            }
        }
        return new Capture() {
            @Override
            public List<Snapshot> write() {
                if (mistake == Mistake.NO_COPY_ON_WRITE) {
                    source.later = replica.machine.beginCapture();
                }
                try {
                    while (write.step()) {
                        // Continue until all parts are written.
                    }
                    replica.directory.retain(2);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
                List<Snapshot> kept = new ArrayList<>();
                for (CheckpointManifest manifest : replica.directory.manifests()) {
                    kept.add(new Snapshot(manifest.index(), manifest.term(), manifest.totalBytes(), manifest.keys()));
                }
                return kept;
            }

            @Override
            public void close() {
                try {
                    write.abandon();
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
                held.close();
                if (source.later != null) {
                    source.later.close();
                }
            }
        };
    }

    @Override
    public long liveBytes() {
        return real.liveBytes();
    }

    @Override
    public void shareNoFiles() {
        real.shareNoFiles();
    }

    @Override
    public List<Snapshot> keepOnly(Snapshot newest) {
        return real.keepOnly(newest);
    }

    /** A capture whose parts do not match the index that it reports. */
    private final class Source implements CheckpointSource {

        private final StateCapture held;
        private final List<Part> parts = new ArrayList<>();
        private boolean sessionsAreWritten;

        @Nullable
        StateCapture later;

        Source(StateCapture held) {
            this.held = held;
            held.parts().forEach(part -> parts.add(new Altered(part)));
        }

        @Override
        public long index() {
            return held.index();
        }

        @Override
        public long epoch() {
            return held.epoch();
        }

        @Override
        public List<SlotSpan> slots() {
            return held.slots();
        }

        @Override
        public long logTimeMillis() {
            return held.logTimeMillis();
        }

        @Override
        public long keys() {
            return later == null ? held.keys() : later.keys();
        }

        @Override
        public List<Part> parts() {
            return parts;
        }

        @Override
        public @Nullable String failure() {
            return null;
        }

        private final class Altered implements Part {

            private final Part part;

            Altered(Part part) {
                this.part = part;
            }

            private Part now() {
                if (mistake == Mistake.WITHOUT_SESSIONS && part.kind() == CheckpointFile.Kind.SESSIONS) {
                    return replica.emptyMachine().beginCapture().parts().get(0);
                }
                if (later != null) {
                    for (Part other : later.parts()) {
                        if (other.kind() == part.kind() && other.slots().equals(part.slots())) {
                            return other;
                        }
                    }
                }
                return part;
            }

            @Override
            public CheckpointFile.Kind kind() {
                return part.kind();
            }

            @Override
            public SlotSpan slots() {
                return part.slots();
            }

            @Override
            public long lastChange() {
                return part.lastChange();
            }

            @Override
            public long keys() {
                return now().keys();
            }

            @Override
            public boolean step(CheckpointOutput out) throws IOException {
                boolean more = now().step(out);
                sessionsAreWritten |= !more && part.kind() == CheckpointFile.Kind.SESSIONS;
                return more;
            }

            @Override
            public void release() {
                part.release();
            }
        }
    }

    @Override
    public void fetch(String node, long leastIndex, FetchCallback callback) {
        real.fetch(node, leastIndex, callback);
    }

    @Override
    public void cancelFetch() {
        real.cancelFetch();
    }

    @Override
    public void follows(String node) {
        real.follows(node);
    }

    @Override
    public long pinnedIndex() {
        return real.pinnedIndex();
    }
}
