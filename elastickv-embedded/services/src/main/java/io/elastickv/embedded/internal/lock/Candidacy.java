package io.elastickv.embedded.internal.lock;

import io.elastickv.api.Election;
import io.elastickv.api.Fence;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.Timeouts;
import io.elastickv.embedded.internal.common.Backoff;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.shared.Uninterruptibly;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A candidate in a leader election. The candidate becomes leader by acquiring the election's lock, and asks for the
 * lock again whenever its leadership has ended. The candidate notifies its listener of these changes.
 *
 * <p>The steps of the campaign run on the node's {@link SerialExecutor}, and the listener runs on the executor for
 * listeners. Thread-safe.
 */
final class Candidacy implements Election {
    private static final Logger LOG = LoggerFactory.getLogger(Candidacy.class);

    /** Completes when the candidate has withdrawn and the listener has returned for the last time. */
    final CompletableFuture<Boolean> ended = new CompletableFuture<>();

    private final Grants grants;
    private final Store store;
    private final Wanted wanted;
    private final Election.Listener listener;
    private final Executor listeners;

    /** Ends the current step early. Used only on the serial executor. */
    private Runnable abortStep = () -> {};

    private volatile @Nullable LockClaim leading;
    private volatile @Nullable Thread listenerThread;
    private volatile boolean closed;

    /** The number of consecutive terms at whose beginning the listener has thrown an exception. */
    private final AtomicInteger failedTerms = new AtomicInteger();

    Candidacy(Grants grants, Wanted wanted, Election.Listener listener, Executor listeners) {
        this.grants = grants;
        this.store = grants.tickets().store;
        this.wanted = wanted;
        this.listener = listener;
        this.listeners = listeners;
    }

    void start() {
        store.callback(this::campaign);
    }

    private void campaign() {
        if (closed || grants.tickets().hasEnded()) {
            ended.complete(true);
            return;
        }
        Acquisition acquisition = Acquisition.start(grants.tickets(), wanted, Tickets.FOR_EVER_NANOS);
        abortStep = acquisition::cancel;
        Futures.consume(acquisition.result, won -> won.ifPresentOrElse(this::lead, this::pause), this::failed);
    }

    private void failed(Throwable failure) {
        if (failure instanceof InvalidRequestException) {
            LOG.error(
                    "this node has left election {} because its request to become the leader was rejected as invalid",
                    wanted.name(),
                    failure);
            ended.complete(true);
        } else {
            LOG.debug("the candidacy in election {} failed and will be repeated", wanted.name(), failure);
            pause();
        }
    }

    private void pause() {
        if (closed) {
            ended.complete(true);
            return;
        }
        store.after(Backoff.PATIENT.nanos(failedTerms.get()), this::campaign);
        abortStep = () -> ended.complete(true);
    }

    private void lead(LockClaim claim) {
        if (closed) {
            stepDown(claim);
            return;
        }
        CompletableFuture<Boolean> termOver = new CompletableFuture<>();
        abortStep = () -> termOver.complete(true);
        Futures.ignore(claim.over.thenRun(abortStep), "ending a term of leadership");
        listeners.execute(() -> {
            leading = claim;
            if (call(() -> listener.elected(fenceOf(claim)))) {
                failedTerms.set(0);
            } else {
                failedTerms.incrementAndGet();
                termOver.complete(true);
            }
            Futures.ignore(termOver.thenRunAsync(() -> depose(claim), listeners), "deposing a leader");
        });
    }

    /**
     * Releases the lock only after the listener has returned, so that the next leader does not overlap with this one.
     */
    private void depose(LockClaim claim) {
        leading = null;
        call(listener::deposed);
        stepDown(claim);
    }

    private void stepDown(LockClaim claim) {
        Futures.ignore(claim.release().thenRunAsync(this::pause, store::callback), "giving up a leadership");
    }

    private boolean call(Runnable method) {
        listenerThread = Thread.currentThread();
        try {
            method.run();
            return true;
        } catch (Throwable e) { // Listeners written in other JVM languages can throw checked exceptions.
            LOG.error("the listener of election {} threw an exception", wanted.name(), e);
            return false;
        } finally {
            listenerThread = null;
        }
    }

    private Fence fenceOf(LockClaim claim) {
        return new Fence(wanted.name(), claim.token());
    }

    @Override
    public Optional<Fence> leadership() {
        return Optional.ofNullable(leading).filter(LockClaim::isHeld).map(this::fenceOf);
    }

    /** Withdraws from the election, and returns {@link #ended}. */
    CompletableFuture<Boolean> resign() {
        closed = true;
        store.callback(() -> abortStep.run());
        return ended;
    }

    @Override
    public CompletableFuture<Void> closeAsync() {
        return grants.notifyAfter(resign());
    }

    /** Returns whether the current thread is inside the listener, and thus must not wait for the listener to return. */
    boolean isCalledByListener() {
        return Uninterruptibly.caller().equals(listenerThread);
    }

    @Override
    public void close() {
        CompletableFuture<Boolean> done = resign();
        if (!isCalledByListener()) {
            grants.awaitUnlessInterrupted(done);
            if (!done.isDone()) {
                // The thread is interrupted. The wait is now limited, because the listener might never return.
                grants.awaitUninterruptibly(
                        Timeouts.succeedsWithin(store, store.timeout().toNanos(), done));
            }
        }
    }
}
