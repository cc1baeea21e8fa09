package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.embedded.internal.lifecycle.disposable.LocalNode.NodeView;
import io.elastickv.embedded.internal.lifecycle.disposable.LocalNode.Stage;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the data of a disposable node safe while its application finishes the last requests (ADR 0107). The node's
 * groups stop relying on the node at once. The node is drained only while another member stays. Otherwise, the node
 * keeps its replicas, so that it can serve those requests and admit a successor. Thread-safe.
 */
final class EarlyHandOver {
    private static final Logger LOG = LoggerFactory.getLogger(EarlyHandOver.class);
    private static final long TICK_MILLIS = 25;

    /** The time in which the members learn of a change, such as the other stops that the platform has just begun. */
    private static final long SETTLE_MILLIS = 250;

    private final LifecycleContext context;
    private final LocalNode node;
    private final @Nullable Protection protection;
    private final AtomicBoolean started = new AtomicBoolean();
    private final CompletableFuture<Boolean> ended = new CompletableFuture<>();
    private volatile boolean closing;

    /** Whether another member stays. This field and the next are used only by the background thread. */
    private final Durations<Boolean> successor = new Durations<>();

    private boolean announced;

    EarlyHandOver(LifecycleContext context, @Nullable Protection protection) {
        this.context = context;
        this.node = context.node();
        this.protection = protection;
    }

    /** Begins to work in the background, unless that has happened before or the node is closing. */
    void begin() {
        if (started.compareAndSet(false, true)) {
            LOG.info("node {} is about to stop, and makes its data safe while it keeps serving", context.name());
            context.jobs().execute(this::run);
        }
    }

    /** Ends the work, and waits for that, because a canceled drain must not interfere with the final hand-over. */
    void end() {
        closing = true;
        if (!started.compareAndSet(false, true)) {
            context.environment()
                    .await(ended, context.settings().handOverTimeout().toNanos());
        }
    }

    /** Returns whether the node has not entered its cluster, or has handed over all replicas. */
    boolean hasNoData() {
        NodeView view = node.view();
        return !view.isInCluster() || !view.members().containsKey(context.name());
    }

    /** Returns whether the end of this process would lose nothing and need no operator. Blocks. */
    boolean isSafe() {
        return hasNoData() || (protection != null && protection.isLeaving() && protection.mayLeave());
    }

    private void run() {
        try {
            do {
                try {
                    step(node.view());
                } catch (RuntimeException e) {
                    LOG.debug("node {}: a step of the early hand-over failed", context.name(), e);
                }
            } while (!closing && !node.hasEnded() && context.pause(TICK_MILLIS));
            if (announced && !node.hasEnded()) {
                node.enter(Stage.SERVING);
            }
        } finally {
            ended.complete(true);
        }
    }

    private void step(NodeView view) {
        if (!view.isInCluster()) {
            return;
        }
        if (!announced) {
            if (protection != null) {
                protection.leave();
            }
            node.enter(Stage.FINISHING);
            announced = true;
        }
        Set<Boolean> settled = successor.lasting(
                Set.of(view.hasStayingMemberBesides(context.name())), SETTLE_MILLIS * 1_000_000, context.nanos());
        boolean drains = view.draining().contains(context.name());
        if (settled.contains(true) && !drains && view.members().containsKey(context.name())) {
            node.drain(context.name());
        } else if (settled.contains(false)) {
            if (protection != null) {
                protection.waitDespiteSetting();
            }
            if (drains && !closing && mayStay(view)) {
                node.stay();
                context.pause(SETTLE_MILLIS);
            }
        }
    }

    /** Returns whether it is certain that no member has begun to end the cluster. */
    private static boolean mayStay(NodeView view) {
        return view.members(false).isEmpty()
                && view.present().values().stream()
                        .allMatch(peer -> peer.stage().compareTo(Stage.CLOSED) < 0);
    }
}
