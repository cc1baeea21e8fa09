package io.elastickv.embedded;

import io.elastickv.api.ElastickvNode;
import io.elastickv.api.ShardInfo;
import io.elastickv.embedded.history.HistoryLines;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

/**
 * A test cluster whose members run in separate processes, which a test can kill and pause. The client is a node without
 * storage that runs in the test's process. The cluster uses the {@link TestEngine} under test.
 *
 * <p>There are three members by default, which are numbered from 0 and named {@code p0}, {@code p1} and so on. This
 * class is not thread-safe.
 */
public final class ProcessCluster implements AutoCloseable {

    private static final int SIZE = 3;

    private final Path directory;
    private final String heap;
    private final Map<String, String> settings;
    private final Machines machines;
    private final List<Integer> ports;
    private final @Nullable ProcessMember[] members;
    private final boolean[] paused;
    private final Map<Integer, Integer> portsOfOthers = new HashMap<>();
    private final HistoryLines history = new HistoryLines();
    private final ElastickvNode client;

    /** Creates a cluster of small members with heap storage. */
    public ProcessCluster(Path directory) {
        this(directory, "192m", Map.of());
    }

    /** Creates a cluster of three members. */
    public ProcessCluster(Path directory, String heap, Map<String, String> settings) {
        this(directory, heap, settings, SIZE);
    }

    /**
     * Creates a cluster on the loopback interface.
     *
     * @param heap the maximum heap size of each member
     * @param settings the settings described in {@link ProcessNode}
     * @param size the number of members
     */
    public ProcessCluster(Path directory, String heap, Map<String, String> settings, int size) {
        this(directory, heap, settings, size, Machines.LOOPBACK);
    }

    /** Creates a cluster on the given machines. */
    public ProcessCluster(Path directory, String heap, Map<String, String> settings, int size, Machines machines) {
        this.machines = machines;
        this.ports = FreePorts.choose(size);
        this.members = new ProcessMember[size];
        this.paused = new boolean[size];
        this.directory = directory;
        this.heap = heap;
        this.settings = settings;
        for (int i = 0; i < size; i++) {
            start(i);
        }
        try {
            this.client = clientBuilder("client").start();
        } catch (RuntimeException e) {
            killAll();
            throw e;
        }
        try {
            awaitServing();
            client.awaitReady(Duration.ofSeconds(30));
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    /** Returns the number of members, including stopped members. */
    public int size() {
        return members.length;
    }

    public static String nameOf(int i) {
        return "p" + i;
    }

    private List<String> memberNames() {
        return IntStream.range(0, members.length)
                .mapToObj(ProcessCluster::nameOf)
                .toList();
    }

    public static int numberOf(String name) {
        return Integer.parseInt(name.substring(1));
    }

    /** Returns a builder for a node without storage in this process. */
    public Elastickv clientBuilder(String name) {
        Elastickv builder = Elastickv.builder()
                .name(name)
                .address(machines.addressOfClient(), 0)
                .storageless()
                .seeds(seeds());
        ProcessNode.engine(settings).select(builder, memberNames());
        return ProcessNode.usesLeases(settings) ? builder.leaseReads() : builder;
    }

    public ElastickvNode client() {
        return client;
    }

    /**
     * Returns the operations that the members' loads have reported since the last call of {@link HistoryLines#take}.
     */
    HistoryLines history() {
        return history;
    }

    public Path directoryOf(int i) {
        return directory.resolve(nameOf(i));
    }

    /** Returns the addresses of the members. */
    List<String> seeds() {
        return IntStream.range(0, members.length)
                .mapToObj(i -> machines.addressOf(i) + ":" + ports.get(i))
                .toList();
    }

    /** Starts member {@code i} on its existing data. */
    public void start(int i) {
        if (members[i] != null) {
            throw new IllegalStateException(nameOf(i) + " is running");
        }
        members[i] = launch(i);
    }

    /** Starts a process with the configuration of member {@code i}, even if that member is already running. */
    public ProcessMember launch(int i) {
        return launch(i, "seeds", ports.get(i));
    }

    /**
     * Starts a process that joins the cluster as member {@code i}, which must not be one of the initial members. The
     * same {@code i} always gets the same address.
     */
    public ProcessMember launchToJoin(int i) {
        int port =
                portsOfOthers.computeIfAbsent(i, unknown -> FreePorts.choose(1).get(0));
        return launch(i, "join", port);
    }

    private ProcessMember launch(int i, String way, int port) {
        Map<String, String> all = new LinkedHashMap<>(settings);
        all.put("host", machines.addressOf(i));
        all.put("port", "" + port);
        all.put(way, String.join(",", seeds()));
        all.put("members", String.join(",", memberNames()));
        all.put("directory", directoryOf(i).toString());
        return new ProcessMember(nameOf(i), machines.prefixOf(i), heap, all, history);
    }

    /** Returns member {@code i}, which must be running. */
    public ProcessMember member(int i) {
        ProcessMember member = members[i];
        if (member == null) {
            throw new IllegalStateException(nameOf(i) + " is not running");
        }
        return member;
    }

    /** Returns the members that have been started and not killed. */
    List<ProcessMember> running() {
        return Stream.of(members).filter(Objects::nonNull).toList();
    }

    /** Returns whether member {@code i} has been started and not killed. A paused member counts as running. */
    boolean isRunning(int i) {
        return members[i] != null;
    }

    /**
     * Restarts every member whose process has exited without being killed by the test. Returns the numbers of the
     * restarted members.
     */
    public List<Integer> restartEnded() {
        List<Integer> ended = new ArrayList<>();
        for (int i = 0; i < members.length; i++) {
            ProcessMember member = members[i];
            if (member != null && !member.isAlive()) {
                kill(i);
                start(i);
                ended.add(i);
            }
        }
        return ended;
    }

    /** Returns whether member {@code i} is paused with SIGSTOP. */
    boolean isPaused(int i) {
        return paused[i];
    }

    /**
     * Waits until all running members serve requests.
     *
     * @return for each member, the nanoseconds that the member needed after starting to write and read a key of every
     *     shard
     */
    public List<Long> awaitServing() {
        List<Long> nanos = new ArrayList<>();
        for (ProcessMember member : members) {
            if (member != null) {
                nanos.add(member.awaitServing());
            }
        }
        return nanos;
    }

    /** Waits until all running members serve requests again after a fault. */
    public void awaitServingAgain() {
        for (ProcessMember member : members) {
            if (member != null) {
                member.askServing();
            }
        }
        awaitServing();
    }

    /** Waits until the client knows the leader of {@code shard}, and returns the leader's name. */
    public String awaitLeader(int shard) {
        return Awaitility.await()
                .atMost(Duration.ofSeconds(20))
                .pollInterval(Duration.ofMillis(5))
                .until(
                        () -> client.cluster().shards().stream()
                                .filter(info -> info.id() == shard)
                                .findFirst()
                                .flatMap(ShardInfo::leader),
                        Optional::isPresent)
                .orElseThrow();
    }

    /** Pauses members with SIGSTOP. */
    public void pause(int... which) {
        for (int i : which) {
            member(i).pause();
            paused[i] = true;
        }
    }

    /** Resumes members with SIGCONT. */
    public void resume(int... which) {
        for (int i : which) {
            member(i).resume();
            paused[i] = false;
        }
    }

    /** Kills the given members simultaneously with SIGKILL. */
    public void kill(int... which) {
        for (int i : which) {
            ProcessMember member = members[i];
            if (member != null) {
                member.kill();
            }
        }
        for (int i : which) {
            ProcessMember member = members[i];
            if (member != null) {
                member.awaitEnd();
                members[i] = null;
                paused[i] = false;
            }
        }
    }

    /** Kills all members simultaneously with SIGKILL. */
    public void killAll() {
        kill(IntStream.range(0, members.length).toArray());
    }

    @Override
    public void close() {
        client.close();
        killAll();
    }
}
