package io.elastickv.embedded.internal.transport;

import io.elastickv.embedded.internal.tls.TlsSession;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;

/** The TLS records of a {@link Wire}, in a buffer that all wires of a loop share. For the loop's thread. */
final class WireTls {
    private final TlsSession session;
    private final WireLoop loop;

    /** The beginning of a record whose end has not arrived. */
    private final ByteBuffer part =
            ByteBuffer.allocate(TlsSession.MAX_RECORD_BYTES).flip();

    WireTls(TlsSession session, WireLoop loop) {
        this.session = session;
        this.loop = loop;
    }

    /** Valid until a wire of the loop reads or writes again. */
    ByteBuffer encrypt(ByteBuffer plain) throws IOException {
        ByteBuffer records = loop.records().clear();
        session.encrypt(plain, records);
        return records.flip();
    }

    /** Decrypts all whole records that one read gives; negative at the end of the connection. */
    int read(SocketChannel channel, ByteBuffer plain) throws IOException {
        ByteBuffer records = loop.records().clear().put(part);
        int count = channel.read(records);
        session.decrypt(records.flip(), plain);
        part.clear().put(records).flip();
        return count;
    }
}
