package io.elastickv.embedded.internal.handshake;

import io.elastickv.embedded.internal.tls.TlsSession;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import org.jspecify.annotations.Nullable;

/**
 * A connection whose handshake has succeeded. The streams are unbuffered. They decrypt and encrypt the data if the
 * connection uses TLS.
 *
 * @param tls the TLS session, or null for plain text
 */
public record PeerSocket(
        Socket socket,
        Announcement peer,
        InputStream in,
        OutputStream out,
        @Nullable TlsSession tls) implements Closeable {
    @Override
    public void close() throws IOException {
        socket.close();
    }
}
