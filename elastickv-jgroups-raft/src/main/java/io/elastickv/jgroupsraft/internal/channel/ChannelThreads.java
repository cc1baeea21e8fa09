package io.elastickv.jgroupsraft.internal.channel;

import io.elastickv.embedded.internal.shared.Uninterruptibly;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.TimeUnit;
import org.jgroups.util.DefaultThreadFactory;

/** Creates the network threads of a node. They are daemon threads named {@code elastickv-NODE-net-ROLE-NUMBER}. */
final class ChannelThreads extends DefaultThreadFactory {
    private static final long TERMINATION_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Set<Thread> created = Collections.newSetFromMap(new WeakHashMap<>());

    /** A thread that serves a single peer, and may therefore block while that peer is not reading. */
    private static final class PeerThread extends Thread {
        PeerThread(Runnable body) {
            super(body);
        }
    }

    ChannelThreads(String node) {
        super("elastickv-" + node + "-net", true, false);
    }

    /** Returns whether the calling thread was created by {@link #peerThread}. */
    static boolean mayBlockOnPeer() {
        return Thread.currentThread() instanceof PeerThread;
    }

    /** Creates a thread that sends to a single peer. */
    Thread peerThread(String peer, Runnable body) {
        return register(new PeerThread(body), "to-" + peer);
    }

    Thread thread(String role, Runnable body) {
        return register(new Thread(body), role);
    }

    private Thread register(Thread thread, String role) {
        thread.setName(baseName + "-" + role + "-" + counter.incrementAndGet());
        thread.setDaemon(true);
        synchronized (created) {
            created.add(thread);
        }
        return thread;
    }

    @Override
    protected Thread newThread(Runnable body, String role, String address, String cluster) {
        return thread(role.startsWith(baseName) ? "worker" : role.replace(' ', '-'), body);
    }

    @Override
    public void renameThread(String base, Thread thread, String address, String cluster) {
        // Keep the name that the thread was created with.
    }

    /** Waits briefly for the threads to end. The caller must have told them to stop. */
    void awaitTermination() {
        List<Thread> threads;
        synchronized (created) {
            threads = List.copyOf(created);
        }
        long deadline = System.nanoTime() + TERMINATION_NANOS;
        for (Thread thread : threads) {
            join(thread, deadline);
        }
    }

    /** Waits until a thread has ended or the deadline has passed. Preserves the caller's interrupt status. */
    static void join(Thread thread, long deadlineNanos) {
        if (!thread.equals(Thread.currentThread())) {
            Uninterruptibly.join(thread, TimeUnit.NANOSECONDS.toMillis(deadlineNanos - System.nanoTime()));
        }
    }
}
