package io.elastickv.embedded;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;

/**
 * Chooses unused ports on the loopback interface.
 *
 * <p>The ports lie below the ephemeral range, so no outgoing connection can take a port before the test uses it. Each
 * test process of a build has its own port range, which the system property {@code test.fork} selects.
 *
 * <p>A process never returns the same port twice. Ports are chosen at random, so concurrent builds rarely pick the same
 * port. A collision is still possible, so callers should retry with other ports.
 */
public final class FreePorts {

    private static final int FORKS = 4;
    private static final int COUNT = 4_250;
    private static final int FIRST = 15_000 + (Integer.getInteger("test.fork", 1) - 1) % FORKS * COUNT;
    private static final int LAST = FIRST + COUNT - 1;
    private static final Random RANDOM =
            new Random(System.nanoTime() ^ ProcessHandle.current().pid() << 32);
    private static final Set<Integer> GIVEN = new HashSet<>();

    private FreePorts() {}

    /** Chooses {@code count} ports. */
    public static synchronized List<Integer> choose(int count) {
        List<Integer> ports = new ArrayList<>();
        for (int attempts = 0; ports.size() < count; attempts++) {
            if (attempts > 10_000) {
                throw new IllegalStateException("no free ports between " + FIRST + " and " + LAST);
            }
            int port = FIRST + RANDOM.nextInt(COUNT);
            if (!GIVEN.contains(port) && isFree(port)) {
                GIVEN.add(port);
                ports.add(port);
            }
        }
        return ports;
    }

    /** Chooses one port. */
    public static int choose() {
        return choose(1).get(0);
    }

    private static boolean isFree(int port) {
        try (ServerSocket socket = new ServerSocket()) {
            socket.setReuseAddress(false);
            socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
            return true;
        } catch (IOException e) {
            return false;
        }
    }
}
