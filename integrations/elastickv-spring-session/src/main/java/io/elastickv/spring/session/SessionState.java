package io.elastickv.spring.session;

import io.elastickv.api.Bytes;
import io.elastickv.api.Expiry;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;

/**
 * The stored state of a session.
 *
 * @param attributes the attribute values. Each value is encoded separately, so that a request can save its own changes
 *     without overwriting the attributes that concurrent requests have changed.
 * @param indexes the index values by which the session can be found. They are stored with the session, so that the
 *     session and its index entries can be deleted even if the attributes cannot be decoded.
 */
record SessionState(
        Instant created,
        Instant accessed,
        Duration maxInactive,
        Map<String, Bytes> attributes,
        Map<String, String> indexes) {
    private static final Duration MAX_ACCESS_LAG = Duration.ofMinutes(1);

    SessionState withAccessed(Instant time) {
        return new SessionState(created, time, maxInactive, attributes, indexes);
    }

    /**
     * Returns the latest access time that can be recorded by postponing the expiry of this stored value. A later access
     * must rewrite the value, because instances of the previous release read the access time only from the value.
     */
    Instant latestAccessWithoutRewrite() {
        if (maxInactive.isNegative()) {
            return accessed;
        }
        Duration tenth = Duration.ofMillis(maxInactive.toMillis() / 10);
        return accessed.plus(tenth.compareTo(MAX_ACCESS_LAG) < 0 ? tenth : MAX_ACCESS_LAG);
    }

    /** Returns this stored value with the last access time that the expiry of its entry implies. */
    SessionState withAccessImpliedBy(Optional<Instant> expiresAt) {
        Instant implied = expiresAt.map(end -> end.minus(maxInactive)).orElse(accessed);
        Instant latest = latestAccessWithoutRewrite();
        // The limit matters if a request postponed the expiry while another request shortened the timeout.
        return implied.isAfter(accessed) ? withAccessed(implied.isAfter(latest) ? latest : implied) : this;
    }

    SessionState withIndexes(Map<String, String> others) {
        return new SessionState(created, accessed, maxInactive, attributes, others);
    }

    Expiry expiry() {
        return maxInactive.isNegative() ? Expiry.never() : Expiry.at(accessed.plus(maxInactive));
    }
}
