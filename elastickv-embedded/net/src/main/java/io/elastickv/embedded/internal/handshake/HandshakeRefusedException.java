package io.elastickv.embedded.internal.handshake;

import java.io.IOException;

/** Thrown when one end of a connection rejects the other. An immediate retry would fail in the same way. */
public final class HandshakeRefusedException extends IOException {
    private static final long serialVersionUID = 1L;

    HandshakeRefusedException(String message) {
        super(message);
    }
}
