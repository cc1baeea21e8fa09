package io.elastickv.embedded.internal.routing.leader;

import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.servicestate.Footprint;
import io.elastickv.embedded.internal.shard.Prefetch;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.storage.DiskAccess;
import io.elastickv.embedded.internal.storage.engine.ByteKey;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Holds a write back until the leader has loaded the write's data from disk. In the log, the write would delay all
 * later requests of its shard. Writes that conflict keep their order. This class is used only on the shard's event
 * loop.
 */
final class DiskWrites {
    private record WideWrite(Footprint footprint, CompletableFuture<Boolean> proposed) {}

    private final EventLoop loop;
    private final ShardStateMachine machine;

    /** For each key of a waiting write, a future that completes when the key's latest write has been proposed. */
    private final Map<ByteKey, CompletableFuture<Boolean>> waiting = new LinkedHashMap<>();

    /** The waiting writes that use ranges or the whole shard. */
    private final List<WideWrite> wide = new ArrayList<>();

    private final ArrayDeque<Runnable> released = new ArrayDeque<>();
    private boolean draining;

    DiskWrites(EventLoop loop, ShardStateMachine machine) {
        this.loop = loop;
        this.machine = machine;
    }

    /** Runs {@code propose} on the event loop when the data of the command is cached. */
    void whenLoaded(DiskAccess disk, Command command, Runnable propose) {
        CompletableFuture<?> loaded = Prefetch.beforeProposing(machine.state(), disk, command);
        Footprint footprint =
                loaded == null && waiting.isEmpty() && wide.isEmpty() ? Footprint.NONE : Footprint.of(command);
        List<CompletableFuture<?>> awaited = earlierConflicts(footprint);
        if (loaded != null) {
            awaited.add(loaded);
        }
        if (awaited.isEmpty()) {
            propose.run();
            return;
        }
        CompletableFuture<Boolean> proposed = new CompletableFuture<>();
        footprint.keys().keySet().forEach(key -> waiting.put(key, proposed));
        if (isWide(footprint)) {
            wide.add(new WideWrite(footprint, proposed));
        }
        var _ = CompletableFuture.allOf(awaited.toArray(CompletableFuture<?>[]::new))
                .whenComplete((result, failure) -> release(() -> {
                    footprint.keys().keySet().forEach(key -> waiting.remove(key, proposed));
                    proposed.complete(true);
                    wide.removeIf(write -> write.proposed.isDone());
                    propose.run();
                }));
    }

    boolean anyWaits() {
        return !waiting.isEmpty() || !wide.isEmpty();
    }

    private static boolean isWide(Footprint footprint) {
        return footprint.wholeShard() || !footprint.ranges().isEmpty();
    }

    private List<CompletableFuture<?>> earlierConflicts(Footprint footprint) {
        List<CompletableFuture<?>> earlier = new ArrayList<>();
        for (ByteKey key :
                isWide(footprint) ? waiting.keySet() : footprint.keys().keySet()) {
            CompletableFuture<?> write = waiting.get(key);
            if (write != null && footprint.conflictsWith(Footprint.ofKeys(null, List.of(key.bytes), true))) {
                earlier.add(write);
            }
        }
        for (WideWrite write : wide) {
            if (footprint.conflictsWith(write.footprint)) {
                earlier.add(write.proposed);
            }
        }
        return earlier;
    }

    /**
     * Runs a task and the tasks that it releases in one iteration of the loop, so that a hot key's backlog drains at
     * once.
     */
    private void release(Runnable task) {
        if (loop.inLoop() && draining) {
            released.add(task);
        } else {
            loop.executeUnlessEnded(() -> drain(task));
        }
    }

    private void drain(Runnable first) {
        draining = true;
        try {
            for (Runnable task = first; task != null; task = released.poll()) {
                task.run();
            }
        } finally {
            draining = false;
        }
    }
}
