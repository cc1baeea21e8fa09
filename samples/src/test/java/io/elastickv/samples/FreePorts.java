package io.elastickv.samples;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Finds currently unused ports below the ephemeral range. Each test process of a build uses a separate range, which the
 * system property {@code test.fork} selects.
 */
final class FreePorts {

    private static final int FORKS = 4;
    private static final int COUNT = 5_000;
    private static final int FIRST = 10_000 + (Integer.getInteger("test.fork", 1) - 1) % FORKS * COUNT;
    private static final int LAST = FIRST + COUNT - 10;
    private static final int ATTEMPTS = 1_000;

    /**
     * The ports that this class has already handed out. A test may reserve several port ranges before listening on any
     * port. A port that was handed out may therefore still look free.
     */
    private static final BitSet RETURNED = new BitSet();

    private FreePorts() {}

    /** Finds {@code count} consecutive free ports that have not been handed out before, and returns the first port. */
    static synchronized int row(int count) throws IOException {
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            int first = ThreadLocalRandom.current().nextInt(FIRST, LAST);
            if (RETURNED.get(first, first + count).isEmpty() && areFree(first, count)) {
                RETURNED.set(first, first + count);
                return first;
            }
        }
        throw new IOException("no " + count + " free ports in a row");
    }

    private static boolean areFree(int first, int count) throws IOException {
        List<ServerSocket> held = new ArrayList<>();
        try {
            for (int port = first; port < first + count; port++) {
                held.add(new ServerSocket(port, 1, InetAddress.getLoopbackAddress()));
            }
            return true;
        } catch (IOException e) {
            return false;
        } finally {
            for (ServerSocket socket : held) {
                socket.close();
            }
        }
    }
}
