package io.elastickv.embedded.internal.raft;

import io.elastickv.embedded.internal.raft.log.LogBatch;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.PriorityQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.LongSupplier;
import org.jctools.queues.atomic.MpscUnboundedAtomicArrayQueue;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One thread that owns several replica groups and router shards. One iteration takes all work that waits, lets every
 * group that was touched emit its effects once, and hands log writes and messages on in one batch each: batch size is
 * what decides the CPU time per operation.
 *
 * <p>Nothing that runs here may block, except that the loop waits for the disk where that is quick: see
 * {@link NodeLog#commitHere}. {@link #execute} may be called from any thread, all else only on the loop.
 */
public final class EventLoop implements Executor, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(EventLoop.class);
    private static final long TICK_NANOS = 20_000_000L;
    private static final int MAX_TASKS_PER_ITERATION = 8192;
    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

    /** Something that is told of the passing of time. */
    public interface Ticker {
        /** Called every {@value EventLoop#TICK_NANOS} ns or so, with the monotonic clock in ns. */
        void tick(long nowNanos);
    }

    /**
     * What is around a loop: where it waits, sends, and tells others. For the loop's thread, except {@link #wakeup}.
     */
    public interface Surroundings {
        /** The loop begins. */
        void started();

        /** Waits until something has come, {@link #wakeup} is called, or the time is over. */
        void await(long nanos);

        /** Ends a wait, or the next one. Any thread. */
        void wakeup();

        /** Takes what has come, without waiting: the beginning of an iteration. */
        void receive();

        /** Lets go what was sent since the last call. Must not block. */
        void send();

        /** The end of an iteration, after all else. */
        void iterated();

        /** The loop ends. */
        void close();
    }

    private final MpscUnboundedAtomicArrayQueue<Runnable> mailbox = new MpscUnboundedAtomicArrayQueue<>(1024);
    private final Object lateTasks = new Object();
    private final Thread thread;
    private final LongSupplier nanos;
    private final LongSupplier wallMillis;
    private final @Nullable NodeLog log;
    private final Surroundings surroundings;

    private record Alarm(long nanos, Ticker ticker) {}

    private final List<Ticker> tickers = new ArrayList<>();
    private final PriorityQueue<Alarm> alarms = new PriorityQueue<>((a, b) -> Long.signum(a.nanos - b.nanos));
    private final ArrayDeque<ReplicaGroup> dirty = new ArrayDeque<>();
    private volatile boolean parked;
    private volatile boolean stopped;
    private volatile boolean terminated;
    private long nowNanos;
    private long nowMillis;
    private long nextTickNanos;

    /** Whose turn it is in a tick, during which tickers may be removed. */
    private int nextTicker;

    /** Whether this iteration has left a batch at the log. */
    private boolean submitted;

    private final Starvation starvation;

    /** The time that was spent waiting for work or for the disk. */
    private volatile long waitedNanos;

    /**
     * Makes a loop; {@link #start()} starts it.
     *
     * @param name the thread's name
     * @param log where the groups of this loop write; null if the node has no storage
     * @param wallMillis the wall clock
     */
    public EventLoop(String name, @Nullable NodeLog log, LongSupplier wallMillis, Surroundings surroundings) {
        this(name, log, System::nanoTime, wallMillis, surroundings);
    }

    /** A loop on the monotonic clock {@code nanos}. */
    EventLoop(
            String name,
            @Nullable NodeLog log,
            LongSupplier nanos,
            LongSupplier wallMillis,
            Surroundings surroundings) {
        this.surroundings = surroundings;
        this.nanos = nanos;
        this.nowNanos = nanos.getAsLong();
        this.nextTickNanos = nowNanos;
        this.starvation = new Starvation(nowNanos, THREADS::getCurrentThreadCpuTime);
        this.log = log;
        this.wallMillis = wallMillis;
        this.thread = new LoopThread(this::run, name);
        this.thread.setDaemon(true);
    }

    /** Starts the thread. */
    public void start() {
        thread.start();
    }

    /**
     * Runs {@code task} on the loop, soon. Thread-safe.
     *
     * @throws RejectedExecutionException if the loop has ended or is being closed
     */
    @Override
    public void execute(Runnable task) {
        // Only its own tasks may add to a loop that is to end, so that it does end.
        if (terminated || (stopped && !inLoop())) {
            throw new RejectedExecutionException(thread.getName() + " has ended");
        }
        mailbox.offer(task);
        if (parked) {
            surroundings.wakeup();
        }
        if (terminated) {
            // The loop ended between the check and the offer, perhaps too early to see the task.
            runLateTasks();
        }
    }

    /** Runs {@code task} on the loop, soon, or not at all if the loop has ended. Thread-safe. */
    public void executeUnlessEnded(Runnable task) {
        try {
            execute(task);
        } catch (RejectedExecutionException e) {
            LOG.debug("{} has ended, a task is dropped", thread.getName());
        }
    }

    private static final class LoopThread extends Thread {
        LoopThread(Runnable body, String name) {
            super(body, name);
        }
    }

    /**
     * Whether the caller runs on a loop, be it of this node or another: whoever waits there holds up what it waits for.
     */
    public static boolean isOnAny() {
        return Thread.currentThread() instanceof LoopThread;
    }

    /** Whether the caller runs on the loop. */
    public boolean inLoop() {
        return Thread.currentThread() == thread;
    }

    /** The monotonic clock, read once per iteration. */
    public long nowNanos() {
        return nowNanos;
    }

    /** The wall clock in milliseconds. */
    public long wallMillis() {
        return wallMillis.getAsLong();
    }

    /** The wall clock, read once per iteration, after its tasks: for ticks and for groups that are processed. */
    long nowMillis() {
        return nowMillis;
    }

    /** Adds something to be ticked. */
    public void addTicker(Ticker ticker) {
        tickers.add(ticker);
    }

    /** Removes what {@link #addTicker} added. */
    public void removeTicker(Ticker ticker) {
        int at = tickers.indexOf(ticker);
        if (at >= 0) {
            tickers.remove(at);
            if (at < nextTicker) {
                nextTicker--;
            }
        }
    }

    /**
     * Lets {@code ticker} be ticked once at {@code atNanos} of {@link #nowNanos()}, beside the regular ticks, if it has
     * any.
     */
    public void tickAt(Ticker ticker, long atNanos) {
        alarms.add(new Alarm(atNanos, ticker));
    }

    /** Lets {@code group} emit its effects at the end of this iteration. */
    void markDirty(ReplicaGroup group) {
        if (!group.dirty) {
            group.dirty = true;
            dirty.add(group);
        }
    }

    private void run() {
        try {
            runGuarded(surroundings::started);
            while (true) {
                // Tasks that have come meanwhile keep it from waiting in park().
                if (iterateGuarded() && !dirty.isEmpty()) {
                    continue;
                }
                if (stopped && mailbox.isEmpty()) {
                    break;
                }
                Alarm first = alarms.peek();
                park(first != null && first.nanos - nextTickNanos < 0 ? first.nanos : nextTickNanos);
            }
        } finally {
            runGuarded(surroundings::close);
            terminated = true;
            runLateTasks();
            runGuarded(surroundings::iterated);
        }
    }

    /**
     * The loop must outlive what the application does to the memory that they share: callers wait for it without a
     * limit.
     */
    private boolean iterateGuarded() {
        try {
            return iterate();
        } catch (RuntimeException | Error e) {
            report("an iteration failed", e);
            return false;
        }
    }

    /** Does once what there is to do; whether there is more. */
    boolean iterate() {
        int taken = 0;
        nowNanos = nanos.getAsLong();
        runGuarded(surroundings::receive);
        Runnable task;
        while (taken < MAX_TASKS_PER_ITERATION && (task = mailbox.relaxedPoll()) != null) {
            runGuarded(task);
            taken++;
        }
        nowNanos = nanos.getAsLong();
        nowMillis = wallMillis();
        if (nowNanos - nextTickNanos >= 0) {
            nextTickNanos = nowNanos + TICK_NANOS;
            nextTicker = 0;
            while (nextTicker < tickers.size()) {
                tickGuarded(tickers.get(nextTicker++));
            }
        }
        for (Alarm due = alarms.peek(); due != null && nowNanos - due.nanos >= 0; due = alarms.peek()) {
            alarms.poll();
            tickGuarded(due.ticker);
        }
        processDirty();
        runGuarded(surroundings::send);
        runGuarded(surroundings::iterated);
        if (submitted && log != null) {
            submitted = false;
            if (inLoop()) {
                long before = nanos.getAsLong();
                // Last: the other nodes write, and the callers go on, meanwhile.
                log.commitHere(starvation.isStarved(before, waitedNanos));
                waited(before);
            } else {
                log.commitSoon(); // somebody steps the loop, and decides when the disk is done
            }
        }
        return taken > 0 || !dirty.isEmpty();
    }

    /** Runs what came when the loop had ended: one task at a time, whoever runs them. */
    private void runLateTasks() {
        synchronized (lateTasks) {
            Runnable late;
            while ((late = mailbox.poll()) != null) {
                runGuarded(late);
            }
        }
    }

    private void park(long untilNanos) {
        parked = true;
        if (mailbox.isEmpty() && !stopped) {
            long before = nanos.getAsLong();
            if (untilNanos - before > 0) {
                surroundings.await(untilNanos - before);
                waited(before);
            }
        }
        parked = false;
    }

    private void waited(long sinceNanos) {
        long before = waitedNanos; // nobody else writes it
        waitedNanos = before + nanos.getAsLong() - sinceNanos;
    }

    /**
     * How long the loop has waited for work or for the disk since its start, in nanoseconds. The rest of the time it
     * worked, or had work and waited for a processor. Any thread.
     */
    public long waitedNanos() {
        return waitedNanos;
    }

    private void processDirty() {
        // Every group is processed at most once per iteration, so that a busy one cannot starve tasks and ticks.
        int count = dirty.size();
        if (count == 0) {
            return;
        }
        LoopBatch batch = new LoopBatch(this);
        for (int i = 0; i < count; i++) {
            ReplicaGroup group = dirty.poll();
            if (group == null) {
                break;
            }
            group.dirty = false;
            try {
                group.process(batch);
            } catch (RuntimeException | Error e) {
                report("a group failed", e); // what the others write must reach the log all the same
            }
        }
        if (batch.hasWrites() && log != null) {
            try {
                log.submitQuietly(batch.logBatch());
                submitted = true;
            } catch (RuntimeException | Error e) {
                // Refused as a whole: what was to be written never will be, and the loop must outlive that.
                batch.fail(e);
            }
        }
    }

    private static void runGuarded(Runnable task) {
        try {
            task.run();
        } catch (Throwable e) {
            report("a task failed", e);
        }
    }

    private static void report(String what, Throwable failure) {
        try {
            LOG.error("{} on {}", what, Thread.currentThread().getName(), failure);
        } catch (RuntimeException | Error e) {
            // No memory for that either; what failed is known by what does not happen.
        }
    }

    private void tickGuarded(Ticker ticker) {
        try {
            ticker.tick(nowNanos);
        } catch (Throwable e) {
            report("a tick failed", e);
        }
    }

    /** Lets the loop run what waits and end; waits for that up to five seconds. Idempotent. */
    @Override
    public void close() {
        stopped = true;
        surroundings.wakeup();
        if (thread.getState() == Thread.State.NEW) {
            surroundings.close();
            terminated = true;
            runLateTasks();
            return;
        }
        if (Thread.currentThread() == thread || !thread.isAlive()) {
            return;
        }
        boolean interrupted = false;
        long deadline = System.nanoTime() + 5_000_000_000L;
        while (thread.isAlive() && System.nanoTime() - deadline < 0) {
            try {
                thread.join(100);
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (thread.isAlive()) {
            LOG.warn("{} did not end within 5 s", thread.getName());
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** The log writes of one iteration, and whom to tell when they are durable. */
    static final class LoopBatch implements LogBatch.Completion {

        private final EventLoop loop;
        private final LogBatch logBatch = new LogBatch(this);
        private final List<ReplicaGroup> groups = new ArrayList<>(4);
        private final List<LogWrites.DurabilityMark> marks = new ArrayList<>(4);

        LoopBatch(EventLoop loop) {
            this.loop = loop;
        }

        LogBatch logBatch() {
            return logBatch;
        }

        boolean hasWrites() {
            return !marks.isEmpty();
        }

        void onDurable(ReplicaGroup group, LogWrites.DurabilityMark mark) {
            groups.add(group);
            marks.add(mark);
        }

        @Override
        public void durable() {
            loop.executeUnlessEnded(() -> {
                for (int i = 0; i < groups.size(); i++) {
                    groups.get(i).durable(marks.get(i));
                }
            });
        }

        @Override
        public void failed(Throwable cause) {
            loop.executeUnlessEnded(() -> fail(cause));
        }

        private void fail(Throwable cause) {
            for (int i = 0; i < groups.size(); i++) {
                groups.get(i).fail("the write-ahead log failed", cause);
            }
        }
    }
}
