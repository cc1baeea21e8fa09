package io.elastickv.spring.session;

import io.elastickv.api.Bytes;
import io.elastickv.api.Expiry;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;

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
    SessionState withIndexes(Map<String, String> others) {
        return new SessionState(created, accessed, maxInactive, attributes, others);
    }

    Expiry expiry() {
        return maxInactive.isNegative() ? Expiry.never() : Expiry.at(accessed.plus(maxInactive));
    }
}
