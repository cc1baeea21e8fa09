package io.elastickv.cli.internal;

import io.elastickv.api.BackupInfo;
import io.elastickv.api.Backups;
import io.elastickv.api.ImportMode;
import io.elastickv.api.ImportResult;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The client commands that export and import backups of the whole cluster. */
final class BackupCommands {

    private BackupCommands() {}

    static String describe(BackupInfo exported) {
        return "exported " + exported.entries() + " entries of " + exported.shards() + " shards, " + exported.bytes()
                + " bytes, as of " + exported.takenAt();
    }

    static Consumer<Backups.Progress> progress(ToolSession session) {
        ProgressLines lines = session.progress();
        return progress -> lines.report(
                Figures.word(progress.stage()),
                (int) (progress.fraction() * 100) + "%, " + progress.entries() + " entries");
    }

    /** The arguments that all exports and imports share. */
    abstract static class Transfer extends Subcommand {
        @Parameters(index = "0", paramLabel = "FILE")
        Path file = Path.of("");

        @Option(
                names = "--within",
                paramLabel = "DURATION",
                defaultValue = "1h",
                description = "The time limit for the command, such as 30s or 1h. Default: ${DEFAULT-VALUE}")
        Duration within = Duration.ofHours(1);
    }

    @Command(
            name = "export",
            description = "Writes a consistent snapshot of the whole cluster to a new file on this machine.")
    static final class Export extends Transfer {

        @Override
        public Integer call() {
            BackupInfo info = session().backups().exportTo(file, within, progress(session()));
            return succeed(info, describe(info));
        }
    }

    @Command(
            name = "import",
            description = "Verifies a backup and writes its keys to the cluster. Expired keys are skipped.")
    static final class Import extends Transfer {

        @Option(
                names = "--over-existing",
                description = "Overwrites keys that already exist. Without this option, the cluster must be empty.")
        private boolean overExisting;

        @Override
        public Integer call() {
            ImportMode mode = overExisting ? ImportMode.OVER_EXISTING : ImportMode.INTO_EMPTY;
            ImportResult result = session().backups().importFrom(file, mode, within, progress(session()));
            return succeed(
                    result,
                    "imported " + result.restored() + " entries as of "
                            + result.backup().takenAt() + ", " + result.expired() + " had expired");
        }
    }
}
