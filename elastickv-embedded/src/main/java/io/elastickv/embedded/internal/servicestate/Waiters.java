package io.elastickv.embedded.internal.servicestate;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Queries that wait on this replica for something to happen. They are told in the middle of a command, so they only
 * note it.
 */
public final class Waiters {
    private final Map<Object, Set<Runnable>> waiting = new HashMap<>();

    /** Returns what ends the wait. */
    public Runnable add(Object subject, Runnable waiter) {
        Set<Runnable> others = waiting.computeIfAbsent(subject, any -> new LinkedHashSet<>());
        others.add(waiter);
        return () -> {
            if (others.remove(waiter) && others.isEmpty()) {
                waiting.remove(subject, others);
            }
        };
    }

    void wake(Object subject) {
        Set<Runnable> woken = waiting.remove(subject);
        if (woken != null) {
            woken.forEach(Runnable::run);
        }
    }

    public void wakeAll() {
        List.copyOf(waiting.keySet()).forEach(this::wake);
    }
}
