package io.elastickv.embedded.internal.lifecycle.shipping;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.lifecycle.shipping.ShippingProtocol.ReplicaReport;
import io.elastickv.embedded.internal.lifecycle.shipping.ShippingProtocol.Survey;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.DamagedLogException;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.IoTasks;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.LogVerifier;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.ShippedLog;
import io.elastickv.embedded.internal.node.base.Tasks;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.replicas.replica.NodeContext;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a {@link LogShipper} while this node leads the catalog, or while a flush is pending. Thread-safe. */
public final class Shipping {
    /** The interval at which {@link #tick} must be called while the node is not idle. */
    public static final long TICK_MILLIS = 50;

    /** A shipper whose call to the meeting place hangs for this long is replaced. Its successor fences it. */
    private static final long STALL_NANOS = 20_000_000_000L;

    private static final int MAX_THREADS = 4;
    private static final long SURVEY_MILLIS = 2_000;

    /** How long a stop waits for a smaller base, and for the check of the log. */
    private static final long OPTIONAL_NANOS = 5_000_000_000L;

    private static final Logger LOG = LoggerFactory.getLogger(Shipping.class);

    private final NodeContext context;
    private final Environment environment;
    private final LogSource source;
    private final ShippingTask task;
    private final Queue<CompletableFuture<Boolean>> flushes;
    private volatile @Nullable LogShipper current;

    /** Keeps the shipper and its unfinished base alive between the flushes of a stop. */
    private volatile boolean finishing;

    @GuardedBy("this")
    private int threads;

    public Shipping(NodeContext context, LogSource source, LogOwner owner, Executor jobs) {
        this.context = context;
        this.environment = context.config().environment();
        this.source = source;
        this.task = new ShippingTask(context, source, owner, jobs);
        this.flushes = task.flushes();
        context.channel()
                .rpc()
                .register(
                        RpcMethods.LOG_HAND_OVER,
                        (from, payload, responder) -> afterShipper(() -> responder.reply(new byte[0])));
    }

    @SuppressWarnings("FutureReturnValueIgnored") // Without an answer, the successor continues after its timeout.
    private void afterShipper(Runnable answer) {
        LogShipper shipper = current;
        if (shipper == null) {
            answer.run();
        } else {
            shipper.offers.requestCut();
            shipper.ended.thenRun(answer);
        }
    }

    /** Gives a shipper that has lost its task the time to store its deferred cuts before the node closes. Blocks. */
    public void awaitLastCuts() {
        LogShipper shipper = current;
        if (shipper != null && task.place().billsRequests() && !isWanted()) {
            environment.await(shipper.ended, ShipperHandOver.LAST_CUTS_NANOS);
        }
    }

    /** Starts a shipper if one is needed. Does not block. */
    public synchronized void tick() {
        if (!source.ships()) {
            source.caughtUp(environment.nanoTime()); // The lag counts from the activation of the log.
            return;
        }
        LogShipper running = current;
        if (running != null && !isWanted()) {
            running.offers.requestCut(); // The shipper stores its deferred cuts, and ends.
        }
        if (isWanted()
                && threads < MAX_THREADS
                && (running == null || environment.nanoTime() - running.progressNanos() > STALL_NANOS)) {
            LogShipper next = new LogShipper(task);
            current = next;
            source.localShipper = next.offers;
            threads++;
            if (!Tasks.tryExecute(task.jobs(), () -> run(next), "the log is not shipped because the node is closing")) {
                ended(next);
            }
        }
    }

    private void run(LogShipper shipper) {
        try {
            shipper.run(() -> current == shipper && isWanted());
        } finally {
            ended(shipper);
            shipper.ended.complete(true);
        }
    }

    private synchronized void ended(LogShipper shipper) {
        threads--;
        if (current == shipper) {
            current = null;
            source.localShipper = null;
        }
    }

    private boolean isWanted() {
        ShardHost catalog = context.hosts().get(Catalog.GROUP);
        // A founder ships nothing before it has all its data.
        return finishing
                || !flushes.isEmpty()
                || (catalog != null
                        && catalog.group().shipping().isLeading()
                        && (current != null || !context.router().isHeld()));
    }

    /** Makes this node's shipper repair damage that a restore has found, without waiting for a verification. */
    public void onDamage(DamagedLogException damage) {
        task.damage().set(damage);
    }

    /** Returns whether this node's shipper has found that the replicas are not older than the log. */
    public boolean hasComparedReplicas() {
        return task.compared().get();
    }

    /** Returns whether this node is shipping the log. */
    public boolean isHere() {
        return current != null;
    }

    /** Ships all entries that are committed now, and returns whether they could be restored within the timeout. */
    @SuppressWarnings("CollectionUndefinedEquality") // The futures are compared by identity.
    public boolean flush(Duration timeout) {
        CompletableFuture<Boolean> flushed = new CompletableFuture<>();
        flushes.add(flushed);
        try {
            tick();
            Optional.ofNullable(current).ifPresent(shipper -> shipper.offers.requestCut());
            return environment.await(flushed, timeout.toNanos());
        } finally {
            flushes.remove(flushed);
        }
    }

    /** Flushes, checks and if necessary repairs a log that is about to become the only copy of the data. Blocks. */
    public boolean finish(Duration timeout) {
        long deadline = environment.nanoTime() + timeout.toNanos();
        long optionalNanos = Math.min(OPTIONAL_NANOS, timeout.toNanos() / 4);
        finishing = true;
        try {
            task.compacts().set(true);
            boolean flushed = flush(Duration.ofNanos(optionalNanos));
            task.compacts().set(false);
            while (!flushed || !passesCheck(Math.min(optionalNanos, (deadline - environment.nanoTime()) / 2))) {
                flushed = flush(Duration.ofNanos(Math.max(1, deadline - environment.nanoTime())));
                if (!flushed) {
                    return false;
                }
            }
            return true;
        } finally {
            finishing = false;
        }
    }

    private boolean passesCheck(long nanos) {
        try {
            return environment.get(
                    IoTasks.start(
                            task.jobs(),
                            () -> LogVerifier.atStop(task.place(), environment, task.jobs(), ShippingTask.SMALL_BYTES)),
                    Math.max(1, nanos));
        } catch (ExecutionException | TimeoutException e) {
            if (e.getCause() instanceof DamagedLogException damage) {
                task.damage().set(damage);
                return false;
            }
            // Failing the stop would make the next instance report a loss, although no damage is known.
            LOG.warn(
                    "node {} stops without a complete check of the log: {}. Run 'elastickv verify-saved'",
                    context.config().name(),
                    e.getCause() == null
                            ? "the meeting place is too slow"
                            : e.getCause().toString());
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /** Returns for how long the log keeps a state after that state was superseded. */
    public long retentionMillis() {
        return task.retention().millis();
    }

    /** Returns whether every group has a reachable replica with all the group's shipped entries. Blocks. */
    public boolean replicasHave(ShippedLog log) throws IOException {
        Sources sources = new Sources(context, source);
        Set<String> nodes = sources.reachable();
        Standings seen = sources.survey(nodes, new Survey(0, sources.shipped(log.positions(), false)), SURVEY_MILLIS);
        if (seen.nodes().size() < nodes.size()) {
            throw new IOException("not all remaining nodes have reported their replicas");
        }
        return log.positions().entrySet().stream().allMatch(one -> {
            int parent = one.getValue().parent();
            // A replica of the parent creates a child that has no entries of its own.
            return Stream.concat(seen.replicasOf(one.getKey()).stream(), seen.replicasOf(parent).stream())
                    .anyMatch(ReplicaReport::hasShipped);
        });
    }
}
