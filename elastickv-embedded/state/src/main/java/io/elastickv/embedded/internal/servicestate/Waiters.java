package io.elastickv.embedded.internal.servicestate;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The queries that wait on this replica for a change, grouped by the subject of the change, such as a lock.
 *
 * <p>A waiter is notified while a command is being applied, when the state may be incomplete. The waiter must therefore
 * not read the state, and should only schedule a task.
 */
public final class Waiters {
    private final Map<Object, Set<Runnable>> waiting = new HashMap<>();

    /** Registers a waiter that is notified at most once. Returns an action that cancels the registration. */
    public Runnable add(Object subject, Runnable waiter) {
        Set<Runnable> others = waiting.computeIfAbsent(subject, any -> new LinkedHashSet<>());
        others.add(waiter);
        return () -> {
            if (others.remove(waiter) && others.isEmpty()) {
                waiting.remove(subject, others);
            }
        };
    }

    public void wake(Object subject) {
        Set<Runnable> woken = waiting.remove(subject);
        if (woken != null) {
            woken.forEach(Runnable::run);
        }
    }

    public void wakeAll() {
        List.copyOf(waiting.keySet()).forEach(this::wake);
    }
}
