package io.elastickv.samples;

import io.elastickv.embedded.Elastickv;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Launches a cluster on the loopback interface for a demo or a benchmark. This class gives each member a name, a port,
 * a directory and the addresses of the other members. A function then starts the member, either in this process or in a
 * child process. Thread-safe.
 *
 * @param <N> a running member, which stops when it is closed
 */
public final class LocalCluster<N extends AutoCloseable> implements AutoCloseable {
    public static final String HOST = "127.0.0.1";

    /** The tests reserve the ports below, and bind a port only some time after they have chosen it. */
    private static final int FIRST_PORT = 28_000;

    private static final int LAST_PORT = 32_000;
    private static final int MAX_PORT_ATTEMPTS = 1_000;
    private static final Set<Integer> USED_PORTS = ConcurrentHashMap.newKeySet();

    /**
     * The settings that differ between the members.
     *
     * @param joins whether {@code contacts} are members of a running cluster, instead of all initial members
     */
    public record Member(String name, int port, boolean joins, List<String> contacts, Path directory) {
        /** Returns a builder for this member's node. */
        public Elastickv builder() {
            Elastickv builder =
                    Elastickv.builder().name(name).address(HOST, port).dataDirectory(directory);
            return joins ? builder.join(contacts) : builder.seeds(contacts);
        }

        /** Encodes this member as one argument for a child process. */
        public String toArgument() {
            return name + " " + port + " " + joins + " " + String.join(",", contacts) + " " + directory;
        }

        /** Decodes the result of {@link #toArgument}. */
        public static Member parse(String argument) {
            String[] fields = argument.split(" ", 5);
            return new Member(
                    fields[0],
                    Integer.parseInt(fields[1]),
                    Boolean.parseBoolean(fields[2]),
                    List.of(fields[3].split(",")),
                    Path.of(fields[4]));
        }
    }

    private record Running<N>(int port, N node) {}

    private final Path directory;
    private final IntSupplier ports;
    private final Function<Member, N> starter;
    private final Map<String, Running<N>> running = new ConcurrentSkipListMap<>();
    private int lastNumber;

    /** Creates a cluster without members, which uses free ports and subdirectories of {@code directory}. */
    public LocalCluster(Path directory, Function<Member, N> starter) {
        this(directory, LocalCluster::freePort, starter);
    }

    /** Creates a cluster without members, which uses consecutive ports. */
    LocalCluster(Path directory, int firstPort, Function<Member, N> starter) {
        this(directory, new AtomicInteger(firstPort)::getAndIncrement, starter);
    }

    private LocalCluster(Path directory, IntSupplier ports, Function<Member, N> starter) {
        this.directory = directory;
        this.ports = ports;
        this.starter = starter;
    }

    /**
     * Starts the initial members, named n1, n2 and so on, and then passes each member to {@code awaitReady}. If a
     * member fails, all members are stopped.
     */
    public synchronized void form(int count, Consumer<N> awaitReady) {
        List<Integer> chosen = IntStream.generate(ports).limit(count).boxed().toList();
        try {
            chosen.forEach(port -> startNext(port, false, addresses(chosen)));
            nodes().forEach(awaitReady);
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    /** Starts a member that joins the cluster, without waiting until the member is ready. */
    public synchronized N add() {
        return startNext(ports.getAsInt(), true, addresses());
    }

    private N startNext(int port, boolean joins, List<String> contacts) {
        String name = "n" + ++lastNumber;
        return start(new Member(name, port, joins, contacts, directory.resolve(name)));
    }

    /** Starts a member whose settings the caller has chosen, such as a member of an earlier run. */
    public synchronized N start(Member member) {
        N node = starter.apply(member);
        running.put(member.name(), new Running<>(member.port(), node));
        return node;
    }

    /** Stops a member if it is running. */
    public synchronized void stop(String name) {
        Running<N> member = running.remove(name);
        if (member != null) {
            Resources.close(member.node());
        }
    }

    /** Returns a builder for a storageless node that connects to this cluster. */
    public Elastickv client() {
        return Elastickv.builder()
                .name("client")
                .address(HOST, 0)
                .seeds(addresses())
                .storageless();
    }

    /** Returns the sorted names of the running members. */
    public List<String> names() {
        return List.copyOf(running.keySet());
    }

    /** Returns the running members in the order of their names. */
    public List<N> nodes() {
        return running.values().stream().map(Running::node).toList();
    }

    /** Returns a member, which must be running. */
    public N node(String name) {
        return Objects.requireNonNull(running.get(name), name).node();
    }

    /** Returns the addresses of the running members. */
    public List<String> addresses() {
        return addresses(running.values().stream().map(Running::port).toList());
    }

    /** Returns the loopback addresses with the given ports. */
    public static List<String> addresses(List<Integer> ports) {
        return ports.stream().map(port -> HOST + ":" + port).toList();
    }

    /** Returns {@code count} different {@linkplain #freePort free ports}. */
    public static List<Integer> freePorts(int count) {
        return Stream.generate(LocalCluster::freePort).limit(count).toList();
    }

    /**
     * Returns a free port that no earlier call has returned. The port is below the ephemeral range, because an outgoing
     * connection could take an ephemeral port before the node binds it.
     */
    public static int freePort() {
        for (int attempt = 0; attempt < MAX_PORT_ATTEMPTS; attempt++) {
            int port = ThreadLocalRandom.current().nextInt(FIRST_PORT, LAST_PORT);
            try (ServerSocket probe = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
                if (USED_PORTS.add(probe.getLocalPort())) {
                    return port;
                }
            } catch (IOException e) {
                // The port is in use, so try another port.
            }
        }
        throw new IllegalStateException("no free port between " + FIRST_PORT + " and " + LAST_PORT);
    }

    /** Stops all members. Their directories stay, so the members can be started again. */
    @Override
    public synchronized void close() {
        names().forEach(this::stop);
    }
}
