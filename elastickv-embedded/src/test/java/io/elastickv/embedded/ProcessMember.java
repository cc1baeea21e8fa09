package io.elastickv.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.history.HistoryLines;
import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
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

/** One {@link ProcessNode} from its start to its end. Thread-safe. */
final class ProcessMember {

    /** What lines begin with that say how long something took. */
    static final String TIMING = "timing: ";

    /** What the line begins with that says that its node has started, and may still have to find the others. */
    static final String STARTED = TIMING + "start() returned";

    /** What lines begin with that whoever runs a test should see at once. */
    static final String SLOW = "slow: ";

    static final String CLASS_PATH =
            System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"));

    private static final int MOST_OUTPUT = 40_000;

    private final String name;
    private final Process process;
    private final HistoryLines history;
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
     * @param prefix what its command line begins with
     * @param settings those of {@link ProcessNode}; {@code patch} is a directory of classes that replace the library's
     * @param history gets what the member's load does
     */
    ProcessMember(String name, List<String> prefix, String heap, Map<String, String> settings, HistoryLines history) {
        this.name = name;
        this.history = history;
        List<String> command = new ArrayList<>(prefix);
        command.addAll(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx" + heap,
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC"));
        for (String argument : ManagementFactory.getRuntimeMXBean().getInputArguments()) {
            // What the off-heap store needs: as this process got it.
            if (argument.startsWith("--add-") || argument.startsWith("--sun-") || argument.startsWith("--enable-")) {
                command.add(argument);
            }
        }
        command.add("-cp");
        command.add(
                settings.containsKey("patch") ? settings.get("patch") + File.pathSeparator + CLASS_PATH : CLASS_PATH);
        command.add(ProcessNode.class.getName());
        command.add("name=" + name);
        settings.forEach((key, value) -> command.add(key + "=" + value));
        try {
            this.process = new ProcessBuilder(command).redirectErrorStream(true).start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        this.reader = new Thread(this::listen, "output-of-" + name);
        reader.setDaemon(true);
        reader.start();
    }

    /** Compiles changed sources of the library, for the setting {@code patch}. */
    static Path compilePatch(List<Path> sources, Path directory) throws IOException {
        Path classes = Files.createDirectories(directory.resolve("classes"));
        Stream<String> options = Stream.of("-proc:none", "-cp", CLASS_PATH, "-d", classes.toString());
        String[] arguments =
                Stream.concat(options, sources.stream().map(Path::toString)).toArray(String[]::new);
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments))
                .isZero();
        return classes;
    }

    private void listen() {
        String source = name + "@" + process.pid();
        try (BufferedReader lines = process.inputReader()) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                if (HistoryLines.isHistory(line)) {
                    history.read(source, line);
                } else if (line.equals("serving")) {
                    serving.complete(System.nanoTime());
                } else if (line.startsWith(SLOW)) {
                    System.out.println(name + ": " + line);
                } else if (line.equals("stopped")) {
                    loadStopped.complete(null);
                } else if (line.startsWith("answer ")) {
                    answered(line.split(" ", 3));
                } else {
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
        IllegalStateException end = new IllegalStateException("process " + name + " has ended:\n" + output());
        serving.completeExceptionally(end);
        loadStopped.completeExceptionally(end);
        questions.values().forEach(question -> question.completeExceptionally(end));
    }

    private void answered(String[] words) {
        CompletableFuture<String> question = questions.remove(Integer.parseInt(words[1]));
        if (question != null) {
            question.complete(words[2]);
        }
    }

    /** Asks what {@link ProcessCrashes} answers; the future fails if the process ends. */
    CompletableFuture<String> ask(String command) {
        int number = nextQuestion.incrementAndGet();
        CompletableFuture<String> question = new CompletableFuture<>();
        questions.put(number, question);
        if (process.isAlive()) {
            say("ask " + number + " " + command);
        } else {
            question.completeExceptionally(new IllegalStateException("process " + name + " has ended"));
        }
        return question.orTimeout(30, TimeUnit.SECONDS);
    }

    long pid() {
        return process.pid();
    }

    /** Whether it runs. */
    boolean isAlive() {
        return process.isAlive();
    }

    /** What it said, except for histories. */
    String output() {
        synchronized (output) {
            return output.toString();
        }
    }

    /** What it said of how long its start took. */
    String timings() {
        return output().lines()
                .filter(line -> line.startsWith(TIMING) || line.contains("recovered "))
                .map(line -> line.substring(line.contains(" - ") ? line.indexOf(" - ") + 3 : TIMING.length()))
                .collect(Collectors.joining("; "));
    }

    /**
     * Waits until it has written and read a key of every shard; how long that took from the start of the process, in
     * ns.
     */
    long awaitServing() {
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
     * Waits like {@link #awaitServing}; how long it took since {@code healedNanos}, or since its node had started if
     * that was later: how fast a process starts on a busy machine does not count. In ns, negative if it served before.
     */
    long awaitRejoined(long healedNanos) {
        long servingNanos = startedNanos + awaitServing();
        return servingNanos - Math.max(healedNanos, nodeStartedNanos);
    }

    /** What it is doing. */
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

    /**
     * Asks it to say once more when it has written and read a key of every shard: {@link #awaitServing} waits for that.
     */
    void askServing() {
        serving = new CompletableFuture<>();
        say("serve");
    }

    /** Waits until the process has ended by itself; its exit code. */
    int awaitExit() {
        int code = process.onExit().orTimeout(60, TimeUnit.SECONDS).join().exitValue();
        awaitReader();
        return code;
    }

    /** Begins a load of registers through this member; see {@link ProcessNode}. */
    void startLoad(String writer, String keyPrefix, long seed, int clients, int keys) {
        say("load " + writer + " " + keyPrefix + " " + seed + " " + clients + " " + keys);
    }

    /**
     * Ends the load; the future completes when the last operation has been told, or exceptionally if the process ends.
     */
    CompletableFuture<Void> stopLoad() {
        CompletableFuture<Void> stopped = new CompletableFuture<>();
        loadStopped = stopped;
        if (!process.isAlive()) {
            stopped.completeExceptionally(new IllegalStateException("process " + name + " has ended"));
        } else {
            say("stop");
        }
        return stopped;
    }

    private void say(String line) {
        try {
            BufferedWriter in = process.outputWriter();
            synchronized (in) {
                in.write(line + "\n");
                in.flush();
            }
        } catch (IOException e) {
            loadStopped.completeExceptionally(e); // it was killed meanwhile
            questions.values().forEach(question -> question.completeExceptionally(e));
        }
    }

    /** Has it start a second node on its directory, which is refused. */
    void startAgain() {
        say("again");
    }

    /** Ends it in good order, and waits for that. */
    void stop() throws IOException {
        process.getOutputStream().close();
        awaitEnd();
    }

    /** SIGSTOP. */
    void pause() {
        Signals.pause(process);
    }

    /** SIGCONT. */
    void resume() {
        Signals.resume(process);
    }

    /**
     * SIGKILL, without waiting. What it has said by then is still read, which {@link Process#destroyForcibly} would
     * throw away.
     */
    void kill() {
        process.toHandle().destroyForcibly();
    }

    /** Waits until the process is gone and all that it said has been read. */
    void awaitEnd() {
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
