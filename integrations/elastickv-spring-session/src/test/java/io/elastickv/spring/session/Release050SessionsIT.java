package io.elastickv.spring.session;

import org.junit.jupiter.api.Tag;

/** Tests the HTTP sessions that release 0.5.0 stored, which an index of their map finds by principal name. */
@Tag("ci")
final class Release050SessionsIT extends ReleasedSessionsContract {
    Release050SessionsIT() {
        super("1845d72a.zip", 25);
    }
}
