package io.elastickv.embedded.internal.raft;

import io.elastickv.embedded.internal.common.Slowdown;
import io.elastickv.embedded.internal.raft.log.LogBatch;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import io.elastickv.embedded.internal.shared.Uninterruptibly;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.PriorityQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import org.jctools.queues.atomic.MpscUnboundedAtomicArrayQueue;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A thread that runs the local replicas of several Raft groups and routes the requests for those groups.
 *
 * <p>Each iteration of the event loop first runs the queued tasks. The loop then collects the log writes and the
 * messages that its Raft groups have produced. All log writes are submitted as one batch, and all messages as a second
 * batch. Larger batches need less CPU time per operation.
 *
 * <p>Code on the event loop must not block, with one exception. When the disk is fast, the event loop itself syncs the
 * log to disk; see {@link NodeLog#commitHere}. If such a sync hangs, a new thread continues the loop; see
 * {@link #leaveBlockedSync}.
 *
 * <p>{@link #execute} may be called from any thread. Unless documented otherwise, all other methods must be called on
 * the event loop.
 */
public final class EventLoop implements Executor, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(EventLoop.class);
    private static final long TICK_NANOS = 20_000_000L;

    /** The longest wait of an event loop that has no tickers. */
    private static final long IDLE_NANOS = 1_000_000_000L;

    private static final int MAX_TASKS_PER_ITERATION = 8192;
    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

    /** A component that the event loop calls periodically. */
    public interface Ticker {
        /**
         * Called about every {@value EventLoop#TICK_NANOS} nanoseconds with the current monotonic time in nanoseconds.
         */
        void tick(long nowNanos);
    }

    /**
     * Connects an event loop to its network I/O and to other components. Except for {@link #wakeup}, the methods are
     * called on the event loop's thread.
     */
    public interface Surroundings {
        /** Called when the event loop starts. */
        void started();

        /** Blocks until input arrives, {@link #wakeup} is called, or {@code nanos} have elapsed. */
        void await(long nanos);

        /** Makes the current or the next call to {@link #await} return. May be called from any thread. */
        void wakeup();

        /** Processes the input that has arrived, without blocking. Called at the start of each iteration. */
        void receive();

        /** Flushes the messages that were queued since the last call. Must not block. */
        void send();

        /** Called at the end of each iteration, after the messages have been sent. */
        void iterated();

        /** Called when the event loop stops. */
        void close();

        /** Returns the object to which the event loop reports its delays. Called once, on any thread. */
        default Slowdown slowdown() {
            return new Slowdown();
        }
    }

    private final MpscUnboundedAtomicArrayQueue<Runnable> mailbox = new MpscUnboundedAtomicArrayQueue<>(1024);
    private final Object lateTasks = new Object();

    /** The thread that runs the loop. It changes only in {@link #leaveBlockedSync}. */
    private volatile Thread thread;

    /** The loop's thread while it may be syncing the log. The thread that clears this field continues the loop. */
    private final AtomicReference<@Nullable Thread> syncing = new AtomicReference<>();

    private final LongSupplier nanos;
    private final LongSupplier wallMillis;
    private final @Nullable NodeLog log;
    private final Surroundings surroundings;

    private record Alarm(long nanos, Ticker ticker) {}

    private final List<Ticker> tickers = new ArrayList<>();
    private final PriorityQueue<Alarm> alarms = new PriorityQueue<>((a, b) -> Long.signum(a.nanos - b.nanos));
    private final ArrayDeque<ReplicaGroup> dirty = new ArrayDeque<>();
    /** The thread that is running {@link #step}, or null. */
    private @Nullable Thread stepper;

    private volatile boolean parked;
    private volatile boolean stopped;
    private volatile boolean terminated;
    private long nowNanos;
    private long nowMillis;
    private long nextTickNanos;

    /**
     * The position in {@link #tickers} of the next ticker (periodic callback) to call. A ticker may be removed while
     * the event loop is iterating over the list, and {@link #removeTicker} must then adjust this position. The position
     * is therefore a field instead of a local variable.
     */
    private int nextTicker;

    /** Whether this iteration has submitted a batch to the log. */
    private boolean submitted;

    private Starvation starvation;

    private final WaitClock waits;

    private final LoopDelays delays = new LoopDelays();
    private final Slowdown slowdown;
    private final Slowdown.Meter lateness;

    /**
     * Creates an event loop, which runs once {@link #start()} is called.
     *
     * @param name the name of the thread
     * @param log the log to which this event loop's groups write, or null if the node stores no data
     * @param wallMillis the wall clock
     */
    public EventLoop(String name, @Nullable NodeLog log, LongSupplier wallMillis, Surroundings surroundings) {
        this(name, log, System::nanoTime, wallMillis, surroundings);
    }

    /** Creates an event loop that uses {@code nanos} as its monotonic clock. */
    public EventLoop(
            String name,
            @Nullable NodeLog log,
            LongSupplier nanos,
            LongSupplier wallMillis,
            Surroundings surroundings) {
        this.surroundings = surroundings;
        this.slowdown = surroundings.slowdown();
        this.lateness = slowdown.newMeter();
        this.nanos = nanos;
        this.nowNanos = nanos.getAsLong();
        this.nextTickNanos = nowNanos;
        this.starvation = new Starvation(nowNanos, THREADS::getCurrentThreadCpuTime);
        this.waits = new WaitClock(nanos, nowNanos);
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
     * Continues the loop on a new thread if its thread is syncing the log, so that a hanging disk stops neither the
     * timeouts nor the network. The old thread finishes the write as the log's writer thread would, and then ends. This
     * is safe because the sync is the last step of an iteration. May be called from any thread.
     */
    public void leaveBlockedSync() {
        Thread blocked = syncing.get();
        if (blocked == null) {
            return;
        }

        Thread successor = new LoopThread(() -> succeed(blocked), blocked.getName());
        successor.setDaemon(true);
        successor.setContextClassLoader(blocked.getContextClassLoader());
        successor.start();
    }

    /** The successor claims the loop itself, so the loop keeps its old thread if no new thread can be started. */
    private void succeed(Thread blocked) {
        Starvation fresh = new Starvation(nanos.getAsLong(), THREADS::getCurrentThreadCpuTime);
        if (syncing.compareAndSet(blocked, null)) {
            thread = Thread.currentThread();
            starvation = fresh;
            waits.end();
            run();
        }
    }

    /**
     * Queues {@code task} for execution on the event loop. May be called from any thread.
     *
     * @throws RejectedExecutionException if the event loop has stopped or is being closed
     */
    @Override
    public void execute(Runnable task) {
        // While the event loop is closing, tasks from other threads are refused, so that the task queue eventually
        // becomes empty. Only the event loop's own thread may still add tasks.
        if (terminated || (stopped && !inLoop())) {
            throw new RejectedExecutionException(thread.getName() + " has ended");
        }
        mailbox.offer(task);
        if (parked) {
            surroundings.wakeup();
        }
        if (terminated) {
            // The event loop stopped after the check above and may not have seen the task, so this thread runs the
            // task.
            runLateTasks();
        }
    }

    /**
     * Queues {@code task} like {@link #execute}, but drops the task if the event loop has stopped. May be called from
     * any thread.
     */
    public void executeUnlessEnded(Runnable task) {
        try {
            execute(task);
        } catch (RejectedExecutionException e) {
            LOG.debug("dropping a task because event loop {} has stopped", thread.getName());
        }
    }

    /**
     * Runs {@code task} after the groups have processed the events that are queued now, or at once if the event loop
     * has stopped. May be called from any thread.
     */
    public void afterIteration(Runnable task) {
        try {
            // Alarms follow the tasks of an iteration, so the task that an alarm queues runs in the next iteration.
            execute(() -> {
                if (terminated) {
                    task.run();
                } else {
                    tickAt(now -> execute(task), nowNanos);
                }
            });
        } catch (RejectedExecutionException e) {
            task.run();
        }
    }

    private static final class LoopThread extends Thread {
        /** Whether another thread continues the loop. Only this thread uses the field. */
        boolean replaced;

        LoopThread(Runnable body, String name) {
            super(body, name);
        }
    }

    /**
     * Returns whether the calling thread is an event loop of any node in this JVM. An event-loop thread must not block
     * while waiting for a result, because the same thread may be needed to produce that result.
     */
    public static boolean isOnAny() {
        return Thread.currentThread() instanceof LoopThread;
    }

    /** Returns whether the calling thread is this event loop's thread. */
    public boolean inLoop() {
        return Thread.currentThread() == thread || Thread.currentThread() == stepper;
    }

    /**
     * Checks, if assertions are enabled, that the calling thread may use the state that belongs to this event loop.
     * Before the loop runs and after it has ended, the check passes on any thread.
     */
    public void assertInLoop() {
        assert inLoop() || terminated || (!parked && thread.getState() == Thread.State.NEW)
                : Thread.currentThread().getName() + " uses the state of the event loop " + thread.getName();
    }

    /** Returns the monotonic time, which is cached and refreshed in each iteration. */
    public long nowNanos() {
        return nowNanos;
    }

    /** Reads the monotonic clock. May be called from any thread. */
    public long readNanos() {
        return nanos.getAsLong();
    }

    /** Returns the current wall-clock time in milliseconds. */
    public long wallMillis() {
        return wallMillis.getAsLong();
    }

    /**
     * Returns the wall-clock time as it was read in this iteration, right after the queued tasks ran. The tickers and
     * replica groups that run later in the iteration use this cached value.
     */
    long nowMillis() {
        return nowMillis;
    }

    /** Registers a ticker for the regular ticks. */
    public void addTicker(Ticker ticker) {
        assertInLoop();
        tickers.add(ticker);
    }

    /** Removes a ticker that {@link #addTicker} has registered. */
    public void removeTicker(Ticker ticker) {
        assertInLoop();
        int at = tickers.indexOf(ticker);
        if (at >= 0) {
            tickers.remove(at);
            if (at < nextTicker) {
                nextTicker--;
            }
        }
    }

    /**
     * Schedules a single call to {@code ticker} at the time {@code atNanos}, measured on the clock of
     * {@link #nowNanos()}. If the ticker also receives periodic calls, the periodic calls continue.
     */
    public void tickAt(Ticker ticker, long atNanos) {
        assertInLoop();
        alarms.add(new Alarm(atNanos, ticker));
    }

    /**
     * Schedules {@code group} to be processed at the end of this iteration. Processing a group collects its pending log
     * writes and messages.
     */
    void markDirty(ReplicaGroup group) {
        assertInLoop();
        if (!group.dirty) {
            group.dirty = true;
            dirty.add(group);
        }
    }

    /**
     * Runs one iteration on the calling thread, for an environment that does not {@link #start} the loop. Returns the
     * time at which the next step is due. {@link Surroundings#wakeup} asks for an earlier step.
     */
    public long step() {
        if (terminated) {
            return nanos.getAsLong() + IDLE_NANOS;
        }
        if (parked) {
            waits.end();
        }
        parked = false;
        stepper = Thread.currentThread();
        iterateGuarded();
        stepper = null;
        parked = true;
        waits.begin(nowNanos);
        return mailbox.isEmpty() && dirty.isEmpty() ? dueNanos() : nowNanos;
    }

    private long dueNanos() {
        return nextAlarmNanos(tickers.isEmpty() ? nowNanos + IDLE_NANOS : nextTickNanos);
    }

    private void run() {
        LoopThread own = (LoopThread) Thread.currentThread();
        try {
            runGuarded(surroundings::started);
            while (true) {
                boolean busy = iterateGuarded();
                if (own.replaced) {
                    return;
                }
                // If tasks have arrived in the meantime, park() returns without waiting.
                if (busy && !dirty.isEmpty()) {
                    continue;
                }
                if (stopped && mailbox.isEmpty()) {
                    break;
                }
                park(dueNanos());
            }
        } finally {
            if (!own.replaced) {
                runGuarded(surroundings::close);
                terminated = true;
                runLateTasks();
                runGuarded(surroundings::iterated);
            }
        }
    }

    /**
     * Runs one iteration of the event loop and logs any failure. Callers wait for the event loop without a timeout, so
     * they would hang if the loop died. The loop must therefore survive even if the application, which shares the heap,
     * runs out of memory.
     */
    private boolean iterateGuarded() {
        try {
            return iterate();
        } catch (RuntimeException | Error e) {
            report("an iteration failed", e);
            return false;
        }
    }

    /**
     * Returns the earlier of two times: {@code latestNanos}, and the time of the next call that {@link #tickAt} has
     * scheduled.
     */
    long nextAlarmNanos(long latestNanos) {
        Alarm first = alarms.peek();
        return first != null && first.nanos - latestNanos < 0 ? first.nanos : latestNanos;
    }

    /** Runs one iteration, and returns whether more work may be pending. */
    boolean iterate() {
        int taken = 0;
        boolean wasTicking = !tickers.isEmpty();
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
            long lateNanos = wasTicking ? nowNanos - nextTickNanos : 0;
            delays.tickWasLate(lateNanos);
            lateness.record(lateNanos, nowNanos);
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
            if (Thread.currentThread() == thread && thread instanceof LoopThread own) {
                long before = nanos.getAsLong();
                // Syncing the log to disk blocks this thread, so the sync is the last step of the iteration. This
                // iteration's messages and results have already been sent. While this thread is blocked, the other
                // nodes can therefore write their logs, and the callers can continue.
                boolean starved = starvation.isStarved(before, waits.totalNanos());
                waits.begin(before);
                syncing.set(own);
                try {
                    if (log.commitHere(starved)) {
                        delays.blockedBySync(before, nanos.getAsLong());
                    }
                } finally {
                    own.replaced = !syncing.compareAndSet(own, null);
                    if (!own.replaced) {
                        waits.end();
                    }
                }
                if (own.replaced) {
                    return false;
                }
            } else {
                // The current thread belongs to a test or simulation, which steps the event loop by hand. The test or
                // simulation decides when the log write completes.
                log.commitSoon();
            }
        }
        return taken > 0 || !dirty.isEmpty();
    }

    /**
     * Runs the tasks that were queued after the event loop stopped. Any thread may call this method, so a lock ensures
     * that the tasks still run one at a time.
     */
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
                waits.begin(before);
                surroundings.await(untilNanos - before);
                waits.end();
            }
        }
        parked = false;
    }

    /**
     * Returns the nanoseconds that the event loop has spent waiting for work or for the disk since it started. For the
     * rest of the time, the event loop was either running or waiting for a CPU. May be called from any thread.
     */
    public long waitedNanos() {
        return waits.totalNanos();
    }

    /** Returns how slowly the event loops of this node react. May be called from any thread. */
    public Slowdown slowdown() {
        return slowdown;
    }

    public LoopDelays delays() {
        return delays;
    }

    private void processDirty() {
        // Each group is processed at most once per iteration, so that a busy group cannot starve tasks and ticks.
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
                report("a group failed", e); // The other groups' writes must still reach the log.
            }
        }
        if (batch.hasWrites() && log != null) {
            try {
                log.submitQuietly(batch.logBatch());
                submitted = true;
            } catch (RuntimeException | Error e) {
                // The log rejected the whole batch, so none of it will be written. The groups fail, but the event loop
                // continues.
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
            // Logging failed too, probably for lack of memory, so the failure cannot be reported.
        }
    }

    private void tickGuarded(Ticker ticker) {
        try {
            ticker.tick(nowNanos);
        } catch (Throwable e) {
            report("a tick failed", e);
        }
    }

    /**
     * Stops the event loop after it has run the queued tasks, and waits up to five seconds for the thread to end. This
     * method is idempotent.
     */
    @Override
    public void close() {
        stopped = true;
        surroundings.wakeup();
        if (thread.getState() == Thread.State.NEW) {
            while (parked && !terminated && !inLoop() && !mailbox.isEmpty()) {
                step(); // An environment has been taking the steps.
            }
            surroundings.close();
            terminated = true;
            runLateTasks();
            return;
        }
        if (Thread.currentThread() == thread || !thread.isAlive()) {
            return;
        }
        Uninterruptibly.join(thread, 5_000);
        if (thread.isAlive()) {
            LOG.warn(
                    "event loop {} did not stop within 5 s; a thread dump shows where it is blocked", thread.getName());
        }
    }

    /** The log writes of one event-loop iteration, together with the groups to notify when the writes are durable. */
    static final class LoopBatch implements LogBatch.Completion {

        private final EventLoop loop;
        private final long beganNanos;
        private final LogBatch logBatch = new LogBatch(this);
        private final List<ReplicaGroup> groups = new ArrayList<>(4);
        private final List<LogWrites.DurabilityMark> marks = new ArrayList<>(4);

        LoopBatch(EventLoop loop) {
            this.loop = loop;
            this.beganNanos = loop.nowNanos;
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
            loop.delays.synced(loop.readNanos() - beganNanos);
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
