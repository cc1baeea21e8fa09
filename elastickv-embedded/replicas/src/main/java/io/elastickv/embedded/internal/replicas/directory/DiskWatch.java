package io.elastickv.embedded.internal.replicas.directory;

import io.elastickv.embedded.internal.files.DiskActivity;
import io.elastickv.embedded.internal.node.base.NodeThreads;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices that the disk of a node has stopped completing operations, and keeps the node responsive meanwhile (ADR
 * 0106).
 *
 * <p>The watch runs on a thread that never touches the disk, and only while an operation is in progress. The watch
 * counts its own ticks instead of reading a clock, so a pause of the whole process does not look like a hanging disk.
 * Thread-safe.
 */
public final class DiskWatch {
    private static final Logger LOG = LoggerFactory.getLogger(DiskWatch.class);

    private static final long TICK_MILLIS = 100;

    /** After this many ticks without progress, other threads take over the work of the blocked threads. */
    private static final int BLOCKED_TICKS = 2;

    private static final int LOG_PATIENCE_TICKS = 30;

    /** A healthy disk can take many seconds to sync a large checkpoint. */
    private static final int CHECKPOINT_PATIENCE_TICKS = 300;

    /** Counts for how many ticks one activity has made no progress. Only the watch's thread may call {@link #tick}. */
    private static final class Stall {
        private final DiskActivity activity;
        private final int patienceTicks;
        private long ended = -1;
        private int ticks;

        Stall(DiskActivity activity, int patienceTicks) {
            this.activity = activity;
            this.patienceTicks = patienceTicks;
        }

        /** Returns the number of consecutive ticks without progress. */
        int tick() {
            long now = activity.ended();
            ticks = activity.isBusy() && now == ended ? Math.min(ticks + 1, patienceTicks) : 0;
            ended = now;
            activity.setHanging(ticks == patienceTicks);
            return ticks;
        }
    }

    private final String node;
    private final DataDirectory directory;
    private final NodeThreads threads;
    private final Runnable relieveLoops;
    private final Stall log;
    private final Stall others;
    private final AtomicBoolean ticking = new AtomicBoolean();
    private volatile boolean blocked;
    private volatile @Nullable String problem;

    private DiskWatch(String node, DataDirectory directory, NodeThreads threads, Runnable relieveLoops) {
        this.node = node;
        this.directory = directory;
        this.threads = threads;
        this.relieveLoops = relieveLoops;
        this.log = new Stall(directory.logActivity(), LOG_PATIENCE_TICKS);
        this.others = new Stall(directory.activity(), CHECKPOINT_PATIENCE_TICKS);
    }

    /**
     * Starts to watch a directory, until the threads are closed.
     *
     * @param relieveLoops lets the event loops continue that are blocked in a sync of the log
     */
    public static DiskWatch start(String node, DataDirectory directory, NodeThreads threads, Runnable relieveLoops) {
        DiskWatch watch = new DiskWatch(node, directory, threads, relieveLoops);
        directory.logActivity().onBegin(watch::wake);
        directory.activity().onBegin(watch::wake);
        watch.wake();
        return watch;
    }

    /** Describes the trouble with the disk, without a final period. The result is empty while the disk works. */
    public Optional<String> problem() {
        return Optional.ofNullable(problem);
    }

    private void wake() {
        if (!ticking.get() && ticking.compareAndSet(false, true)) {
            try {
                threads.watchDisk(TICK_MILLIS, this::tick);
            } catch (OutOfMemoryError e) {
                ticking.set(false); // The operation must not fail. The next operation starts the watch.
            }
        }
    }

    private void tick() {
        try {
            check();
        } finally {
            ticking.set(false);
            if (blocked || log.activity.isBusy() || others.activity.isBusy()) {
                wake();
            }
        }
    }

    private void check() {
        boolean logIsBlocked = log.tick() >= BLOCKED_TICKS;
        boolean wasBlocked = blocked;
        blocked = others.tick() >= BLOCKED_TICKS || logIsBlocked;
        if (logIsBlocked) {
            relieveLoops.run();
        }
        if (blocked && !wasBlocked) {
            threads.runEssentialTasksWhile(() -> blocked && !threads.isClosed());
        }
        String before = problem;
        String now = log.activity.isHanging() || others.activity.isHanging() ? describe() : null;
        problem = now;
        if (now != null && before == null) {
            LOG.error("{}. The node is not ready, and continues by itself as soon as its disk works", now);
        } else if (now == null && before != null) {
            LOG.info("node {}: the disk works again", node);
        }
    }

    private String describe() {
        return directory.isWaitingForSpace()
                ? "The disk of node " + node + " is full, so the log in " + directory.path()
                        + " cannot be written. Free space on that file system"
                : "The disk of node " + node + " hangs: a write or a sync in " + directory.path()
                        + " does not return. Check that disk, or stop the node";
    }
}
