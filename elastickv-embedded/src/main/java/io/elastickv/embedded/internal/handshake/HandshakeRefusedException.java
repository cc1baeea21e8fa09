package io.elastickv.embedded.internal.handshake;

import java.io.IOException;

/** One end of a connection does not accept the other; trying again at once is of no use. */
public final class HandshakeRefusedException extends IOException {
    private static final long serialVersionUID = 1L;

    HandshakeRefusedException(String message) {
        super(message);
    }
}
