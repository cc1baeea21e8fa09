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
 * Machines that have a network of their own: a Linux network namespace for each, with its own address, all on one
 * bridge, and this process on the bridge as well. The links between any two can be cut, in one direction or both, and
 * be made to lose packets, by the kernel's packet filter: connections stay open and hear nothing, as when a cable is
 * pulled.
 *
 * <p>Needs root, {@code ip} and {@code iptables}, and fails without. What it makes is named after this process and is
 * removed by {@link #close}, at the latest when this JVM ends; what a killed JVM left behind is removed by the next
 * one. Not thread-safe.
 */
final class NetworkNamespaces implements Machines, AutoCloseable {

    private static final String NAMES = "ekv";
    private static final Path KNOWN = Path.of("/run/netns");

    private final int size;
    private final String id = Long.toString(ProcessHandle.current().pid(), Character.MAX_RADIX);
    private final String network;
    /** {@code cut[from][to]}: what {@code from} sends does not reach {@code to}. This process is the last. */
    private final boolean[][] cut;

    private final double[] loss;
    private final int[] moves;
    private final Thread atExit = new Thread(this::remove, "remove-namespaces");

    /**
     * Makes {@code size} machines, all connected.
     *
     * @throws IllegalStateException if this process may not, or the tools are not there; the message says what to do
     */
    NetworkNamespaces(int size) {
        this.size = size;
        this.moves = new int[size];
        this.cut = new boolean[size + 1][size + 1];
        this.loss = new double[size + 1];
        // A network of its own for each process that runs at the same time, more likely than not; the kernel tells if
        // not.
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

    /** Gives a machine an address that none has had. */
    void renumber(int member) {
        run("", "ip", "-n", namespaceOf(member), "addr", "del", addressOf(member) + "/24", "dev", "eth0");
        moves[member]++;
        run("", "ip", "-n", namespaceOf(member), "addr", "add", addressOf(member) + "/24", "dev", "eth0");
    }

    /** How {@link #set} and {@link #lose} call this process. */
    int client() {
        return size;
    }

    /** Cuts the links that {@code cuts} says, in one step at each machine, and repairs all others. */
    void set(boolean[][] cuts) {
        for (int from = 0; from <= size; from++) {
            System.arraycopy(cuts[from], 0, cut[from], 0, size + 1);
        }
        filterAll();
    }

    /** Lets member {@code member} lose this share of what it is sent. */
    void lose(int member, double share) {
        loss[member] = share;
        filter(member);
    }

    /** Everything reaches everybody. */
    void heal() {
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
     * The whole filter of a machine, replaced in one step. This process has none: the others drop what comes from it,
     * and what goes to it.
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

    /** Removes what a process made that is no more. */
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
            // By itself the pair goes only after the namespace, which the kernel clears away when it has the time.
            tryRun("ip", "link", "del", NAMES + owner + "v" + i);
            tryRun("ip", "netns", "del", NAMES + owner + "n" + i);
        }
        tryRun("ip", "link", "del", NAMES + owner + "b");
    }

    private static void tryRun(String... command) {
        try {
            run("", command);
        } catch (IllegalStateException e) {
            // It was not there; if it cannot be removed, the next one to make it says so.
        }
    }

    /** Removes everything; the processes in it must have ended. */
    @Override
    public void close() {
        remove();
        try {
            Runtime.getRuntime().removeShutdownHook(atExit);
        } catch (IllegalStateException e) {
            // The JVM ends.
        }
    }
}
