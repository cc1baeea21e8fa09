package io.elastickv.embedded;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Assumptions;

/** Pauses and resumes processes with signals. Skips the test on a machine where that is not possible. */
public final class Signals {

    private static final Duration PATIENCE = Duration.ofSeconds(10);

    private Signals() {}

    /**
     * Sends SIGSTOP and waits until all threads of the process have stopped. The wait is needed because signal delivery
     * is asynchronous, so the process could otherwise still answer a request.
     */
    public static void pause(Process process) {
        ExternalPrograms.assumeInstalled("kill");
        Assumptions.assumeTrue(Files.isDirectory(Path.of("/proc/self/task")), "needs the /proc file system of Linux");
        send("-STOP", process);
        Awaitility.await("process " + process.pid() + " stands still")
                .atMost(PATIENCE)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(1))
                .until(() -> standsStill(process.pid()));
    }

    /** Resumes the process with SIGCONT. */
    public static void resume(Process process) {
        send("-CONT", process);
    }

    private static boolean standsStill(long pid) throws IOException {
        List<Path> threads;
        try (Stream<Path> tasks = Files.list(Path.of("/proc", Long.toString(pid), "task"))) {
            threads = tasks.toList();
        }
        for (Path thread : threads) {
            try {
                String stat = Files.readString(thread.resolve("stat"));
                // See proc(5). The state follows the name, which is enclosed in parentheses and may itself contain
                // parentheses.
                if (stat.charAt(stat.lastIndexOf(')') + 2) != 'T') {
                    return false;
                }
            } catch (NoSuchFileException e) {
                // The thread has exited.
            }
        }
        return true;
    }

    private static void send(String signal, Process process) {
        try {
            Process kill = new ProcessBuilder("kill", signal, Long.toString(process.pid())).start();
            if (!kill.waitFor(PATIENCE.toMillis(), TimeUnit.MILLISECONDS) || kill.exitValue() != 0) {
                throw new IllegalStateException("kill " + signal + " " + process.pid() + " failed");
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }
}
