package io.elastickv.benchmarks.measure;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/**
 * Measures the two costs on this machine that every replicated, durable write must pay: a disk sync and a network round
 * trip.
 */
public final class Baselines {

    private static final int FILE_BYTES = 64 << 20;
    private static final int MESSAGE_BYTES = 100;
    private static final long HIGHEST_NANOS = TimeUnit.SECONDS.toNanos(10);

    private Baselines() {}

    /**
     * Measures the latency, in nanoseconds, of appending 100 bytes to a preallocated file in {@code directory} and
     * calling fdatasync.
     */
    public static Histogram appendAndSync(Path directory, Duration duration) throws IOException {
        Path file = directory.resolve("baseline");
        Histogram nanos = new Histogram(HIGHEST_NANOS, 3);
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            preallocate(channel);
            ByteBuffer record = ByteBuffer.allocateDirect(MESSAGE_BYTES);
            long position = 0;
            long endNanos = System.nanoTime() + duration.toNanos();
            while (System.nanoTime() - endNanos < 0 && position + MESSAGE_BYTES < FILE_BYTES) {
                long startNanos = System.nanoTime();
                record.clear();
                position += channel.write(record, position);
                channel.force(false); // This is fdatasync on Linux.
                nanos.recordValue(Math.min(System.nanoTime() - startNanos, HIGHEST_NANOS));
            }
        } finally {
            Files.deleteIfExists(file);
        }
        return nanos;
    }

    private static void preallocate(FileChannel channel) throws IOException {
        ByteBuffer zeros = ByteBuffer.allocateDirect(1 << 20);
        for (long position = 0; position < FILE_BYTES; ) {
            zeros.clear();
            position += channel.write(zeros, position);
        }
        channel.force(true);
    }

    /** Measures the round-trip latency, in nanoseconds, of 100 bytes over a loopback connection. */
    public static Histogram pingPong(Duration duration) throws IOException {
        Histogram nanos = new Histogram(HIGHEST_NANOS, 3);
        try (Echo echo = new Echo()) {
            long endNanos = System.nanoTime() + duration.toNanos();
            while (System.nanoTime() - endNanos < 0) {
                long startNanos = System.nanoTime();
                echo.roundTrip();
                nanos.recordValue(Math.min(System.nanoTime() - startNanos, HIGHEST_NANOS));
            }
        }
        return nanos;
    }

    /**
     * Returns the least latencies, in microseconds, that a replicated store could have under an {@link OpenLoop}. All
     * operations that are due share one write, one sync and one round trip.
     */
    public static Histogram openLoopFloor(Path directory, double perSecond, int valueBytes, Duration duration)
            throws IOException {
        Path file = directory.resolve("baseline");
        Histogram micros = new Histogram(3);
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
                Echo echo = new Echo()) {
            preallocate(channel);
            ByteBuffer records = ByteBuffer.allocateDirect(1 << 20);
            double intervalNanos = 1e9 / perSecond;
            long startNanos = System.nanoTime();
            long position = 0;
            for (long next = 0; (double) next * intervalNanos < (double) duration.toNanos(); ) {
                OpenLoop.parkUntil(startNanos + (long) ((double) next * intervalNanos));
                long due = Math.max(next, (long) ((double) (System.nanoTime() - startNanos) / intervalNanos)) + 1;
                records.clear().limit((int) Math.min(records.capacity(), (due - next) * valueBytes));
                position = (position + channel.write(records, position)) % (FILE_BYTES - records.capacity());
                channel.force(false);
                echo.roundTrip();
                for (long elapsedNanos = System.nanoTime() - startNanos; next < due; next++) {
                    micros.recordValue((elapsedNanos - (long) ((double) next * intervalNanos)) / 1_000);
                }
            }
        } finally {
            Files.deleteIfExists(file);
        }
        return micros;
    }

    /** A loopback connection to a thread that returns every message. */
    private static final class Echo implements AutoCloseable {
        private final ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        private final Socket client = new Socket(server.getInetAddress(), server.getLocalPort());
        private final DataInputStream in = new DataInputStream(client.getInputStream());
        private final OutputStream out = client.getOutputStream();
        private final byte[] message = new byte[MESSAGE_BYTES];

        Echo() throws IOException {
            client.setTcpNoDelay(true);
            client.setSoTimeout(10_000);
            Thread echo = new Thread(() -> echo(server), "baseline-echo");
            echo.setDaemon(true);
            echo.start();
        }

        void roundTrip() throws IOException {
            out.write(message);
            in.readFully(message);
        }

        @Override
        public void close() throws IOException {
            client.close();
            server.close();
        }
    }

    private static void echo(ServerSocket server) {
        try (Socket socket = server.accept()) {
            socket.setTcpNoDelay(true);
            socket.getInputStream().transferTo(socket.getOutputStream());
        } catch (IOException e) {
            // The client has closed the connection. If the connection failed instead, the client reports the error.
        }
    }
}
