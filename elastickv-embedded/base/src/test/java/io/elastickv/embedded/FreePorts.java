package io.elastickv.embedded;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Chooses unused TCP ports on the loopback interface. A process never returns the same port twice.
 *
 * <p>The ports lie below the ephemeral range, so no outgoing connection can take a port before the test uses it. A
 * process reserves a block of ports by holding the block's first UDP port until the process ends. Concurrent tests
 * therefore get different ports, even in different modules or builds.
 */
public final class FreePorts {

    private static final int FIRST = 10_000;

    /** The demos and benchmarks choose their ports from 28,000 on. */
    private static final int BLOCKS = 36;

    private static final int BLOCK_SIZE = 500;

    /** Keeps the sockets reachable, because the garbage collector would close them. */
    private static final List<DatagramSocket> RESERVATIONS = new ArrayList<>();

    private static final BitSet GIVEN = new BitSet();

    private FreePorts() {}

    /** Chooses {@code count} ports. */
    public static List<Integer> choose(int count) {
        return Stream.generate(FreePorts::choose).limit(count).toList();
    }

    /** Chooses one port. */
    public static int choose() {
        return row(1);
    }

    /** Chooses {@code count} consecutive ports, and returns the first port. */
    public static synchronized int row(int count) {
        for (int attempt = 1; ; attempt++) {
            if (RESERVATIONS.isEmpty() || attempt % 10 == 0) {
                RESERVATIONS.add(0, reserveBlock());
            }
            int first = RESERVATIONS.get(0).getLocalPort()
                    + ThreadLocalRandom.current().nextInt(1, BLOCK_SIZE - count);
            if (IntStream.range(first, first + count).allMatch(port -> !GIVEN.get(port) && isFree(port))) {
                GIVEN.set(first, first + count);
                return first;
            }
        }
    }

    private static DatagramSocket reserveBlock() {
        int start = ThreadLocalRandom.current().nextInt(BLOCKS);
        SocketException failure = null;
        for (int i = 0; i < BLOCKS; i++) {
            try {
                return new DatagramSocket(FIRST + (start + i) % BLOCKS * BLOCK_SIZE, InetAddress.getLoopbackAddress());
            } catch (SocketException e) {
                failure = e;
            }
        }
        throw new IllegalStateException("All blocks of ports are reserved. Run fewer tests at the same time.", failure);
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
