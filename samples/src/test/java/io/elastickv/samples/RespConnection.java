package io.elastickv.samples;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.net.InetAddress;
import java.net.Socket;
import java.util.concurrent.TimeUnit;

/** A minimal Redis client that supports only single-line text values. */
final class RespConnection implements AutoCloseable {

    private static final int TIMEOUT_MILLIS = 60_000;

    private final Socket socket;
    private final BufferedReader in;
    private final Writer out;

    RespConnection(int port) throws IOException {
        socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setSoTimeout(TIMEOUT_MILLIS);
        in = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
        out = new OutputStreamWriter(socket.getOutputStream(), UTF_8);
    }

    /**
     * Runs one command on a new connection and returns the reply. On a stalled machine, the command may exceed the
     * five-second timeout of the demo's nodes. If the command is safe to repeat, this method then sends the command
     * again, as a real client would.
     */
    static String once(int port, String... words) throws IOException {
        try (RespConnection connection = new RespConnection(port)) {
            long endNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MILLIS);
            String reply = connection.call(words);
            while (maySendAgain(words[0], reply) && System.nanoTime() - endNanos < 0) {
                reply = connection.call(words);
            }
            return reply;
        }
    }

    private static boolean maySendAgain(String command, String reply) {
        return reply.startsWith("-CLUSTERDOWN") || (command.equals("SET") && reply.startsWith("-ERR outcome unknown"));
    }

    /**
     * Sends a command and returns the reply as text. An error keeps its leading minus sign, and a null reply becomes
     * "(nil)".
     */
    String call(String... words) throws IOException {
        StringBuilder request = new StringBuilder("*" + words.length + "\r\n");
        for (String word : words) {
            request.append('$')
                    .append(word.getBytes(UTF_8).length)
                    .append("\r\n")
                    .append(word)
                    .append("\r\n");
        }
        out.write(request.toString());
        out.flush();
        String line = in.readLine();
        if (line == null) {
            throw new IOException("the connection was closed");
        }
        return switch (line.charAt(0)) {
            case '+', ':' -> line.substring(1);
            case '$' -> line.equals("$-1") ? "(nil)" : in.readLine();
            default -> line;
        };
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
