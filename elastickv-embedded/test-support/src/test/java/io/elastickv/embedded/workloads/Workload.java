package io.elastickv.embedded.workloads;

import io.elastickv.api.ElastickvNode;
import io.elastickv.api.OutcomeUnknownException;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.UnavailableException;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;

/**
 * Runs threads that use one service through several nodes while faults are injected, and checks the threads' results.
 */
public abstract class Workload implements AutoCloseable {
    private final List<ElastickvNode> nodes;
    private final SplittableRandom seeds;
    private final List<Thread> threads = new ArrayList<>();
    private final Queue<String> violations = new ConcurrentLinkedQueue<>();
    private volatile boolean stopped;

    interface Action {
        void run(ElastickvNode node, SplittableRandom random) throws Exception;
    }

    Workload(List<ElastickvNode> nodes, long seed) {
        this.nodes = nodes;
        this.seeds = new SplittableRandom(seed);
    }

    final void repeat(int threadCount, Action action) {
        for (int i = 0; i < threadCount; i++) {
            SplittableRandom random = seeds.split();
            Thread thread = new Thread(
                    () -> {
                        while (!stopped) {
                            try {
                                action.run(nodes.get(random.nextInt(nodes.size())), random);
                            } catch (UnavailableException | OverloadedException | OutcomeUnknownException e) {
                                pause(random, 50);
                            } catch (Exception | AssertionError e) {
                                violations.add("unexpected: " + e);
                            }
                            pause(random, 20);
                        }
                    },
                    getClass().getSimpleName());
            threads.add(thread);
            thread.start();
        }
    }

    static void pause(SplittableRandom random, int mostMillis) {
        LockSupport.parkNanos(random.nextLong(mostMillis * 1_000_000L));
    }

    final void expect(boolean holds, String otherwise) {
        if (!holds) {
            violations.add(otherwise);
        }
    }

    /** Checks the history and returns its number of events. Called after all faults have been repaired. */
    abstract long check(ElastickvNode node) throws Exception;

    /** Stops the load, checks the history, and returns the violations. */
    public final List<String> stopAndCheck() throws Exception {
        close();
        long events = check(nodes.get(0));
        expect(events > 0, "nothing has happened");
        System.out.println(getClass().getSimpleName() + ": " + events + " events, " + this + ", " + violations.size()
                + " violations");
        return List.copyOf(violations);
    }

    @Override
    public final void close() throws InterruptedException {
        stopped = true;
        for (Thread thread : threads) {
            thread.join(60_000);
            expect(!thread.isAlive(), "a call hangs");
        }
    }
}
