package io.elastickv.spring.session;

import io.elastickv.api.Change;
import io.elastickv.api.UnavailableException;
import io.elastickv.api.ValueChange;
import io.elastickv.api.Watch;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.session.Session;
import org.springframework.session.events.SessionCreatedEvent;
import org.springframework.session.events.SessionDeletedEvent;
import org.springframework.session.events.SessionExpiredEvent;

/**
 * Watches the stored sessions, and publishes a Spring event when a session is created, is deleted or expires. The watch
 * also reports the value before each change. The event for a deleted or expired session therefore still contains the
 * session's attributes.
 */
final class SessionEvents {
    private static final Log LOG = LogFactory.getLog(SessionEvents.class);
    private static final long SUBSCRIPTION_WAIT_SECONDS = 2;
    private static final int LOOKUP_ATTEMPTS = 6;

    private final SessionStorage storage;
    private final Object source;
    private final ApplicationEventPublisher publisher;
    private final BiFunction<String, SessionState, Session> sessions;
    private final @Nullable ClassLoader applicationLoader =
            Thread.currentThread().getContextClassLoader();
    private final CountDownLatch subscribed = new CountDownLatch(1);
    private Watch.@Nullable Registration registration;
    private volatile boolean stopped;
    private volatile boolean writesWait = true;

    /** Whether the watch is listing the existing sessions, which must not be mistaken for new sessions. */
    private volatile boolean listing;

    SessionEvents(
            SessionStorage storage,
            Object source,
            ApplicationEventPublisher publisher,
            BiFunction<String, SessionState, Session> sessions) {
        this.storage = storage;
        this.source = source;
        this.publisher = publisher;
        this.sessions = sessions;
    }

    /**
     * Starts to publish events. Subscribing blocks while the cluster is unavailable, so another thread subscribes and
     * this method waits only briefly.
     */
    void start() {
        Thread.ofPlatform().daemon().name("elastickv-session-events-start").start(this::subscribe);
        awaitSubscription();
    }

    synchronized void stop() {
        stopped = true;
        if (registration != null) {
            registration.close();
        }
    }

    boolean isSubscribed() {
        return subscribed.getCount() == 0;
    }

    /**
     * Waits briefly if the subscription to session changes is still being set up. Only the repository's first write
     * waits, and later writes do not.
     */
    void awaitBeforeWrite() {
        if (writesWait) {
            awaitSubscription();
            writesWait = false;
        }
    }

    private void awaitSubscription() {
        try {
            if (!subscribed.await(SUBSCRIPTION_WAIT_SECONDS, TimeUnit.SECONDS)) {
                LOG.debug("Session events will begin when the cluster is available and fully upgraded.");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void subscribe() {
        try {
            Watch.Registration started = storage.watch()
                    .skipUnreadable(e -> LOG.warn("No event was published for an entry that is not a session.", e))
                    // Handle exceptions here instead of letting the watch log them. The watch's log message would
                    // contain the session ID, which is a secret.
                    .continueOnError((change, e) -> LOG.error("Publishing a session event failed.", e))
                    .listen(this::onChange, this::onFailure);
            synchronized (this) {
                registration = started;
                if (stopped) {
                    started.close();
                }
            }
        } catch (RuntimeException e) {
            onFailure(e);
        } finally {
            subscribed.countDown();
        }
    }

    private void onFailure(Throwable cause) {
        if (!stopped) {
            LOG.warn("This instance no longer publishes session events. Restart the instance to resume.", cause);
        }
    }

    private void onChange(Change<String, ValueChange<SessionState>> change) {
        Change.Kind kind = change.kind();
        if (kind == Change.Kind.RESET || kind == Change.Kind.SYNCED) {
            listing = kind == Change.Kind.RESET;
            if (listing) {
                LOG.info("This instance has reconnected to the session store and may have missed session events.");
            }
            return;
        }
        String id = SessionStorage.idOf(Objects.requireNonNull(change.key()));
        ValueChange<SessionState> values = Objects.requireNonNull(change.value());
        SessionState previous = values.previous();
        SessionState current = values.current();
        if (previous == null) {
            if (current != null && !listing && !lookUp(() -> storage.isChangedId(id))) {
                publish(new SessionCreatedEvent(source, sessions.apply(id, current)));
            }
        } else if (kind == Change.Kind.EXPIRE) {
            publish(new SessionExpiredEvent(source, sessions.apply(id, previous)));
        } else if (kind == Change.Kind.DELETE && !lookUp(() -> storage.isFormerId(id))) {
            publish(new SessionDeletedEvent(source, sessions.apply(id, previous)));
        }
    }

    /** Repeats a read that timed out, so that a short outage delays an event instead of dropping the event. */
    private boolean lookUp(BooleanSupplier read) {
        for (int attempt = 1; ; attempt++) {
            try {
                return read.getAsBoolean();
            } catch (UnavailableException e) {
                if (stopped || attempt == LOOKUP_ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    /** Publishes with the application's class loader, which listeners need to deserialize attributes. */
    private void publish(ApplicationEvent event) {
        if (stopped) {
            return;
        }
        Thread thread = Thread.currentThread();
        ClassLoader original = thread.getContextClassLoader();
        thread.setContextClassLoader(applicationLoader);
        try {
            publisher.publishEvent(event);
        } finally {
            thread.setContextClassLoader(original);
        }
    }
}
