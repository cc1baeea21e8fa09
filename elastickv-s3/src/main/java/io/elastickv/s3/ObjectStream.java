package io.elastickv.s3;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.http.Abortable;

/** The body of an object. Fails if the connection ends early, which the JDK's HTTP client reports as a normal end. */
final class ObjectStream extends InputStream {

    private final InputStream body;
    private final Abortable connection;
    private long left;

    <T extends InputStream & Abortable> ObjectStream(T body, long length) {
        this.body = body;
        this.connection = body;
        this.left = length;
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        int count;
        try {
            count = body.read(target, offset, length);
        } catch (SdkException | IOException e) {
            throw new IOException(endedEarly() + ": " + e.getMessage(), e);
        }
        if (count >= 0) {
            left -= count;
        } else if (left > 0) {
            throw new EOFException(endedEarly() + ".");
        }
        return count;
    }

    private String endedEarly() {
        return "The download from the meeting place ended " + left + " bytes too early";
    }

    @Override
    public void close() throws IOException {
        if (left > 0) {
            // Some HTTP clients would download the rest in order to reuse the connection.
            connection.abort();
        } else {
            body.close();
        }
    }
}
