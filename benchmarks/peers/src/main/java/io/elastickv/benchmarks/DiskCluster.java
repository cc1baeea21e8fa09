package io.elastickv.benchmarks;

import io.elastickv.benchmarks.cluster.ChildJvm;
import io.elastickv.samples.LocalCluster;
import io.elastickv.samples.TemporaryDirectory;
import java.io.File;
import java.io.IOException;
import java.io.Reader;
import java.io.Writer;
import java.lang.ProcessBuilder.Redirect;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import picocli.CommandLine.Option;

/**
 * Three processes of {@link DiskNodeMain}, each in a memory cgroup that outlives restarts. The members and the number
 * of loaded keys are stored with the data, so that a later run can reuse the cluster. Only {@link #close} is
 * thread-safe.
 */
final class DiskCluster implements AutoCloseable {

    enum Store {
        DISK,
        OFF_HEAP,
        RHEAKV
    }

    /** The command line options for the node processes. */
    static final class Options {
        @Option(
                names = "--directory",
                required = true,
                description = "Holds the logs and the data, which later runs reuse.")
        Path directory = Path.of("");

        @Option(names = "--memory", description = "The limit of each node's cgroup in MiB.")
        long memory = 512;

        @Option(names = "--heap", description = "Each node's maximum heap in MiB.")
        int heap = 128;

        @Option(
                names = "--jvm-option",
                description = "An additional option for the nodes' JVMs. {node} is replaced by the"
                        + " cluster's and the node's name.")
        List<String> jvmOptions = new ArrayList<>();

        @Option(names = "--class-path", description = "Entries for the front of the nodes' class path.")
        List<String> classPath = new ArrayList<>();
    }

    private static final String STATE = "cluster.properties";
    private static final String MEMBER = "member.";

    final Store store;
    final String name;
    private final Options options;
    private final Path directory;
    private final Properties state = new Properties();
    private final Map<String, MemoryCgroup> cgroups = new ConcurrentSkipListMap<>();
    private final LocalCluster<ChildJvm> running;
    private boolean eager;

    /** Opens or creates the cluster's directory, but starts no process. */
    DiskCluster(Options options, Store store, String name) throws IOException {
        this.options = options;
        this.store = store;
        this.name = name;
        directory = Files.createDirectories(options.directory.toAbsolutePath().resolve(name));
        running = new LocalCluster<>(directory, this::startProcess);
        if (Files.exists(directory.resolve(STATE))) {
            try (Reader in = Files.newBufferedReader(directory.resolve(STATE))) {
                state.load(in);
            }
        } else {
            List<Integer> ports = LocalCluster.freePorts(3);
            String seeds = String.join(",", LocalCluster.addresses(ports));
            for (int port : ports) {
                save(MEMBER + "n" + port, port + " seeds " + seeds);
            }
        }
        Runtime.getRuntime().addShutdownHook(new Thread(this::close));
    }

    int keys() {
        return Integer.parseInt(state.getProperty("keys", "0"));
    }

    void saveKeys(int keys) throws IOException {
        save("keys", "" + keys);
    }

    private void save(String key, String value) throws IOException {
        state.setProperty(key, value);
        try (Writer out = Files.newBufferedWriter(directory.resolve(STATE))) {
            state.store(out, null);
        }
    }

    List<String> members() {
        return state.stringPropertyNames().stream()
                .filter(key -> key.startsWith(MEMBER))
                .map(key -> key.substring(MEMBER.length()))
                .sorted()
                .toList();
    }

    /** Makes the nodes that start later spread any uneven load, and replace dead nodes within seconds. */
    void reactEagerly() {
        eager = true;
    }

    /** Starts all nodes, and returns the seconds until every node was ready and could read from every shard. */
    double start() throws IOException, InterruptedException {
        if (cgroups.isEmpty()) {
            evictPageCache();
        }
        long began = System.nanoTime();
        for (String member : members()) {
            launch(member);
        }
        askAll("ready");
        if (store != Store.RHEAKV) {
            askAll("size");
        }
        return (System.nanoTime() - began) / 1e9;
    }

    /** Evicts this cluster's files, because pages that another cgroup has cached would not count against the limits. */
    private void evictPageCache() throws IOException, InterruptedException {
        Process find = new ProcessBuilder(
                        "find",
                        directory.toString(),
                        "-type",
                        "f",
                        "-exec",
                        "sh",
                        "-c",
                        "for f; do dd of=\"$f\" oflag=nocache conv=notrunc,fdatasync count=0 status=none || exit; done",
                        "sh",
                        "{}",
                        "+")
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        if (find.waitFor() != 0) {
            throw new IOException("cannot evict " + directory + " from the page cache; GNU dd is required");
        }
    }

    private synchronized void launch(String member) throws IOException {
        if (!cgroups.containsKey(member)) {
            cgroups.put(member, new MemoryCgroup(name + "-" + member, options.memory << 20));
        }
        String[] stored = state.getProperty(MEMBER + member, "").split(" ");
        List<String> contacts = List.of(stored[2].split(","));
        running.start(new LocalCluster.Member(
                member, Integer.parseInt(stored[0]), stored[1].equals("join"), contacts, directory.resolve(member)));
    }

    private ChildJvm startProcess(LocalCluster.Member member) {
        String fullName = name + "-" + member.name();
        List<String> jvmOptions = new ArrayList<>(PeersMain.JVM_OPTIONS);
        jvmOptions.addAll(List.of("-Xmx" + options.heap + "m", "-XX:+ExitOnOutOfMemoryError", "-Delastickv.log=INFO"));
        // RheaKV writes logs to the home directory, and a killed node may leave its native library behind.
        jvmOptions.addAll(List.of("-Duser.home=" + directory, "-Djava.io.tmpdir=" + directory));
        options.jvmOptions.forEach(option -> jvmOptions.add(option.replace("{node}", fullName)));

        MemoryCgroup cgroup = Objects.requireNonNull(cgroups.get(member.name()));
        List<String> command = new ArrayList<>(cgroup.commandPrefix());
        command.addAll(ChildJvm.command(
                jvmOptions, classPath(), DiskNodeMain.class, store, member.toArgument(), options.memory << 20, eager));
        File log = directory.resolveSibling(fullName + ".log").toFile();
        ChildJvm child = ChildJvm.start("the node that logs to " + log, command, Redirect.appendTo(log));
        cgroup.watch(child.process());
        return child;
    }

    private String classPath() {
        List<String> entries = new ArrayList<>(options.classPath);
        if (store == Store.DISK) {
            entries.add(diskLibraries() + File.separator + "*");
        }
        entries.add(ChildJvm.CLASS_PATH);
        return String.join(File.pathSeparator, entries);
    }

    /** Returns the directory with a logger and Elastickv's release of RocksDB, which must hide RheaKV's release. */
    private static Path diskLibraries() {
        String location = DiskCluster.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toString();
        Path jars = Path.of(URI.create(location)).resolveSibling("disk-nodes");
        if (!Files.exists(jars)) {
            throw new IllegalStateException(jars + " is missing; build with mvn package -Ppeers");
        }
        return jars;
    }

    /** Sends a request to one node and returns the answer. */
    String ask(String member, String request) {
        return running.node(member).ask(request);
    }

    List<String> askAll(String request) {
        return askAll(position -> request);
    }

    /** Executes a request on all nodes concurrently. The request may depend on the position in {@link #members}. */
    List<String> askAll(IntFunction<String> request) {
        List<ChildJvm> nodes = running.nodes();
        for (int i = 0; i < nodes.size(); i++) {
            nodes.get(i).send(request.apply(i));
        }
        return nodes.stream().map(ChildJvm::receive).toList();
    }

    /** Kills a node, deletes its data and starts an empty node with another name. */
    void replace(String victim) throws IOException {
        int port = LocalCluster.freePort();
        running.stop(victim);
        state.remove(MEMBER + victim);
        String survivors = String.join(",", running.addresses());
        save(MEMBER + "n" + port, port + " join " + survivors);
        TemporaryDirectory.delete(directory.resolve(victim));
        launch("n" + port);
    }

    /** Kills all nodes with SIGKILL. */
    void kill() {
        // No node may have time to react to the death of another node.
        running.nodes().forEach(node -> node.process().destroyForcibly());
        running.close();
    }

    /** Ends the processes, prints their memory usage and removes the cgroups. The data stays. */
    @Override
    public synchronized void close() {
        // SIGTERM lets a profiler write its results.
        List<Process> processes =
                running.nodes().stream().map(ChildJvm::process).toList();
        processes.forEach(Process::destroy);
        processes.forEach(process -> process.onExit()
                .completeOnTimeout(process, 10, TimeUnit.SECONDS)
                .join());
        kill();
        cgroups.forEach((member, cgroup) -> {
            try {
                System.out.println("  " + name + " " + member + ": " + cgroup.remove());
            } catch (IOException e) {
                System.err.println("cannot remove a cgroup; remove it with rmdir: " + e);
            }
        });
        cgroups.clear();
    }
}
