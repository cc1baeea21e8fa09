package io.elastickv.spring.session;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.UnavailableException;
import io.elastickv.api.Versioned;
import io.elastickv.api.internal.CallSpans;
import io.elastickv.embedded.internal.shared.StatusRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.ApplicationEventPublisherAware;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.serializer.support.DeserializingConverter;
import org.springframework.core.serializer.support.SerializingConverter;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.IndexResolver;
import org.springframework.session.MapSession;
import org.springframework.session.PrincipalNameIndexResolver;
import org.springframework.session.Session;
import org.springframework.session.SessionIdGenerator;
import org.springframework.session.UuidSessionIdGenerator;
import org.springframework.util.ClassUtils;

/**
 * A Spring Session repository that stores each session as an expiring entry of a {@link DistributedMap}. In a Spring
 * application, declare the repository as a bean and add {@code @EnableSpringHttpSession}. The repository can also be
 * used directly:
 *
 * <pre>{@code
 * ElastickvSessionRepository sessions = new ElastickvSessionRepository(node, "sessions");
 * ElastickvSession session = sessions.createSession();
 * session.setAttribute("user", "ann");
 * sessions.save(session);
 * }</pre>
 *
 * <p>Saving a changed session is one transaction, which merges the request's changes into the stored session. A request
 * that only reads the session postpones the session's expiry, and does not conflict with other such requests.
 *
 * <p>If the repository is a Spring bean, it publishes a {@code SessionCreatedEvent}, {@code SessionDeletedEvent} or
 * {@code SessionExpiredEvent} when a session starts or ends. Every running instance of the application receives each
 * event once. The event contains the session with its attributes.
 *
 * <p>Call the setters before using the repository. After that, the repository is thread-safe.
 *
 * <p>Requests that only read a session rewrite its data about once a minute. A session without a timeout is rewritten
 * on every request, and concurrent requests on one instance share that write.
 */
public final class ElastickvSessionRepository
        implements FindByIndexNameSessionRepository<ElastickvSession>, ApplicationEventPublisherAware, SmartLifecycle {
    private static final Log LOG = LogFactory.getLog(ElastickvSessionRepository.class);

    private final CallSpans spans;
    private final SessionStorage storage;
    private final AttributeCodec attributes;
    private @Nullable Duration maxInactive;
    private Duration fallbackMaxInactive = MapSession.DEFAULT_MAX_INACTIVE_INTERVAL;
    private IndexResolver<Session> resolver = new PrincipalNameIndexResolver<>();
    private SessionIdGenerator ids = UuidSessionIdGenerator.getInstance();
    private @Nullable ApplicationEventPublisher publisher;
    private boolean publishEvents = true;
    private volatile @Nullable SessionEvents events;
    private volatile boolean running;

    /**
     * Creates a repository that stores attributes with Java serialization, as Spring Security's attributes require.
     *
     * <p>Consider setting {@code jdk.serialFilter}. The application deserializes the stored attributes, and any client
     * with write access to the store can control those bytes.
     *
     * @param node the running node
     * @param mapName the name of the map that stores the sessions; the index is stored in the map named {@code mapName
     *     + ".index"}
     */
    public ElastickvSessionRepository(ElastickvNode node, String mapName) {
        this(
                node,
                mapName,
                Codecs.of(
                        "Serializable",
                        new SerializingConverter().andThen(Bytes::copyOf)::convert,
                        bytes -> new DeserializingConverter(ClassUtils.getDefaultClassLoader())
                                .convert(bytes.toByteArray())));
    }

    /**
     * Creates a repository that stores attributes with the given codec.
     *
     * @param node the running node
     * @param mapName the name of the map that stores the sessions; the index is stored in the map named {@code mapName
     *     + ".index"}
     * @param attributes the codec for attribute values, which must preserve the type of each value
     */
    public ElastickvSessionRepository(ElastickvNode node, String mapName, Codec<Object> attributes) {
        this.storage = new SessionStorage(node, mapName);
        this.spans = CallSpans.of(node, "session", mapName);
        this.attributes = new AttributeCodec(Objects.requireNonNull(attributes, "attributes"));
    }

    /**
     * Sets how long a new session may be inactive before it expires. The default is 30 minutes.
     *
     * @param interval the maximum inactive time, or a negative duration if sessions should never expire
     */
    public void setDefaultMaxInactiveInterval(Duration interval) {
        maxInactive = Objects.requireNonNull(interval, "interval");
    }

    /**
     * Sets a fallback for the time that a session may be inactive. The fallback applies only if
     * {@link #setDefaultMaxInactiveInterval} is never called. Frameworks use this method to apply their own setting
     * without overriding the application's choice.
     *
     * @param interval the maximum inactive time, or a negative duration if sessions should never expire
     */
    public void setFallbackMaxInactiveInterval(Duration interval) {
        fallbackMaxInactive = Objects.requireNonNull(interval, "interval");
    }

    /**
     * Sets whether this instance publishes session events. The default is true. To detect the events, the instance has
     * to receive every change to every stored session. An application without session listeners can save that work by
     * disabling the events.
     *
     * @param enabled false to publish no events
     */
    public void setPublishEvents(boolean enabled) {
        publishEvents = enabled;
    }

    /**
     * Sets what happens to an attribute that cannot be decoded, for example because a deployment has changed or removed
     * its class. By default, the session behaves as if the attribute were absent, and the repository logs the class and
     * the cause once.
     *
     * <p>The default behavior applies to every codec, to classes that {@code jdk.serialFilter} rejects, and to the
     * sessions in events. The warning names the attribute, but never contains the value. The stored bytes stay until a
     * request sets or removes the attribute. If the index resolver needs the attribute, the session keeps its index
     * values. If a codec fails because of a network error, a timeout or an interruption, {@code getAttribute} and
     * {@code getAttributeNames} throw a {@code CodecException} instead of dropping the attribute.
     *
     * @param fail true if {@code getAttribute} should throw a {@link io.elastickv.api.CodecException} instead
     */
    public void setFailOnUnreadableAttributes(boolean fail) {
        attributes.failOnUnreadable(fail);
    }

    @Override
    public void setApplicationEventPublisher(ApplicationEventPublisher publisher) {
        this.publisher = Objects.requireNonNull(publisher, "publisher");
    }

    /**
     * Sets the resolver that determines the index values by which sessions can be found. By default, sessions are
     * indexed by principal name.
     *
     * @param resolver the index resolver
     */
    public void setIndexResolver(IndexResolver<Session> resolver) {
        this.resolver = Objects.requireNonNull(resolver, "resolver");
    }

    /**
     * Sets the generator of session IDs. By default, IDs are random UUIDs.
     *
     * @param generator the ID generator
     */
    public void setSessionIdGenerator(SessionIdGenerator generator) {
        ids = Objects.requireNonNull(generator, "generator");
    }

    @Override
    public ElastickvSession createSession() {
        Instant now = Instant.ofEpochMilli(System.currentTimeMillis());
        var empty = new SessionState(
                now, now, Objects.requireNonNullElse(maxInactive, fallbackMaxInactive), Map.of(), Map.of());
        return new ElastickvSession(ids.generate(), null, empty, Optional.empty(), attributes, ids, this::renew);
    }

    /**
     * Saves the changes that were made to a session. This method does nothing if the stored session has been deleted,
     * has expired, or has been given a new ID in the meantime. A concurrent request therefore never undoes a logout.
     *
     * <p>Two concurrent requests may both change the ID of the same session, for example after a double click on a
     * login button. In that case, two separate sessions are saved, one under each new ID. Deleting one of these
     * sessions, or removing its principal, deletes the other session unless that session has another principal.
     *
     * <p>A node whose memory is full accepts only changes that make the session smaller, such as removing an attribute.
     *
     * <p>After a double-clicked login, the slower request's session has the attributes from before the login, minus
     * those that the faster request changed or removed, plus the slower request's own changes. If the faster request's
     * session has already ended, the slower request saves nothing.
     *
     * @param session the session to save
     */
    @Override
    public void save(ElastickvSession session) {
        synchronized (session) {
            if (session.isSaved()) {
                return;
            }
            try {
                spans.run("save", () -> {
                    if (session.isOnlyAccessed()) {
                        storage.saveAccess(session);
                    } else {
                        awaitEvents();
                        storage.save(session, this::resolveIndexes);
                    }
                });
            } catch (ElastickvException e) {
                if (!StatusRequest.isCurrent()) {
                    throw e;
                }
                LOG.debug("The status page is served although its session was not saved.", e);
            }
        }
    }

    @Override
    public @Nullable ElastickvSession findById(String id) {
        return spans.call(
                "findById",
                () -> find(id).map(found -> new ElastickvSession(
                                id, id, found.value(), found.expiresAt(), attributes, ids, this::renew))
                        .filter(session -> !session.isExpired())
                        .orElse(null));
    }

    private Optional<Versioned<SessionState>> find(String id) {
        try {
            return storage.find(id);
        } catch (UnavailableException | OverloadedException e) {
            if (!StatusRequest.isCurrent()) {
                throw e;
            }
        }
        try {
            return storage.findInAnyReplica(id);
        } catch (UnavailableException | OverloadedException e) {
            LOG.debug("The status page is served without its session, because no replica has answered.", e);
            return Optional.empty();
        }
    }

    @Override
    public void deleteById(String id) {
        spans.run("deleteById", () -> {
            awaitEvents();
            storage.delete(id);
        });
    }

    @Override
    public Map<String, ElastickvSession> findByIndexNameAndIndexValue(String name, String value) {
        return spans.call("findByIndex", () -> {
            Map<String, ElastickvSession> found = new HashMap<>();
            for (String id : storage.idsByIndex(name, value)) {
                ElastickvSession session = findById(id);
                // The session's index value may have changed since the index was read.
                if (session != null && value.equals(session.ownState().indexes().get(name))) {
                    found.put(session.getId(), session);
                }
            }
            return found;
        });
    }

    /**
     * Starts to publish session events, if an event publisher has been set and events are enabled. This method waits
     * for at most two seconds. If the cluster is unavailable, the events begin when the cluster becomes available.
     */
    @Override
    public synchronized void start() {
        if (!running && publishEvents && publisher != null) {
            var started = new SessionEvents(storage, this, publisher, this::snapshot);
            started.start();
            events = started;
        }
        running = true;
    }

    /** Stops publishing session events. The repository remains usable. */
    @Override
    public synchronized void stop() {
        SessionEvents current = events;
        if (current != null) {
            current.stop();
        }
        events = null;
        running = false;
    }

    @Override
    public boolean isRunning() {
        return running;
    }

    /**
     * Returns a phase that starts before Spring Boot's web server and stops after the web server.
     *
     * @return the lifecycle phase
     */
    @Override
    public int getPhase() {
        return DEFAULT_PHASE - 4096;
    }

    @Nullable
    SessionEvents events() {
        return events;
    }

    private void awaitEvents() {
        SessionEvents current = events;
        if (current != null) {
            current.awaitBeforeWrite();
        }
    }

    private void renew(ElastickvSession session) {
        try {
            spans.run("renew", () -> storage.saveAccess(session));
        } catch (ElastickvException e) {
            LOG.debug("The access time of a session was not stored. Saving the session will try again.", e);
        }
    }

    private Map<String, String> resolveIndexes(String id, SessionState state) {
        ElastickvSession session = snapshot(id, state);
        Map<String, String> resolved = resolver.resolveIndexesFor(session);
        if (!session.wasUnreadableRequested()) {
            return resolved;
        }
        // The user is still logged in on instances that can read the attribute. Keep the stored index values, so that
        // an application that ends all sessions of a user still finds this session.
        Map<String, String> kept = new HashMap<>(state.indexes());
        kept.putAll(resolved);
        return kept;
    }

    /** Returns a session for listeners and index resolvers, which never writes to the store by itself. */
    private ElastickvSession snapshot(String id, SessionState state) {
        return new ElastickvSession(id, id, state, Optional.empty(), attributes, ids, session -> {});
    }
}
