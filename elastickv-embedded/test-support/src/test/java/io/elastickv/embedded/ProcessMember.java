package io.elastickv.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.history.HistoryLines;
import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.File;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.jspecify.annotations.Nullable;

/** Controls one {@link ProcessNode} process during the whole life of that process. This class is thread-safe. */
public final class ProcessMember {

    /** The prefix of output lines that report a duration. */
    static final String TIMING = "timing: ";

    /**
     * The prefix of the line reporting that the node has started. The node may not have found the other members yet.
     */
    public static final String STARTED = TIMING + "start() returned";

    /** The prefix of output lines that are immediately shown to the person running the test. */
    static final String SLOW = "slow: ";

    static final String CLASS_PATH =
            System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"));

    private static final int MOST_OUTPUT = 40_000;

    private final String name;
    private final Process process;
    private final HistoryLines history;
    private final boolean leases;
    private final long startedNanos = System.nanoTime();
    private volatile CompletableFuture<Long> serving = new CompletableFuture<>();
    private volatile long nodeStartedNanos = startedNanos;
    private final StringBuilder output = new StringBuilder();
    private final Thread reader;
    private final Map<Integer, CompletableFuture<String>> questions = new ConcurrentHashMap<>();
    private final AtomicInteger nextQuestion = new AtomicInteger();
    private volatile CompletableFuture<Void> loadStopped = CompletableFuture.completedFuture(null);

    /**
     * Starts the process.
     *
     * @param prefix the prefix of the command line
     * @param settings the settings of {@link ProcessNode}; {@code patch} is a directory of classes that replace the
     *     library's classes, and {@code log} is a file to which the complete output is appended
     * @param history receives the operations of the member's load
     */
    public ProcessMember(
            String name, List<String> prefix, String heap, Map<String, String> settings, HistoryLines history) {
        this(name, prefix, heap, settings, history, classOptions(settings.get("patch")));
    }

    ProcessMember(
            String name,
            List<String> prefix,
            String heap,
            Map<String, String> settings,
            HistoryLines history,
            List<String> classOptions) {
        this.name = name;
        this.history = history;
        this.leases = ProcessNode.usesLeases(settings);
        List<String> command = new ArrayList<>(prefix);
        command.addAll(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx" + heap,
                "-XX:TieredStopAtLevel=1",
                "-XX:+UnlockDiagnosticVMOptions",
                "-XX:-BytecodeVerificationRemote",
                "-XX:+UseSerialGC"));
        for (String argument : ManagementFactory.getRuntimeMXBean().getInputArguments()) {
            // Passes on the flags that suppress the warnings of newer JVMs.
            if (argument.startsWith("--sun-") || argument.startsWith("--enable-")) {
                command.add(argument);
            }
        }
        command.addAll(classOptions);
        command.add(ProcessNode.class.getName());
        command.add("name=" + name);
        settings.forEach((key, value) -> command.add(key + "=" + value));
        command.add("storage=" + TestStorage.or(StorageEngine.valueOf(settings.getOrDefault("storage", "HEAP"))));
        try {
            this.process = new ProcessBuilder(command).redirectErrorStream(true).start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        this.reader = new Thread(() -> listen(settings.get("log")), "output-of-" + name);
        reader.setDaemon(true);
        reader.start();
    }

    private static List<String> classOptions(@Nullable String patch) {
        // A patched process cannot use the archive. Preparing it now avoids a pause in the middle of an upgrade.
        List<String> shared = SharedClasses.options();
        if (patch == null) {
            return shared;
        }
        // The patch may be a release up to 0.5.0, which needs these flags for Chronicle Map.
        return List.of(
                "--add-opens=java.base/java.lang.reflect=ALL-UNNAMED",
                "--add-opens=java.base/java.lang=ALL-UNNAMED",
                "-cp",
                patch + File.pathSeparator + CLASS_PATH);
    }

    /** Compiles modified library sources for use with the {@code patch} setting. */
    public static Path compilePatch(List<Path> sources, Path directory) throws IOException {
        Path classes = Files.createDirectories(directory.resolve("classes"));
        Stream<String> options = Stream.of("-proc:none", "-cp", CLASS_PATH, "-d", classes.toString());
        String[] arguments =
                Stream.concat(options, sources.stream().map(Path::toString)).toArray(String[]::new);
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments))
                .isZero();
        return classes;
    }

    private void listen(@Nullable String logFile) {
        String source = name + "@" + process.pid();
        try (BufferedReader lines = process.inputReader();
                PrintStream log = new PrintStream(
                        logFile == null ? OutputStream.nullOutputStream() : new FileOutputStream(logFile, true),
                        true,
                        StandardCharsets.UTF_8)) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                if (HistoryLines.isHistory(line)) {
                    history.read(source, line);
                } else if (line.equals("serving")) {
                    serving.complete(System.nanoTime());
                } else if (line.startsWith(SLOW) && logFile == null) {
                    System.out.println(name + ": " + line);
                } else if (line.equals("stopped")) {
                    loadStopped.complete(null);
                } else if (line.startsWith("answer ")) {
                    answered(line.split(" ", 3));
                } else {
                    log.println(line);
                    if (line.startsWith(STARTED)) {
                        nodeStartedNanos = System.nanoTime();
                    }
                    synchronized (output) {
                        if (output.length() < MOST_OUTPUT) {
                            output.append(line).append('\n');
                        }
                    }
                    if (line.startsWith("does not serve")) {
                        serving.completeExceptionally(new IllegalStateException(name + " " + line));
                    }
                }
            }
        } catch (IOException e) {
            // The process was killed.
        }
        IllegalStateException end = ended();
        serving.completeExceptionally(end);
        loadStopped.completeExceptionally(end);
        questions.values().forEach(question -> question.completeExceptionally(end));
    }

    private IllegalStateException ended() {
        String code = process.isAlive() ? "" : " with exit code " + process.exitValue();
        return new IllegalStateException("process " + name + " has ended" + code + ":\n" + output());
    }

    private void answered(String[] words) {
        CompletableFuture<String> question = questions.remove(Integer.parseInt(words[1]));
        if (question != null) {
            question.complete(words[2]);
        }
    }

    /** Sends a {@link ProcessCrashes} command and returns the reply. The future fails if the process exits. */
    public CompletableFuture<String> ask(String command) {
        int number = nextQuestion.incrementAndGet();
        CompletableFuture<String> question = new CompletableFuture<>();
        questions.put(number, question);
        if (process.isAlive()) {
            say("ask " + number + " " + command);
        } else {
            question.completeExceptionally(ended());
        }
        return question.orTimeout(2, TimeUnit.MINUTES);
    }

    public String name() {
        return name;
    }

    public long pid() {
        return process.pid();
    }

    /** Returns whether the process is running. */
    public boolean isAlive() {
        return process.isAlive();
    }

    /** Returns the output of the process, without the history lines. */
    public String output() {
        synchronized (output) {
            return output.toString();
        }
    }

    /** Returns the startup timings that the process has reported. */
    String timings() {
        return output().lines()
                .filter(line -> line.startsWith(TIMING) || line.contains("recovered "))
                .map(line -> line.substring(line.contains(" - ") ? line.indexOf(" - ") + 3 : TIMING.length()))
                .collect(Collectors.joining("; "));
    }

    /**
     * Waits until the member has written and read a key of every shard, and returns the nanoseconds from the start of
     * the process until then.
     */
    public long awaitServing() {
        try {
            return serving.copy().orTimeout(180, TimeUnit.SECONDS).join() - startedNanos;
        } catch (CompletionException e) {
            if (!(e.getCause() instanceof TimeoutException)) {
                throw e;
            }
            throw new IllegalStateException(name + " does not serve. It said:\n" + output() + threads(), e);
        }
    }

    /**
     * Waits like {@link #awaitServing}, and returns how many nanoseconds after {@code healedNanos} the member served
     * again. The result is negative if the member served earlier.
     *
     * <p>The returned time excludes the startup of the member's process, which can be slow on a busy machine. The
     * process starts first, and then starts an Elastickv node. If that node started after {@code healedNanos}, the time
     * is measured from the node's start instead.
     */
    long awaitRejoined(long healedNanos) {
        long servingNanos = startedNanos + awaitServing();
        return servingNanos - Math.max(healedNanos, nodeStartedNanos);
    }

    /** Returns a thread dump of the process. */
    private String threads() {
        String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
        try {
            Process dump = new ProcessBuilder(jcmd, "" + process.pid(), "Thread.print")
                    .redirectErrorStream(true)
                    .start();
            CompletableFuture<byte[]> text = CompletableFuture.supplyAsync(() -> {
                try {
                    return dump.getInputStream().readAllBytes();
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
            return new String(text.orTimeout(20, TimeUnit.SECONDS).join(), StandardCharsets.UTF_8);
        } catch (IOException | CompletionException e) {
            return "its threads cannot be seen: " + e;
        }
    }

    /** Asks the member to write and read a key of every shard again. {@link #awaitServing} waits for the result. */
    void askServing() {
        serving = new CompletableFuture<>();
        say("serve");
    }

    /** Waits until the process exits on its own, and returns the exit code. */
    public int awaitExit() {
        return awaitExit(Duration.ofMinutes(1));
    }

    public int awaitExit(Duration timeout) {
        int code = process.onExit()
                .orTimeout(timeout.toSeconds(), TimeUnit.SECONDS)
                .join()
                .exitValue();
        awaitReader();
        return code;
    }

    /** Starts a register load through this member; see {@link ProcessNode}. */
    void startLoad(String writer, String keyPrefix, long seed, int clients, int keys) {
        say("load " + writer + " " + keyPrefix + " " + seed + " " + clients + " " + keys);
    }

    /**
     * Stops the load. The future completes when the last operation has been reported, and fails if the process exits.
     */
    CompletableFuture<Void> stopLoad() {
        CompletableFuture<Void> stopped = new CompletableFuture<>();
        loadStopped = stopped;
        if (!process.isAlive()) {
            stopped.completeExceptionally(ended());
        } else {
            say("stop");
        }
        return stopped;
    }

    /** Returns the {@link LeaseReaders#keyLeaseReads} of the latest load. */
    long keyLeaseReads() {
        return leases ? Long.parseLong(ask("leasedKeys").join()) : 0;
    }

    /** Returns the {@link LeaseReaders#followerReads} of the latest load. */
    long leasedFollowerReads() {
        return leases ? Long.parseLong(ask("leased").join()) : 0;
    }

    private void say(String line) {
        try {
            BufferedWriter in = process.outputWriter();
            synchronized (in) {
                in.write(line + "\n");
                in.flush();
            }
        } catch (IOException e) {
            loadStopped.completeExceptionally(e); // The process was killed concurrently.
            questions.values().forEach(question -> question.completeExceptionally(e));
        }
    }

    /** Makes the process try to start a second node on its directory, which must be refused. */
    void startAgain() {
        say("again");
    }

    /** Stops the process gracefully and waits until it has exited. */
    public void stop() throws IOException {
        closeInput();
        awaitEnd();
    }

    /** Begins a graceful stop. */
    void closeInput() throws IOException {
        process.getOutputStream().close();
    }

    /** Sends SIGTERM and returns without waiting. */
    void terminate() {
        process.toHandle().destroy();
    }

    /** Pauses the process with SIGSTOP. */
    void pause() {
        Signals.pause(process);
    }

    /** Resumes the process with SIGCONT. */
    void resume() {
        Signals.resume(process);
    }

    /**
     * Sends SIGKILL and returns without waiting. Unlike {@link Process#destroyForcibly}, this method does not discard
     * the output that the process has already written.
     */
    public void kill() {
        process.toHandle().destroyForcibly();
    }

    /** Waits until the process has exited and all its output has been read. */
    public void awaitEnd() {
        process.onExit().orTimeout(30, TimeUnit.SECONDS).join();
        awaitReader();
    }

    private void awaitReader() {
        try {
            reader.join(10_000);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
