package io.elastickv.cli.internal;

import io.elastickv.api.BackupInfo;
import io.elastickv.embedded.SavedStates;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands that read a meeting place. They do not join the cluster. */
final class SavedStateCommands {
    private SavedStateCommands() {}

    /** A command whose first parameter is a meeting place. */
    abstract static class PlaceCommand extends Subcommand {
        private final PlaceOptions options;

        @Parameters(
                index = "0",
                paramLabel = "PLACE",
                description = "The meeting place: a directory, a JDBC URL or s3://BUCKET/PREFIX.")
        private String location = "";

        PlaceCommand(PlaceOptions options) {
            this.options = options;
        }

        final <T> T inPlace(PlaceOptions.Action<T> action) {
            return options.use(location, session().clusterName(), action);
        }
    }

    @Command(
            name = "saved",
            description = "Lists the states and the restorable periods in a meeting place. Needs no running cluster.")
    static final class Listing extends PlaceCommand {
        Listing(PlaceOptions options) {
            super(options);
        }

        @Override
        public Integer call() {
            return inPlace(open -> {
                SavedStates saved = SavedStates.in(open);
                return print(saved.list(), saved.periods());
            });
        }

        private int print(List<SavedStates.State> states, List<SavedStates.Period> periods) {
            TextTable table = new TextTable("TIME", "KIND", "SIZE", "COMPLETE");
            for (SavedStates.State state : states) {
                table.row(
                        state.takenAt(),
                        state.fromLog() ? "log" : "backup",
                        (state.fromLog() ? "~" : "") + Figures.bytes(state.bytes()),
                        state.complete() ? "yes" : "-");
            }
            output().result(
                            Json.of("states", states).and("periods", periods),
                            states.isEmpty() ? "no saved states; check the location and the cluster's name" : table);
            if (!output().isJson()) {
                // Scripts take every line of standard output after the heading for a state.
                for (SavedStates.Period period : periods) {
                    output().notice("restorable: any time from " + period.from() + " to " + period.until());
                }
            }
            return ExitCode.OK;
        }
    }

    @Command(
            name = "verify-saved",
            description = "Reads all data in a meeting place, and lists the damaged parts. Needs no running cluster.")
    static final class Verify extends PlaceCommand {
        Verify(PlaceOptions options) {
            super(options);
        }

        @Override
        public Integer call() {
            SavedStates.Verification result =
                    inPlace(open -> SavedStates.in(open).verify());
            if (!result.isIntact()) {
                output().result(result, result.problems().toArray());
                return ExitCode.DAMAGED;
            }
            return succeed(result, "intact: " + result.streams() + " streams with " + Figures.bytes(result.bytes()));
        }
    }

    @Command(
            name = "export-saved",
            description = "Writes a state from a meeting place to a new backup file. Needs no running cluster.")
    static final class Export extends PlaceCommand {
        @Parameters(index = "1", paramLabel = "FILE")
        private Path file = Path.of("");

        @Option(
                names = "--at",
                paramLabel = "TIME",
                converter = TimeConverter.class,
                description = "Any time that the command saved shows as restorable, with an offset, such as"
                        + " 2026-12-30T10:21:40+01:00. Default: the newest state")
        private @Nullable Instant time;

        Export(PlaceOptions options) {
            super(options);
        }

        @Override
        public Integer call() {
            BackupInfo info = inPlace(open -> time == null
                    ? SavedStates.in(open).exportTo(file)
                    : SavedStates.in(open).exportTo(file, time));
            return succeed(info, BackupCommands.describe(info));
        }
    }
}
