package io.elastickv.embedded.internal.routing;

import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.servicestate.Footprint;
import io.elastickv.embedded.internal.shard.Prefetch;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.storage.DiskAccess;
import io.elastickv.embedded.internal.storage.engine.ByteKey;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Holds a write back until the leader has loaded the write's data from disk. In the log, the write would delay all
 * later requests of its shard. Writes to one key keep their order. This class is used only on the shard's event loop.
 */
final class DiskWrites {
    private final EventLoop loop;
    private final ShardStateMachine machine;

    /** For each key of a waiting write, a future that completes when the key's latest write has been proposed. */
    private final Map<ByteKey, CompletableFuture<Boolean>> waiting = new HashMap<>();

    private final ArrayDeque<Runnable> released = new ArrayDeque<>();
    private boolean draining;

    DiskWrites(EventLoop loop, ShardStateMachine machine) {
        this.loop = loop;
        this.machine = machine;
    }

    /** Runs {@code propose} on the event loop when the data of the command is cached. */
    void whenLoaded(DiskAccess disk, Command command, Runnable propose) {
        CompletableFuture<?> ready = Prefetch.beforeProposing(machine.state(), disk, command);
        Set<ByteKey> keys = ready == null && waiting.isEmpty()
                ? Set.of()
                : Footprint.of(command).keys().keySet();
        for (ByteKey key : keys) {
            CompletableFuture<?> earlier = waiting.get(key);
            if (earlier != null) {
                ready = ready == null ? earlier : CompletableFuture.allOf(ready, earlier);
            }
        }
        if (ready == null) {
            propose.run();
            return;
        }
        CompletableFuture<Boolean> proposed = new CompletableFuture<>();
        keys.forEach(key -> waiting.put(key, proposed));
        var unused = ready.whenComplete((result, failure) -> release(() -> {
            keys.forEach(key -> waiting.remove(key, proposed));
            proposed.complete(true);
            propose.run();
        }));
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
