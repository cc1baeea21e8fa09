package io.elastickv.benchmarks;

import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.Reader;
import java.io.Writer;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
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
    private final Map<String, Process> running = new ConcurrentSkipListMap<>();
    private boolean eager;

    /** Opens or creates the cluster's directory, but starts no process. */
    DiskCluster(Options options, Store store, String name) throws IOException {
        this.options = options;
        this.store = store;
        this.name = name;
        directory = Files.createDirectories(options.directory.toAbsolutePath().resolve(name));
        if (Files.exists(directory.resolve(STATE))) {
            try (Reader in = Files.newBufferedReader(directory.resolve(STATE))) {
                state.load(in);
            }
        } else {
            List<Integer> ports = BenchmarkCluster.freePorts();
            String seeds = ports.stream().map(port -> "127.0.0.1:" + port).collect(Collectors.joining(","));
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
        MemoryCgroup cgroup = cgroups.get(member);
        if (cgroup == null) {
            cgroup = new MemoryCgroup(name + "-" + member, options.memory << 20);
            cgroups.put(member, cgroup);
        }
        List<String> classPath = new ArrayList<>(options.classPath);
        if (store == Store.DISK) {
            classPath.add(diskLibraries() + File.separator + "*");
        }
        classPath.add(System.getProperty("java.class.path"));
        List<String> command = new ArrayList<>(cgroup.commandPrefix());
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(PeersMain.JVM_OPTIONS);
        command.addAll(List.of("-Xmx" + options.heap + "m", "-XX:+ExitOnOutOfMemoryError", "-Delastickv.log=INFO"));
        // RheaKV writes logs to the home directory, and a killed node may leave its native library behind.
        command.addAll(List.of("-Duser.home=" + directory, "-Djava.io.tmpdir=" + directory));
        options.jvmOptions.forEach(option -> command.add(option.replace("{node}", name + "-" + member)));
        command.addAll(List.of("-cp", String.join(File.pathSeparator, classPath), DiskNodeMain.class.getName()));
        command.addAll(List.of(store.name(), directory.resolve(member).toString()));
        command.addAll(List.of(state.getProperty(MEMBER + member, "").split(" ")));
        command.addAll(List.of("" + (options.memory << 20), "" + eager));
        Process process = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.appendTo(log(member).toFile()))
                .start();
        running.put(member, process);
        cgroup.watch(process);
    }

    /** Returns the directory with a logger and Elastickv's release of RocksDB, which must hide RheaKV's release. */
    private static Path diskLibraries() throws IOException {
        String location = DiskCluster.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toString();
        Path jars = Path.of(URI.create(location)).resolveSibling("disk-nodes");
        if (!Files.exists(jars)) {
            throw new IOException(jars + " is missing; build with mvn package -Ppeers");
        }
        return jars;
    }

    private Path log(String member) {
        return directory.resolveSibling(name + "-" + member + ".log");
    }

    /** Sends a request to one node and returns the answer. */
    String ask(String member, String request) throws IOException {
        send(member, request);
        return receive(member);
    }

    List<String> askAll(String request) throws IOException {
        return askAll(position -> request);
    }

    /** Executes a request on all nodes concurrently. The request may depend on the position in {@link #members}. */
    List<String> askAll(IntFunction<String> request) throws IOException {
        List<String> members = members();
        for (int i = 0; i < members.size(); i++) {
            send(members.get(i), request.apply(i));
        }
        List<String> answers = new ArrayList<>();
        for (String member : members) {
            answers.add(receive(member));
        }
        return answers;
    }

    private void send(String member, String request) throws IOException {
        try {
            process(member).outputWriter().append(request).append('\n').flush();
        } catch (IOException e) {
            throw new IOException(ended(member), e);
        }
    }

    private String receive(String member) throws IOException {
        BufferedReader output = process(member).inputReader();
        for (String line = output.readLine(); line != null; line = output.readLine()) {
            if (line.startsWith(DiskNodeMain.ANSWER)) {
                return line.substring(DiskNodeMain.ANSWER.length());
            }
            Files.writeString(log(member), line + "\n", StandardOpenOption.APPEND);
        }
        throw new IOException(ended(member));
    }

    private String ended(String member) {
        return "node " + member + " exited with code "
                + process(member).onExit().join().exitValue() + "; see " + log(member);
    }

    private Process process(String member) {
        return Objects.requireNonNull(running.get(member), member);
    }

    /** Kills a node, deletes its data and starts an empty node with another name. */
    void replace(String victim) throws IOException {
        int port = BenchmarkCluster.freePorts().get(0);
        process(victim).destroyForcibly().onExit().join();
        running.remove(victim);
        state.remove(MEMBER + victim);
        String survivors = members().stream()
                .map(member -> "127.0.0.1:" + member.substring(1))
                .collect(Collectors.joining(","));
        save(MEMBER + "n" + port, port + " join " + survivors);
        BenchmarkMain.remove(directory.resolve(victim));
        launch("n" + port);
    }

    /** Kills all nodes with SIGKILL. */
    void kill() {
        running.values().forEach(Process::destroyForcibly);
        running.values().forEach(process -> process.onExit().join());
        running.clear();
    }

    /** Ends the processes, prints their memory usage and removes the cgroups. The data stays. */
    @Override
    public synchronized void close() {
        // SIGTERM lets a profiler write its results.
        running.values().forEach(Process::destroy);
        running.values()
                .forEach(process -> process.onExit()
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
