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
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Simulates a container's published port. Forwards connections to another port on the loopback interface, and records
 * the forwarded bytes.
 */
public final class PortForward implements AutoCloseable {
    private static final long UNLIMITED = Long.MAX_VALUE;

    private final ServerSocket published = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final ByteArrayOutputStream seen = new ByteArrayOutputStream();
    private final ExecutorService threads = Executors.newCachedThreadPool();

    private final AtomicLong carriedBytes = new AtomicLong();
    private final long bytesPerSecond;

    public PortForward(int target) throws IOException {
        this(target, UNLIMITED);
    }

    /** Limits the bandwidth of each direction of each connection, and counts the bytes instead of keeping them. */
    public PortForward(int target, long bytesPerSecond) throws IOException {
        this.bytesPerSecond = bytesPerSecond;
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
            // The buffer size is not a multiple of the record size, so records arrive in fragments.
            byte[] buffer = new byte[5_001];
            long idleAtNanos = System.nanoTime();
            for (int count; (count = from.getInputStream().read(buffer)) >= 0; ) {
                carriedBytes.addAndGet(count);
                if (bytesPerSecond == UNLIMITED) {
                    seen.write(buffer, 0, count);
                } else {
                    // Allow the sender to catch up by at most 5 ms, because a pause can last longer than requested.
                    idleAtNanos = Math.max(idleAtNanos, System.nanoTime() - 5_000_000)
                            + count * 1_000_000_000L / bytesPerSecond;
                    LockSupport.parkNanos(idleAtNanos - System.nanoTime());
                }
                to.getOutputStream().write(buffer, 0, count);
            }
            return null;
        }
    }

    public int port() {
        return published.getLocalPort();
    }

    public long carriedBytes() {
        return carriedBytes.get();
    }

    public String seen() {
        return seen.toString(StandardCharsets.ISO_8859_1);
    }

    @Override
    public void close() throws IOException {
        published.close();
        threads.shutdownNow();
    }
}
