package io.elastickv.embedded.internal.raft.log;

import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Says which thread may write to the log: one at a time. The role belongs to the writer thread; while that sleeps,
 * another thread may borrow it.
 *
 * <p>What only the holder touches needs neither locks nor volatile fields: whoever gives the role away writes the
 * reference, and whoever has it next has read it since.
 *
 * <p>Whoever leaves work calls {@link #wake} after that, and whoever calls {@link #giveUp} looks for work after that.
 * Work and reference are volatile, and each side writes one before it reads the other, so one of the two sees what the
 * other did: no work is left lying.
 */
final class WriterRole {

    private final Thread writer;

    /** Null while the writer thread sleeps and nobody has borrowed the role. */
    private final AtomicReference<@Nullable Thread> holder;

    /** The role is the writer thread's, which need not run yet. */
    WriterRole(Thread writer) {
        this.writer = writer;
        holder = new AtomicReference<>(writer);
    }

    /** Takes the role for the calling thread; false if another one has it, or this one has it already. */
    boolean borrow() {
        return holder.compareAndSet(null, Thread.currentThread());
    }

    /** Whether the calling thread has the role. */
    boolean isMine() {
        return holder.get() == Thread.currentThread();
    }

    /** The holder gives the role up. */
    void giveUp() {
        holder.set(null);
    }

    /** The borrower gives the role to the writer thread, with whatever it leaves undone. */
    void handOver() {
        holder.set(writer);
        LockSupport.unpark(writer);
    }

    /** Any thread: gives the role to the writer thread and wakes it, if nobody has the role. */
    void wake() {
        if (holder.get() == null && holder.compareAndSet(null, writer)) {
            LockSupport.unpark(writer);
        }
    }

    /** The writer thread, after {@link #giveUp}: sleeps until the role is its own again. */
    void await() {
        while (holder.get() != writer) {
            LockSupport.park(this);
        }
    }
}
