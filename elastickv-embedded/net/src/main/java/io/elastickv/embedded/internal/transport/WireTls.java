package io.elastickv.embedded.internal.transport;

import io.elastickv.embedded.internal.tls.TlsSession;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;

/**
 * Encrypts and decrypts the TLS records of a {@link Wire}, which is a connection that an event loop reads and writes
 * directly. All such connections of one loop share a buffer for the records, so this class must be used only on the
 * loop's thread.
 */
final class WireTls {
    private final TlsSession session;
    private final WireLoop loop;

    /** The beginning of a record that has not arrived completely. */
    private final ByteBuffer part =
            ByteBuffer.allocate(TlsSession.MAX_RECORD_BYTES).flip();

    WireTls(TlsSession session, WireLoop loop) {
        this.session = session;
        this.loop = loop;
    }

    /**
     * Encrypts {@code plain} and returns the encrypted bytes. All connections of the event loop share the returned
     * buffer. The result is therefore valid only until the next read or write on any connection of the same event loop.
     */
    ByteBuffer encrypt(ByteBuffer plain) throws IOException {
        ByteBuffer records = loop.records().clear();
        session.encrypt(plain, records);
        return records.flip();
    }

    /**
     * Reads from the channel once, and decrypts all complete records into {@code plain}. Returns a negative number at
     * the end of the stream.
     */
    int read(SocketChannel channel, ByteBuffer plain) throws IOException {
        ByteBuffer records = loop.records().clear().put(part);
        int count = channel.read(records);
        session.decrypt(records.flip(), plain);
        part.clear().put(records).flip();
        return count;
    }
}
