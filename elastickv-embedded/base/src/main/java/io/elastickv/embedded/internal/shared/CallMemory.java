package io.elastickv.embedded.internal.shared;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Counts the values that one call holds on the heap. The size of a result is unknown until the result has been read, so
 * the code that reads values reports them as they arrive. The account belongs to a thread instead of being a parameter,
 * so that it also reaches the store through an application's wrapper (ADR 0073). Thread-safe.
 */
public abstract class CallMemory {
    private static final ThreadLocal<@Nullable CallMemory> CURRENT = new ThreadLocal<>();

    /** Returns the account of the current thread, or null if the thread's calls are not counted. */
    public static @Nullable CallMemory current() {
        return CURRENT.get();
    }

    /** Calls {@link #add} on the account of the current thread, if the thread has one. */
    public static void charge(long bytes) {
        CallMemory memory = CURRENT.get();
        if (memory != null) {
            memory.add(bytes);
        }
    }

    /** Runs code on the current thread with this account as the thread's account. */
    public final <T> T during(Supplier<T> code) {
        CallMemory before = CURRENT.get();
        CURRENT.set(this);
        try {
            return code.get();
        } finally {
            CURRENT.set(before);
        }
    }

    /** Returns how many bytes one step of the call may read before it asks {@link #tryAdd}. */
    public abstract long room();

    /** Records that the call fails because its values exceed the {@link #room}. */
    public abstract void refuse();

    /** Notes that the next command of a transaction or script begins. The previous command's work is garbage. */
    public void nextCommand() {}

    /** Counts bytes if there is room for them. If the result is false, the caller must drop its values and fail. */
    public abstract boolean tryAdd(long bytes);

    /** Counts bytes, and blocks until there is room for them. An exception must end the whole call. */
    protected abstract void add(long bytes);
}
