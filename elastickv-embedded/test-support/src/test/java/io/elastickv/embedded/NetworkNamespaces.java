package io.elastickv.embedded;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Simulates machines on a private network. Each machine is a Linux network namespace with its own address, and one
 * bridge connects all machines and this process.
 *
 * <p>The kernel's packet filter can cut any link in one or both directions, and can make a link lose packets.
 * Connections over a cut link stay open but receive nothing, as if a cable were unplugged.
 *
 * <p>This class requires root and the commands {@code ip} and {@code iptables}, and fails if any is missing. This class
 * is not thread-safe.
 *
 * <p>The namespaces and links are named after this process. {@link #close} removes the namespaces and links. If
 * {@code close} is not called, the removal happens when this JVM exits. If this JVM is killed, the next JVM removes the
 * leftovers.
 */
public final class NetworkNamespaces implements Machines, AutoCloseable {

    private static final String NAMES = "ekv";
    private static final Path KNOWN = Path.of("/run/netns");

    private final int size;
    private final String id = Long.toString(ProcessHandle.current().pid(), Character.MAX_RADIX);
    private final String network;
    /**
     * If {@code cut[from][to]} is true, packets from {@code from} to {@code to} are dropped. This process has the last
     * index.
     */
    private final boolean[][] cut;

    private final double[] loss;
    private final int[] moves;
    private final Thread atExit = new Thread(this::remove, "remove-namespaces");

    /**
     * Creates {@code size} fully connected machines.
     *
     * @throws IllegalStateException if this process lacks the permission or the tools; the message gives the remedy
     */
    public NetworkNamespaces(int size) {
        this.size = size;
        this.moves = new int[size];
        this.cut = new boolean[size + 1][size + 1];
        this.loss = new double[size + 1];
        // The subnet is derived from the process ID, so concurrent processes usually get different subnets. If two
        // processes pick the same subnet, the kernel reports an error.
        long number = ProcessHandle.current().pid() % (64 * 256);
        this.network = "10." + (128 + number / 256) + "." + number % 256 + ".";
        removeAbandoned();
        Runtime.getRuntime().addShutdownHook(atExit);
        try {
            make();
        } catch (RuntimeException e) {
            close();
            throw new IllegalStateException(
                    "cannot make network namespaces, which this test needs; it takes root, iproute2 and iptables"
                            + " (leave such tests out with -Dtest.excludedGroups=soak,extended,netns): "
                            + e.getMessage(),
                    e);
        }
    }

    private void make() {
        run("", "ip", "link", "add", bridge(), "type", "bridge");
        run("", "ip", "addr", "add", addressOfClient() + "/24", "dev", bridge());
        run("", "ip", "link", "set", bridge(), "up");
        for (int i = 0; i < size; i++) {
            String namespace = namespaceOf(i);
            String outer = NAMES + id + "v" + i;
            run("", "ip", "netns", "add", namespace);
            run("", "ip", "link", "add", outer, "type", "veth", "peer", "name", "eth0", "netns", namespace);
            run("", "ip", "link", "set", outer, "master", bridge(), "up");
            run("", "ip", "-n", namespace, "addr", "add", addressOf(i) + "/24", "dev", "eth0");
            run("", "ip", "-n", namespace, "link", "set", "eth0", "up");
            run("", "ip", "-n", namespace, "link", "set", "lo", "up");
        }
        for (int i = 0; i < size; i++) {
            filter(i);
        }
    }

    private String bridge() {
        return NAMES + id + "b";
    }

    private String namespaceOf(int member) {
        return NAMES + id + "n" + member;
    }

    @Override
    public String addressOf(int member) {
        return network + (member + 1 + size * moves[member]);
    }

    @Override
    public String addressOfClient() {
        return network + 254;
    }

    @Override
    public List<String> prefixOf(int member) {
        return List.of("ip", "netns", "exec", namespaceOf(member));
    }

    /** Gives a machine an address that has not been used before. */
    public void renumber(int member) {
        run("", "ip", "-n", namespaceOf(member), "addr", "del", addressOf(member) + "/24", "dev", "eth0");
        moves[member]++;
        run("", "ip", "-n", namespaceOf(member), "addr", "add", addressOf(member) + "/24", "dev", "eth0");
    }

    /** Returns the index that stands for this process in {@link #set} and {@link #lose}. */
    int client() {
        return size;
    }

    /** Cuts the links marked in {@code cuts} and restores all other links. The change is atomic on each machine. */
    public void set(boolean[][] cuts) {
        for (int from = 0; from <= size; from++) {
            System.arraycopy(cuts[from], 0, cut[from], 0, size + 1);
        }
        filterAll();
    }

    /** Makes the member lose the given fraction of its incoming packets. */
    void lose(int member, double share) {
        loss[member] = share;
        filter(member);
    }

    /** Restores all links and stops all packet loss. */
    public void heal() {
        for (boolean[] row : cut) {
            Arrays.fill(row, false);
        }
        Arrays.fill(loss, 0);
        filterAll();
    }

    private void filterAll() {
        for (int i = 0; i < size; i++) {
            filter(i);
        }
    }

    /**
     * Atomically replaces all packet filter rules of a machine. The test process has no packet filter. To cut a link to
     * the test process, the machine's filter therefore drops the packets of both directions.
     */
    private void filter(int member) {
        StringBuilder rules =
                new StringBuilder("*filter\n:INPUT ACCEPT [0:0]\n:FORWARD ACCEPT [0:0]\n:OUTPUT ACCEPT [0:0]\n");
        for (int from = 0; from <= size; from++) {
            if (cut[from][member]) {
                rules.append("-A INPUT -s ").append(address(from)).append(" -j DROP\n");
            }
        }
        if (cut[member][client()]) {
            rules.append("-A OUTPUT -d ").append(addressOfClient()).append(" -j DROP\n");
        }
        if (loss[member] > 0) {
            rules.append(String.format(
                    Locale.ROOT,
                    "-A INPUT -i eth0 -m statistic --mode random --probability %.3f -j DROP%n",
                    loss[member]));
        }
        rules.append("COMMIT\n");
        run(rules.toString(), "ip", "netns", "exec", namespaceOf(member), "iptables-restore", "-w");
    }

    private String address(int i) {
        return i == client() ? addressOfClient() : addressOf(i);
    }

    private static String run(String input, String... command) {
        try {
            Process process =
                    new ProcessBuilder(command).redirectErrorStream(true).start();
            try (OutputStream in = process.getOutputStream()) {
                in.write(input.getBytes(UTF_8));
            }
            String output = new String(process.getInputStream().readAllBytes(), UTF_8);
            if (!process.waitFor(10, TimeUnit.SECONDS) || process.exitValue() != 0) {
                throw new IllegalStateException(String.join(" ", command) + ": " + output.strip());
            }
            return output;
        } catch (IOException e) {
            throw new IllegalStateException(String.join(" ", command) + ": " + e.getMessage(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    /** Removes the namespaces and links of processes that have exited. */
    private static void removeAbandoned() {
        List<String> owners = new ArrayList<>();
        if (Files.isDirectory(KNOWN)) {
            try (Stream<Path> names = Files.list(KNOWN)) {
                names.map(path -> path.getFileName().toString())
                        .filter(name -> name.matches(NAMES + "[0-9a-z]+?n[0-9]+"))
                        .map(name -> name.substring(NAMES.length(), name.lastIndexOf('n')))
                        .distinct()
                        .filter(owner -> ProcessHandle.of(Long.parseLong(owner, Character.MAX_RADIX))
                                .isEmpty())
                        .forEach(owners::add);
            } catch (IOException e) {
                throw new IllegalStateException("cannot list " + KNOWN, e);
            }
        }
        owners.forEach(NetworkNamespaces::remove);
    }

    private void remove() {
        remove(id);
    }

    private static void remove(String owner) {
        for (int i = 0; Files.exists(KNOWN.resolve(NAMES + owner + "n" + i)); i++) {
            // Deletes the veth pair explicitly. Otherwise, the pair would remain until the kernel removes the
            // namespace, which happens asynchronously.
            tryRun("ip", "link", "del", NAMES + owner + "v" + i);
            tryRun("ip", "netns", "del", NAMES + owner + "n" + i);
        }
        tryRun("ip", "link", "del", NAMES + owner + "b");
    }

    private static void tryRun(String... command) {
        try {
            run("", command);
        } catch (IllegalStateException e) {
            // Assume that the namespace or link did not exist. If the removal failed for another reason, the next
            // attempt to create the namespace or link reports an error.
        }
    }

    /** Removes all namespaces and links. The processes in the namespaces must have exited. */
    @Override
    public void close() {
        remove();
        try {
            Runtime.getRuntime().removeShutdownHook(atExit);
        } catch (IllegalStateException e) {
            // The JVM is already shutting down.
        }
    }
}
