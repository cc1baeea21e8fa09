package io.elastickv.embedded.internal.raft;

import io.elastickv.embedded.internal.raft.contract.GroupSnapshots;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Checkpoints and snapshots without any data. The test decides the outcome of each capture and fetch. */
public final class FakeSnapshots implements GroupSnapshots {

    /** The number of checkpoints to keep. */
    int retained = 2;

    /** If not null, the exception that {@link #capture} throws. */
    @Nullable
    RuntimeException captureFailure;

    @Nullable
    RuntimeException writeFailure;

    boolean newestIsDamaged;
    long leased = Long.MAX_VALUE;
    final Set<String> following = new HashSet<>();
    final List<Snapshot> kept = new ArrayList<>();
    final List<Configuration> configurations = new ArrayList<>();
    public final List<Fetch> fetches = new ArrayList<>();
    int openCaptures;
    int cancelled;

    /** A fetch that the replica requested. */
    public record Fetch(String node, long leastIndex, FetchCallback callback) {}

    @Override
    public Capture capture(long index, long term, Configuration configuration) {
        if (captureFailure != null) {
            throw captureFailure;
        }
        openCaptures++;
        configurations.add(configuration);
        return new Capture() {

            private boolean closed;

            @Override
            public List<Snapshot> write() {
                if (writeFailure != null) {
                    throw writeFailure;
                }
                kept.add(0, new Snapshot(index, term, 100, 7));
                kept.sort(Comparator.comparing(Snapshot::index).reversed());
                while (kept.size() > retained) {
                    kept.remove(kept.size() - 1);
                }
                return List.copyOf(kept);
            }

            @Override
            public void close() {
                if (!closed) {
                    closed = true;
                    openCaptures--;
                }
            }
        };
    }

    @Override
    public long liveBytes() {
        return 100;
    }

    @Override
    public void shareNoFiles() {}

    @Override
    public List<Snapshot> keepOnly(Snapshot newest) {
        kept.removeIf(one -> newestIsDamaged ? one.equals(newest) : one.index() < newest.index());
        return List.copyOf(kept);
    }

    @Override
    public void fetch(String node, long leastIndex, FetchCallback callback) {
        fetches.add(new Fetch(node, leastIndex, callback));
    }

    @Override
    public void cancelFetch() {
        cancelled++;
    }

    @Override
    public void follows(String node) {
        following.add(node);
    }

    @Override
    public long pinnedIndex() {
        return leased;
    }

    /** A snapshot at {@code index} that was received from another replica. */
    public static final class Arrived implements Incoming {

        private final Snapshot snapshot;
        private final Configuration configuration;
        private final Runnable onInstall;
        public boolean discardsState;
        public boolean installed;
        public boolean closed;

        /** If the snapshot discards the state, the test ends the load through this callback. */
        public @Nullable LoadCallback loading;

        public Arrived(long index, long term, Configuration configuration, Runnable onInstall) {
            this.snapshot = new Snapshot(index, term, 100, 7);
            this.configuration = configuration;
            this.onInstall = onInstall;
        }

        @Override
        public Snapshot snapshot() {
            return snapshot;
        }

        @Override
        public Configuration configuration() {
            return configuration;
        }

        @Override
        public boolean discardsState() {
            return discardsState;
        }

        @Override
        public void load(LoadCallback callback) {
            loading = callback;
            if (!discardsState) {
                callback.loaded();
            }
        }

        @Override
        public void install() {
            onInstall.run();
            installed = true;
        }

        @Override
        public void close() {
            closed = true;
        }
    }
}
