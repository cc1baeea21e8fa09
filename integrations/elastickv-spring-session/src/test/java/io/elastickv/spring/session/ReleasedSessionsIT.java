package io.elastickv.spring.session;

/** Tests the HTTP sessions that release 0.1.0 stored, together with their stored index by principal name. */
final class ReleasedSessionsIT extends ReleasedSessionsContract {
    ReleasedSessionsIT() {
        super("385b628a.zip", 4);
    }
}
