package io.elastickv.redis.internal.server;

import io.elastickv.api.Bytes;
import io.elastickv.redis.internal.command.CommandSpec;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the client's order only for commands on the same key, and runs commands on different keys concurrently. The
 * rules are:
 *
 * <ul>
 *   <li>A command starts after all earlier commands that share a key with it have completed.
 *   <li>A command on the whole store runs alone. It waits for all earlier commands, and all later commands wait for it.
 *   <li>Adjacent commands on the same key are merged into one store operation where possible.
 * </ul>
 */
final class KeySchedule implements Schedule {

    private static final int MAX_GROUP = 128;

    private final Collection<PendingCall> calls;
    private final Map<Bytes, PendingCall> lastByKey = new HashMap<>();
    private final ArrayDeque<PendingCall> ready = new ArrayDeque<>();
    private @Nullable PendingCall barrier;

    /** @param calls a live view of the connection's commands whose replies have not been written yet */
    KeySchedule(Collection<PendingCall> calls) {
        this.calls = calls;
    }

    @Override
    public void add(PendingCall call, CommandSpec.Order order) {
        if (order == CommandSpec.Order.BY_KEY) {
            for (Bytes key : call.keys) {
                waitFor(lastByKey.put(key, call), call);
            }
            waitFor(barrier, call);
        } else {
            calls.forEach(earlier -> waitFor(earlier, call));
            barrier = call;
        }
        if (call.blockers == 0) {
            ready.add(call);
        }
    }

    private static void waitFor(@Nullable PendingCall earlier, PendingCall call) {
        // A command such as PING bypasses the schedule, so the schedule would never learn that the command has ended.
        if (earlier != null && earlier != call && earlier.scheduled && !earlier.done) {
            call.dependsOn(earlier);
        }
    }

    @Override
    public boolean startNext() {
        PendingCall call = ready.poll();
        if (call == null) {
            return false;
        }
        CommandSpec spec = Objects.requireNonNull(call.spec);
        PendingCall following = follower(call, spec);
        if (following == null || !spec.mergeable(call)) {
            call.run();
            return true;
        }
        List<PendingCall> group = new ArrayList<>();
        group.add(call);
        while (following != null && group.size() < MAX_GROUP && spec.mergeable(following)) {
            group.add(following);
            following = follower(following, spec);
        }
        PendingCall.runAll(group, spec::handleAll);
        return true;
    }

    /**
     * Returns the next call if it can be merged with {@code call}, or else null. The next call must meet three
     * conditions:
     *
     * <ul>
     *   <li>It is the same Redis command as {@code call}, on the same keys.
     *   <li>It is the only call that waits for {@code call}.
     *   <li>It waits for nothing but {@code call}.
     * </ul>
     */
    private static @Nullable PendingCall follower(PendingCall call, CommandSpec spec) {
        List<PendingCall> dependants = call.dependants;
        if (dependants == null || dependants.size() != 1) {
            return null;
        }
        PendingCall next = dependants.get(0);
        return next.blockers == 1 && next.spec == spec && Arrays.equals(next.keys, call.keys) ? next : null;
    }

    @Override
    public void ended(PendingCall call) {
        if (barrier == call) {
            barrier = null;
        }
        for (Bytes key : call.keys) {
            lastByKey.remove(key, call);
        }
        List<PendingCall> dependants = call.dependants;
        if (dependants != null) {
            call.dependants = null;
            for (PendingCall dependant : dependants) {
                if (--dependant.blockers == 0 && !dependant.started) {
                    ready.add(dependant);
                }
            }
        }
    }
}
