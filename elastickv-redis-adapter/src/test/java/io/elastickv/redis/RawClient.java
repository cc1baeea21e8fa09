package io.elastickv.redis;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;

/**
 * A client that sends raw bytes and returns raw replies, so that no client library can hide a difference from Redis.
 */
public final class RawClient implements AutoCloseable {

    private final Socket socket;
    private final InputStream in;

    public RawClient(InetSocketAddress address) throws IOException {
        this(new Socket(address.getAddress(), address.getPort()));
    }

    public RawClient(Socket socket) throws IOException {
        this.socket = socket;
        socket.setSoTimeout(90_000);
        socket.setTcpNoDelay(true);
        in = new BufferedInputStream(socket.getInputStream(), 1 << 16);
    }

    public RawClient(int port) throws IOException {
        this(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
    }

    /** Sends a line as an inline command and returns the reply's bytes as Latin-1. */
    public String inline(String line) throws IOException {
        send(line + "\r\n");
        return reply();
    }

    /** Sends an array of strings and returns the reply's bytes as Latin-1. */
    public String command(String... arguments) throws IOException {
        send(array(arguments));
        return reply();
    }

    public static String array(String... arguments) {
        StringBuilder text = new StringBuilder("*" + arguments.length + "\r\n");
        for (String argument : arguments) {
            text.append('$')
                    .append(argument.length())
                    .append("\r\n")
                    .append(argument)
                    .append("\r\n");
        }
        return text.toString();
    }

    public void send(String latin1) throws IOException {
        socket.getOutputStream().write(latin1.getBytes(ISO_8859_1));
    }

    /** Shuts down the client's output. Replies can still be read. */
    public void end() throws IOException {
        socket.shutdownOutput();
    }

    /** Returns whether no data arrives within the given time. If data arrives, its first byte is consumed. */
    public boolean isSilentFor(Duration time) throws IOException {
        int before = socket.getSoTimeout();
        socket.setSoTimeout((int) time.toMillis());
        try {
            in.read();
            return false;
        } catch (SocketTimeoutException e) {
            return true;
        } finally {
            socket.setSoTimeout(before);
        }
    }

    /** Returns the bytes of one reply, or an empty string at the end of the stream. */
    public String reply() throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        read(out);
        return out.toString(ISO_8859_1);
    }

    /** Returns all remaining bytes until the server closes the connection. */
    public String rest() throws IOException {
        return new String(in.readAllBytes(), ISO_8859_1);
    }

    private void read(ByteArrayOutputStream out) throws IOException {
        StringBuilder header = new StringBuilder();
        int b = in.read();
        while (b >= 0) {
            out.write(b);
            header.append((char) b);
            if (b == '\n') {
                break;
            }
            b = in.read();
        }
        if (b < 0) {
            return;
        }
        String line = header.toString().trim();
        char type = line.charAt(0);
        if ("+-:_#,(".indexOf(type) >= 0) {
            return;
        }
        int length = Integer.parseInt(line.substring(1));
        if (type == '$' || type == '=') {
            if (length >= 0) {
                out.writeBytes(in.readNBytes(length + 2));
            }
            return;
        }
        for (int i = 0; i < (type == '%' ? 2 * length : length); i++) {
            read(out);
        }
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
