package io.elastickv.spring.session;

import io.elastickv.api.Bytes;
import io.elastickv.api.Expiry;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;

/**
 * What the store has of a session.
 *
 * @param attributes each encoded by itself, so that a request can leave those of others as they are
 * @param indexes under which values it is listed, so that removing it needs no attribute to be readable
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
