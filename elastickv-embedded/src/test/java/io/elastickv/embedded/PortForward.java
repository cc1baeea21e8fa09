package io.elastickv.embedded;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * A published port, as a container has it: passes connections on to another port of the loopback interface, and keeps
 * what it has seen.
 */
final class PortForward implements AutoCloseable {
    private final ServerSocket published = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final ByteArrayOutputStream seen = new ByteArrayOutputStream();
    private final ExecutorService threads = Executors.newCachedThreadPool();

    PortForward(int target) throws IOException {
        inBackground(() -> {
            while (true) {
                Socket outer = published.accept();
                inBackground(() -> forward(outer, target));
            }
        });
    }

    /** Each task ends with an exception when its socket is closed. */
    private void inBackground(Callable<Void> task) {
        Future<Void> unused = threads.submit(task);
    }

    private Void forward(Socket outer, int target) throws IOException {
        try (outer;
                Socket inner = new Socket(InetAddress.getLoopbackAddress(), target)) {
            inBackground(() -> copy(inner, outer));
            return copy(outer, inner);
        }
    }

    private Void copy(Socket from, Socket to) throws IOException {
        try (to) {
            to.setTcpNoDelay(true);
            // No multiple of a record, so that records arrive in parts.
            byte[] buffer = new byte[5_001];
            for (int count; (count = from.getInputStream().read(buffer)) >= 0; ) {
                seen.write(buffer, 0, count);
                to.getOutputStream().write(buffer, 0, count);
            }
            return null;
        }
    }

    int port() {
        return published.getLocalPort();
    }

    String seen() {
        return seen.toString(StandardCharsets.ISO_8859_1);
    }

    @Override
    public void close() throws IOException {
        published.close();
        threads.shutdownNow();
    }
}
