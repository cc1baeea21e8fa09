package io.elastickv.spring.session;

import static org.springframework.session.FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME;

import io.elastickv.api.Bytes;
import io.elastickv.api.Expiry;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The stored state of a session.
 *
 * @param attributes the attribute values. Each value is encoded separately, so that a request can save its own changes
 *     without overwriting the attributes that concurrent requests have changed.
 * @param indexes the index values by which the session can be found, such as the principal name. The values are stored
 *     with the session instead of being derived from the attributes. The session's index entries can therefore be
 *     deleted even if the attributes cannot be decoded.
 */
record SessionState(
        Instant created,
        Instant accessed,
        Duration maxInactive,
        Map<String, Bytes> attributes,
        Map<String, String> indexes) {
    /** The name of the index that links the sessions of a double-clicked login. */
    static final String SIBLINGS = "io.elastickv.siblings";

    private static final Duration MAX_ACCESS_LAG = Duration.ofMinutes(1);

    SessionState withAccessed(Instant time) {
        return new SessionState(created, time, maxInactive, attributes, indexes);
    }

    /**
     * Returns the time up to which an access to this session is cheap to record. Until that time, an access only
     * postpones the expiry of the stored entry, and does not rewrite the entry's value.
     *
     * <p>The access time inside a session's stored value must stay recent. Applications that still run the previous
     * release read the access time only from that value, and ignore the entry's expiry. An access that comes later than
     * this method's result must therefore rewrite the value.
     */
    Instant latestAccessWithoutRewrite() {
        if (maxInactive.isNegative()) {
            return accessed;
        }
        Duration tenth = Duration.ofMillis(maxInactive.toMillis() / 10);
        return accessed.plus(tenth.compareTo(MAX_ACCESS_LAG) < 0 ? tenth : MAX_ACCESS_LAG);
    }

    /**
     * Returns a copy of this session whose last access time is derived from the expiry of the stored entry. The derived
     * time is the expiry time minus the session timeout.
     */
    SessionState withAccessImpliedBy(Optional<Instant> expiresAt) {
        Instant implied = expiresAt.map(end -> end.minus(maxInactive)).orElse(accessed);
        Instant latest = latestAccessWithoutRewrite();
        // The access time that is derived from the expiry can be wrong if the session timeout has just changed, so cap
        // it. For example, a request at 12:00 uses the old timeout of 30 minutes, and sets the expiry to 12:30. A
        // concurrent request shortens the timeout to 5 minutes. The expiry minus the timeout then gives 12:25, although
        // the access was at 12:00.
        return implied.isAfter(accessed) ? withAccessed(implied.isAfter(latest) ? latest : implied) : this;
    }

    /** Replaces the application's index values, and keeps the link to the siblings. */
    SessionState withIndexes(Map<String, String> others) {
        SessionState next = new SessionState(created, accessed, maxInactive, attributes, others);
        String siblings = siblings();
        return siblings == null ? next : next.withSiblings(siblings);
    }

    @Nullable
    String siblings() {
        return indexes.get(SIBLINGS);
    }

    SessionState withSiblings(String value) {
        Map<String, String> linked = new HashMap<>(indexes);
        linked.put(SIBLINGS, value);
        return new SessionState(created, accessed, maxInactive, attributes, linked);
    }

    /** Returns whether a user is logged in to this session who is not logged in to the other session. */
    boolean hasUserOtherThanIn(SessionState other) {
        String user = indexes.get(PRINCIPAL_NAME_INDEX_NAME);
        return user != null && !user.equals(other.indexes.get(PRINCIPAL_NAME_INDEX_NAME));
    }

    Expiry expiry() {
        return maxInactive.isNegative() ? Expiry.never() : Expiry.at(accessed.plus(maxInactive));
    }
}
