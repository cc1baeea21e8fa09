package io.elastickv.spring.session;

import io.elastickv.api.Bytes;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.session.Session;
import org.springframework.session.SessionIdGenerator;

/**
 * One request's copy of a session in an {@link ElastickvSessionRepository}. The copy tracks the changes that the
 * request makes. Saving the session applies only those changes to the stored session.
 *
 * <p>An attribute that cannot be decoded, for example because its class has changed, is absent from this copy. The
 * stored bytes stay until a request sets or removes the attribute, because other instances may still be able to read
 * them. See {@link ElastickvSessionRepository#setFailOnUnreadableAttributes}.
 *
 * <p>After modifying an attribute's object, call {@link #setAttribute} again so that the change is saved. This class is
 * thread-safe.
 */
public final class ElastickvSession implements Session {
    private final AttributeCodec codec;
    private final SessionIdGenerator ids;
    private final Map<String, Object> decoded = new HashMap<>();
    private final Set<String> changed = new HashSet<>();
    private final Set<String> unreadable = new HashSet<>();
    private final Consumer<ElastickvSession> renewal;
    private SessionState base;
    private boolean unreadableRequested;
    private Instant latestAccessWithoutRewrite;
    private String id;
    private @Nullable String storedId;
    private Instant accessed;
    private @Nullable Duration changedMaxInactive;

    /**
     * Creates a copy of a session.
     *
     * @param storedId the ID under which the session is stored, or null for a new session
     * @param base the stored value
     * @param expiresAt the expiry time of the stored entry, if known
     * @param renewal a callback that saves the access time immediately; called if the session has not been used for a
     *     while
     */
    ElastickvSession(
            String id,
            @Nullable String storedId,
            SessionState base,
            Optional<Instant> expiresAt,
            AttributeCodec codec,
            SessionIdGenerator ids,
            Consumer<ElastickvSession> renewal) {
        this.id = id;
        this.storedId = storedId;
        this.base = base.withAccessImpliedBy(expiresAt);
        this.accessed = this.base.accessed();
        this.latestAccessWithoutRewrite = base.latestAccessWithoutRewrite();
        this.renewal = renewal;
        this.codec = codec;
        this.ids = ids;
    }

    @Override
    public synchronized String getId() {
        return id;
    }

    @Override
    public synchronized String changeSessionId() {
        id = ids.generate();
        return id;
    }

    @Override
    // The unchecked cast is required by the method signature that Spring defines.
    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"})
    public synchronized <T> @Nullable T getAttribute(String name) {
        decode(name);
        unreadableRequested |= unreadable.contains(name);
        return (T) decoded.get(name);
    }

    private void decode(String name) {
        Bytes bytes = base.attributes().get(name);
        if (bytes != null && !changed.contains(name) && !decoded.containsKey(name) && !unreadable.contains(name)) {
            Object value = codec.decode(name, bytes);
            if (value == null) {
                unreadable.add(name);
            } else {
                decoded.put(name, value);
            }
        }
    }

    /** Returns whether {@link #getAttribute} has returned null for an attribute that is stored but unreadable. */
    synchronized boolean wasUnreadableRequested() {
        return unreadableRequested;
    }

    @Override
    public synchronized Set<String> getAttributeNames() {
        Set<String> names = new HashSet<>(base.attributes().keySet());
        if (!codec.failsOnUnreadable()) {
            // Callers expect a value for each name.
            names.forEach(this::decode);
            names.removeAll(unreadable);
        }
        names.removeAll(changed);
        names.addAll(decoded.keySet());
        return names;
    }

    @Override
    public synchronized void setAttribute(String name, @Nullable Object value) {
        changed.add(name);
        unreadable.remove(name);
        if (value == null) {
            decoded.remove(name);
        } else {
            decoded.put(name, value);
        }
    }

    @Override
    public void removeAttribute(String name) {
        setAttribute(name, null);
    }

    @Override
    public synchronized Instant getCreationTime() {
        return base.created();
    }

    /**
     * Sets the time of the last access. Spring Session calls this method when a request starts to use the session. If
     * the session has not been used for a while, this method saves the time to the store at once. Otherwise the session
     * could expire before the request ends.
     *
     * @param time the time of the access
     */
    @Override
    public synchronized void setLastAccessedTime(Instant time) {
        accessed = time;
        if (storedId != null && !base.maxInactive().isNegative() && time.isAfter(latestAccessWithoutRewrite)) {
            renewal.accept(this);
        }
    }

    @Override
    public synchronized Instant getLastAccessedTime() {
        return accessed;
    }

    @Override
    public synchronized void setMaxInactiveInterval(Duration interval) {
        changedMaxInactive = interval;
    }

    @Override
    public synchronized Duration getMaxInactiveInterval() {
        return Objects.requireNonNullElse(changedMaxInactive, base.maxInactive());
    }

    @Override
    public synchronized boolean isExpired() {
        Duration limit = getMaxInactiveInterval();
        return !limit.isNegative() && !Instant.now().isBefore(accessed.plus(limit));
    }

    synchronized Optional<String> storedId() {
        return Optional.ofNullable(storedId);
    }

    synchronized boolean isSaved() {
        return isOnlyAccessed() && accessed.equals(base.accessed());
    }

    /** Returns whether the session is unchanged apart from its access time. */
    synchronized boolean isOnlyAccessed() {
        return id.equals(storedId)
                && changed.isEmpty()
                && changedMaxInactive == null
                && !accessed.isBefore(base.accessed());
    }

    synchronized Instant latestAccessWithoutRewrite() {
        return latestAccessWithoutRewrite;
    }

    synchronized boolean accessNeedsRewrite() {
        return accessed.isAfter(latestAccessWithoutRewrite);
    }

    /** Returns the state that was loaded or saved last, with this request's access time. */
    synchronized SessionState accessedState() {
        return base.withAccessed(accessed);
    }

    /**
     * Records that the access time has been saved. If saving involved reading the session from the store, {@code value}
     * holds the stored session. Otherwise, {@code value} is empty.
     */
    synchronized void accessSaved(Optional<SessionState> value) {
        base = accessedState();
        value.ifPresent(stored -> latestAccessWithoutRewrite = stored.latestAccessWithoutRewrite());
    }

    /** Returns the state of the session as this request sees it, including unsaved changes. */
    synchronized SessionState ownState() {
        Map<String, Bytes> attributes = new HashMap<>(base.attributes());
        for (String name : changed) {
            Object value = decoded.get(name);
            attributes.compute(name, (any, old) -> value == null ? null : codec.encode(value));
        }
        return new SessionState(base.created(), accessed, getMaxInactiveInterval(), attributes, base.indexes());
    }

    /**
     * Applies this request's changes to the session that is currently stored, and returns the result. {@code own} is
     * the session as this request sees it. {@code stored} may already include changes from concurrent requests.
     */
    synchronized SessionState merge(SessionState own, SessionState stored) {
        Map<String, Bytes> attributes = new HashMap<>(stored.attributes());
        changed.forEach(
                name -> attributes.compute(name, (any, old) -> own.attributes().get(name)));
        // A slow request must not overwrite the more recent access time that a later request has saved.
        boolean overtaken =
                stored.accessed().isAfter(base.accessed()) && stored.accessed().isAfter(accessed);
        return new SessionState(
                stored.created(),
                overtaken ? stored.accessed() : accessed,
                Objects.requireNonNullElse(changedMaxInactive, stored.maxInactive()),
                attributes,
                stored.indexes());
    }

    /**
     * Returns the state of a separate session for a request that has lost a race to change the session's ID. Two
     * concurrent requests have each given the same session a new ID, and the other request (the winner) has saved
     * first. The stored session now has the winner's ID, so this request needs a new session under its own ID.
     *
     * <p>The request that loses a race to change the session ID gets a session without any of the winning request's
     * changes. The winning request may have been a login, and the losing request may come from an attacker who knows
     * the old ID. Copying the winner's changes would then log the attacker in (session fixation).
     *
     * <p>If two concurrent requests change a session's ID, the request that saves second gets a separate session, which
     * must not undo a logout by the first request. For example, request A removes the login attribute and saves, while
     * request B still holds that attribute in its copy of the session. To keep the user logged out, B's separate
     * session omits every attribute that A has changed or removed. Attributes that B has set itself are always kept.
     */
    synchronized SessionState fork(SessionState own, SessionState winner) {
        Map<String, Bytes> attributes = new HashMap<>(own.attributes());
        attributes
                .entrySet()
                .removeIf(attribute -> !changed.contains(attribute.getKey())
                        && !Objects.equals(
                                attribute.getValue(), winner.attributes().get(attribute.getKey())));
        return new SessionState(own.created(), own.accessed(), own.maxInactive(), attributes, own.indexes());
    }

    synchronized void saved(SessionState own) {
        base = own;
        latestAccessWithoutRewrite = own.latestAccessWithoutRewrite();
        storedId = id;
        changed.clear();
        changedMaxInactive = null;
    }
}
