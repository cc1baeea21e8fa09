package io.elastickv.embedded.internal.lifecycle.disposable;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.embedded.internal.lifecycle.disposable.Effect.Plain;
import io.elastickv.embedded.internal.lifecycle.disposable.LocalNode.NodeView;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.DamagedLogException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Passes events to the {@link LifecycleCore}, and carries out its effects on the calling thread. Thread-safe. */
final class LifecycleDriver {
    private static final Logger LOG = LoggerFactory.getLogger(LifecycleDriver.class);

    /**
     * How long a node with seeds or a discovery searches before it founds a cluster. A cluster may already be running
     * without a record, if the meeting place was configured later.
     */
    private static final long SEARCH_NANOS = 5_000_000_000L;

    private static final long HAND_OVER_TICK_MILLIS = 25;

    /** Shared with the core. Used only by the polling thread. */
    final RollCall rollCall;

    private final LifecycleContext context;
    private final LocalNode node;
    private final @Nullable RecordStore records;
    private final @Nullable SavedData saved;

    private final CompletableFuture<Boolean> handedOver = new CompletableFuture<>();

    @GuardedBy("this")
    private final LifecycleCore core;

    /** Used only by the thread of the hand-over. */
    private long deadlineNanos;

    /**
     * Creates a driver.
     *
     * @param saved the cluster's data in the meeting place, or null without a meeting place
     * @param hasContacts whether the node is configured to find other nodes without the meeting place too
     */
    LifecycleDriver(LifecycleContext context, String name, @Nullable SavedData saved, boolean hasContacts) {
        this.context = context;
        this.node = context.node();
        this.records = saved == null ? null : saved.records;
        this.saved = saved;
        this.rollCall = new RollCall(context.nanos());
        this.core = new LifecycleCore(
                name, context.settings(), rollCall, context.nanos() + (hasContacts ? SEARCH_NANOS : 0));
    }

    /**
     * Returns a future for whether the hand-over has saved the data. If a call to the meeting place hangs, the future
     * can complete after the hand-over's timeout.
     */
    CompletableFuture<Boolean> handedOver() {
        return handedOver;
    }

    /** Applies a function to the core while holding the lock. */
    synchronized <T> T ask(Function<LifecycleCore, T> question) {
        return question.apply(core);
    }

    /** Delivers an event, and blocks until its effects are carried out. */
    void deliver(Function<LifecycleCore, List<Effect>> event) throws IOException {
        for (Effect effect : ask(event)) {
            carryOut(effect);
        }
    }

    /** Delivers an event whose effects do not use the meeting place. */
    void report(Function<LifecycleCore, List<Effect>> event) {
        try {
            deliver(event);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void carryOut(Effect effect) throws IOException {
        switch (effect) {
            case Effect.UpdateRecord update -> Objects.requireNonNull(records).update(update.change());
            case Effect.Join join -> node.join(join.cluster());
            case Effect.Restore restore ->
                context.jobs().execute(() -> restore(restore.record(), restore.floorMillis()));
            case Effect.ReportBlocked blocked -> node.reportBlocked(blocked.reason());
            case Effect.Drain drain -> {
                if (drain.member().equals(context.name()) || node.isDisposable(drain.member())) {
                    node.drain(drain.member());
                }
            }
            case Effect.Enter enter -> {
                node.enter(enter.stage());
                deliver(life -> life.onEntered(enter.stage()));
            }
            case Effect.EndCluster end -> {
                Duration left = Duration.ofNanos(Math.max(1, deadlineNanos - context.nanos()));
                Objects.requireNonNull(saved).end(end.cluster(), end.instances(), left);
            }
            case Effect.CancelDrain cancel -> cancelDrain(cancel.view());
            case Effect.Fail fail -> node.fail(fail.reason());
            case Plain plain -> {
                switch (plain) {
                    case STOP_JOINING -> node.stopJoining();
                    case SERVE -> node.release();
                    case START_HAND_OVER -> context.jobs().execute(this::handOver);
                    case COMPLETE_HAND_OVER -> handedOver.complete(true);
                }
            }
        }
    }

    private void restore(ClusterRecord record, long floorMillis) {
        try {
            LifecycleCore.RestoreOutcome outcome = Objects.requireNonNull(saved).found(record, floorMillis);
            deliver(life -> life.onRestoreEnded(record.backups, outcome));
        } catch (DamagedLogException e) {
            report(life -> life.onLogDamaged(record.backups, String.valueOf(e.getMessage())));
        } catch (IOException | RuntimeException | Error e) {
            node.fail("the cluster could not be founded from the meeting place, whose data is unchanged: "
                    + (e instanceof IOException ? e.getMessage() : e));
        }
    }

    private void cancelDrain(NodeView view) throws IOException {
        // The previous process may have left a write in flight that would mark the cluster as stopped.
        ClusterRecord record = Objects.requireNonNull(records).update(latest -> {
            if (view.isAllDraining()) {
                RecordMachine.seal(latest, view.cluster(), PendingSave.NONE);
            }
        });
        if (record.isRunning(view.cluster())) {
            node.stay();
        }
    }

    private void handOver() {
        deadlineNanos = context.nanos() + context.settings().handOverTimeout().toNanos();
        try {
            while (!handedOver.isDone() && !node.hasEnded() && context.nanos() - deadlineNanos < 0) {
                tickHandOver();
                if (!handedOver.isDone() && !context.pause(HAND_OVER_TICK_MILLIS)) {
                    return;
                }
            }
        } finally {
            if (handedOver.complete(false)) {
                report(LifecycleCore::onHandOverTimedOut);
            }
        }
    }

    private void tickHandOver() {
        try {
            NodeView view = node.view();
            deliver(life -> life.onHandOverTick(view, context.nanos()));
        } catch (IOException | RuntimeException e) {
            LOG.debug("node {}: a step of the hand-over failed", context.name(), e);
            report(life -> life.onHandOverStepFailed(e.toString()));
            context.pause(10 * HAND_OVER_TICK_MILLIS);
        }
    }
}
