package io.elastickv.embedded.internal.tls;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLException;

/**
 * Runs a {@link TlsSession} on a blocking socket. This class differs from an {@code SSLSocket} in two ways:
 *
 * <ul>
 *   <li>It never reads beyond the current TLS record, so an event loop can take over the connection.
 *   <li>It writes nothing when the connection closes, because that write would block if the peer's process is paused.
 * </ul>
 */
public final class TlsStreams {
    private static final int HEADER_BYTES = 5;

    private final TlsSession session;
    private final DataInputStream socketIn;
    private final OutputStream socketOut;
    private final ByteBuffer received = ByteBuffer.allocate(TlsSession.MAX_RECORD_BYTES);
    private final ByteBuffer decrypted =
            ByteBuffer.allocate(TlsSession.MAX_RECORD_BYTES).flip();
    private final ByteBuffer encrypted = ByteBuffer.allocate(2 * TlsSession.MAX_RECORD_BYTES);

    public TlsStreams(TlsSession session, InputStream socketIn, OutputStream socketOut) {
        this.session = session;
        this.socketIn = new DataInputStream(socketIn);
        this.socketOut = socketOut;
    }

    /** Completes the handshake. If the handshake fails, this method sends the TLS alert to the peer and throws. */
    public void handshake() throws IOException {
        ByteBuffer nothing = ByteBuffer.allocate(0);
        try {
            while (session.status() != SSLEngineResult.HandshakeStatus.NOT_HANDSHAKING) {
                if (session.status() == SSLEngineResult.HandshakeStatus.NEED_UNWRAP) {
                    readRecord();
                } else {
                    writeRecord(nothing);
                }
            }
        } catch (SSLException e) {
            try {
                while (writeRecord(nothing)) {}
            } catch (IOException unsent) {
                e.addSuppressed(unsent);
            }
            throw e;
        }
    }

    private void readRecord() throws IOException {
        socketIn.readFully(received.array(), 0, HEADER_BYTES);
        int length = received.clear().getChar(HEADER_BYTES - Character.BYTES);
        if (HEADER_BYTES + length > received.capacity()) {
            throw new SSLException("a TLS record has the invalid length " + length);
        }
        socketIn.readFully(received.array(), HEADER_BYTES, length);
        try {
            session.decrypt(received.limit(HEADER_BYTES + length), decrypted.clear());
        } finally {
            decrypted.flip();
        }
    }

    /** Writes one record, and returns false if there was nothing to write. */
    private boolean writeRecord(ByteBuffer plain) throws IOException {
        session.encryptRecord(plain, encrypted.clear());
        socketOut.write(encrypted.array(), 0, encrypted.position());
        return encrypted.position() > 0;
    }

    /**
     * Returns the decrypted input. Reading throws {@link java.io.EOFException} when the peer has closed the connection.
     */
    public InputStream input() {
        return new InputStream() {
            @Override
            public int read() throws IOException {
                return filled().get() & 0xff;
            }

            @Override
            public int read(byte[] into, int offset, int length) throws IOException {
                int count = length == 0 ? 0 : Math.min(length, filled().remaining());
                decrypted.get(into, offset, count);
                return count;
            }
        };
    }

    private ByteBuffer filled() throws IOException {
        while (!decrypted.hasRemaining()) {
            readRecord();
        }
        return decrypted;
    }

    /** Returns an unbuffered stream that encrypts its output. */
    public OutputStream output() {
        return new OutputStream() {
            @Override
            public void write(int value) throws IOException {
                write(new byte[] {(byte) value}, 0, 1);
            }

            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                ByteBuffer plain = ByteBuffer.wrap(bytes, offset, length);
                while (plain.hasRemaining()) {
                    writeRecord(plain);
                }
            }
        };
    }
}
