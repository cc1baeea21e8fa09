package io.elastickv.embedded.internal.topic;

import io.elastickv.api.Bytes;
import io.elastickv.api.Change;
import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import io.elastickv.api.UnavailableException;
import io.elastickv.api.Watch;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.command.field.KeySelector;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.shared.Message;
import io.elastickv.embedded.internal.watch.ChangePolls;
import io.elastickv.embedded.internal.watch.Cursor;
import io.elastickv.embedded.internal.watch.Decoder;
import io.elastickv.embedded.internal.watch.KeyWatch;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The single watch through which a node receives the messages of all channels. The watch starts with the first
 * subscription. The watch stops only when a periodic check finds no subscription, so clients that subscribe and
 * unsubscribe frequently do not restart it each time. Thread-safe.
 */
final class MessageStream {
    static final SlotRange ALL_SLOTS = new SlotRange(0, KeySlot.COUNT - 1);

    private static final Logger LOG = LoggerFactory.getLogger(MessageStream.class);
    private static final Bytes PREFIX = HiddenKeys.prefix(HiddenKeys.MESSAGE);
    private static final long CHECK_NANOS = 30_000_000_000L;

    private final Store store;
    private final ChangePolls polls;
    private final Executor executor;
    private final Subscriptions subscriptions;
    private final EventSetting setting;

    /** Completes when the watch has started. Null while the watch is neither running nor starting. */
    private @Nullable CompletableFuture<Boolean> started;

    /** The progress of the watch, or null while the watch is not running. */
    private volatile @Nullable FetchProgress progress;

    MessageStream(
            Store store, ChangePolls polls, Executor executor, Subscriptions subscriptions, EventSetting setting) {
        this.store = store;
        this.polls = polls;
        this.executor = executor;
        this.subscriptions = subscriptions;
        this.setting = setting;
    }

    /**
     * Returns the current position in the sequence of messages of the given slots, so that a new subscription can skip
     * the earlier messages. This method first starts the watch through which this node receives messages, unless the
     * watch is running. The caller must have added its subscription beforehand, because the watch may be stopped
     * whenever the node has no subscriptions.
     */
    CompletableFuture<Cursor> position(Store caller, SlotRange slots) {
        long deadlineNanos = caller.deadlineNanos();
        return ensureStarted(caller, deadlineNanos).thenCompose(running -> read(caller.until(deadlineNanos), slots));
    }

    /** Returns a future that completes when this node has fetched a message, does not need it, or is far behind. */
    CompletableFuture<Boolean> awaitFetched(PeerRequest.Fetched message) {
        FetchProgress running = progress;
        return running == null || subscriptions.isEmpty()
                ? CompletableFuture.completedFuture(true)
                : running.await(message);
    }

    private CompletableFuture<Cursor> read(Store caller, SlotRange slots) {
        return polls.now(caller, new KeySelector(PREFIX.toByteArray(), false), slots);
    }

    private synchronized CompletableFuture<Boolean> ensureStarted(Store caller, long deadlineNanos) {
        if (started == null || started.isCompletedExceptionally()) {
            started = caller.until(deadlineNanos)
                    .whenActive(ClusterFeature.MESSAGES)
                    .thenCompose(active -> read(caller.until(deadlineNanos), ALL_SLOTS))
                    .thenApply(this::listenFrom);
            return started;
        }
        return progress != null ? started : share(started, caller, deadlineNanos);
    }

    /** Waits for the attempt of another caller, whose deadline may be earlier or later than this caller's deadline. */
    private CompletableFuture<Boolean> share(CompletableFuture<Boolean> attempt, Store caller, long deadlineNanos) {
        CompletableFuture<Boolean> running = new CompletableFuture<>();
        Runnable cancelTimer = caller.after(
                Math.max(0, deadlineNanos - caller.nanoTime()),
                () -> running.completeExceptionally(new UnavailableException("the subscription timed out, because not"
                        + " every shard has answered. Check that the cluster has formed and that its nodes are up")));
        Futures.consume(attempt, done -> running.complete(true), failure -> running.complete(false));
        return running.thenCompose(isRunning -> {
            cancelTimer.run();
            return isRunning ? attempt : ensureStarted(caller, deadlineNanos);
        });
    }

    private boolean listenFrom(Cursor position) {
        FetchProgress fetched = new FetchProgress(store, position);
        progress = fetched;
        Watch.Registration registration = new KeyWatch<>(polls, store, PREFIX, false, Decoder.INVALIDATIONS)
                .on(executor)
                .from(position)
                .continueOnError((change, failure) -> {
                    LOG.error("A message could not be read. All subscribers are notified of a gap.", failure);
                    subscriptions.gap();
                })
                .listen(new Reader(fetched)::read);
        store.after(CHECK_NANOS, () -> check(registration));
        return true;
    }

    private synchronized void check(Watch.Registration registration) {
        if (subscriptions.isEmpty() || store.hasEnded()) {
            registration.close();
            started = null;
            progress = null;
        } else {
            setting.refresh();
            Futures.ignore(setting.requestExpirations(store), "renewing the request for expiry notifications");
            store.after(CHECK_NANOS, () -> check(registration));
        }
    }

    /** Converts the events of one watch to messages and gaps. */
    private final class Reader {
        private final FetchProgress fetched;
        private boolean reset;

        Reader(FetchProgress fetched) {
            this.fetched = fetched;
        }

        void read(Change<Bytes, Bytes> change) {
            // RESET means that the watch has lost its position, so subscribers must be told that they may have missed
            // messages. They are told at the next event, and not at RESET itself. The watch first delivers RESET, and
            // only then picks the position at which it resumes. A subscription that begins between these two steps can
            // miss messages too, and a report at RESET would come too early to reach it.
            if (reset) {
                setting.refresh(); // Clearing the store resets the watch, and also deletes the stored setting.
                subscriptions.gap();
            }
            reset = change.kind() == Change.Kind.RESET;
            if (change.kind() == Change.Kind.PUT) {
                int slot = KeySlot.of(Objects.requireNonNull(change.key()));
                Message message = Message.decode(Objects.requireNonNull(change.value()));
                if (message.kind() == Message.Kind.EXPIRATION) {
                    setting.current()
                            .messages('x', "expired", message.channel())
                            .forEach(notification -> subscriptions.deliver(notification, slot, change.version()));
                } else {
                    subscriptions.deliver(message, slot, change.version());
                }
                fetched.advance(slot, change.version());
            }
        }
    }
}
