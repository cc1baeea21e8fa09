package io.elastickv.cli.internal;

import io.elastickv.api.Readiness;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Waits until a node is ready or safe to stop, for scripts that perform a rolling restart. */
@Command(
        name = "ready",
        description = "Waits until a member has caught up on all its replicas, so that a rolling restart can "
                + "continue with the next member.")
final class ReadyCommand extends WaitingCommand {

    /** The timeout of one readiness check, which is longer than a leader's heartbeat interval. */
    private static final Duration CHECK_TIMEOUT = Duration.ofSeconds(1);

    private static final long PAUSE_MILLIS = 100;

    @Parameters(paramLabel = "NODE")
    private String node = "";

    @Option(
            names = "--to-stop",
            description = "Waits instead until the member can be stopped safely: all shards must be able to "
                    + "continue without it, even if it restarts with an empty data directory.")
    private boolean toStop;

    @Override
    public Integer call() throws InterruptedException {
        long deadlineNanos = System.nanoTime() + maxWait().toNanos();
        while (true) {
            Readiness readiness = session().cluster().readiness(node, CHECK_TIMEOUT);
            List<String> blockers = toStop ? readiness.needed() : readiness.missing();
            if (blockers.isEmpty()) {
                return succeed(readiness, toStop ? node + " may stop" : node + " is ready");
            }
            if (System.nanoTime() - deadlineNanos >= 0) {
                return output().error(ExitCode.NOT_APPLIED, String.join("\n", blockers), blockers);
            }
            TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
        }
    }
}
