package io.elastickv.cli.internal;

import io.elastickv.cli.internal.jsonl.JsonLinesExport;
import io.elastickv.cli.internal.jsonl.JsonLinesImport;
import io.elastickv.embedded.internal.backup.file.FileProblems;
import io.elastickv.embedded.internal.files.FileTrees;
import io.elastickv.embedded.internal.shared.ConfiguredPaths;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The commands that export and import keys and map entries as JSON Lines. */
final class JsonLinesCommands {

    private JsonLinesCommands() {}

    @Command(
            name = "export-jsonl",
            description = "Writes a consistent snapshot of the keys and map entries to a new file, as JSON Lines.")
    static final class Export extends BackupCommands.Transfer {

        @Option(names = "--map", paramLabel = "NAME", description = "Exports only this map. May be repeated.")
        private List<String> maps = List.of();

        @Option(
                names = "--from-backup",
                paramLabel = "BACKUP",
                description = "Converts this backup file, without joining a cluster.")
        private @Nullable Path backup;

        @Override
        public Integer call() {
            Path target = ConfiguredPaths.resolve("FILE", file).toAbsolutePath();
            if (Files.exists(target, LinkOption.NOFOLLOW_LINKS)) {
                throw new IllegalArgumentException(
                        file + " exists already, and an export never overwrites a file;" + " choose another name");
            }
            // The file gets its name only when it is complete, because a truncated file would look valid.
            try (Scratch scratch = new Scratch(Objects.requireNonNull(target.getParent()))) {
                Path unfinished = scratch.file("entries");
                JsonLinesExport.Totals totals = write(snapshot(scratch), unfinished);
                Files.move(unfinished, target);
                return report(totals);
            } catch (IOException e) {
                throw new UncheckedIOException("cannot write " + file + ": " + FileProblems.describe(e), e);
            }
        }

        private Path snapshot(Scratch scratch) {
            if (backup != null) {
                return ConfiguredPaths.resolve("--from-backup", backup);
            }
            Path taken = scratch.file("backup");
            session().backups().exportTo(taken, within, BackupCommands.progress(session()));
            return taken;
        }

        private JsonLinesExport.Totals write(Path source, Path target) throws IOException {
            ProgressLines lines = session().progress();
            try (FileOutputStream out = new FileOutputStream(target.toFile())) {
                JsonLinesExport.Totals totals = new JsonLinesExport(
                                maps, count -> lines.report("writing", count + " entries"))
                        .run(source, out);
                out.getFD().sync();
                return totals;
            }
        }

        private int report(JsonLinesExport.Totals totals) {
            totals.emptyMaps().forEach(map -> output().warning("the map " + map + " has no entries"));
            totals.skipped().forEach((kind, count) -> output().notice("skipped " + kind + ": " + count));
            long skipped = totals.skipped().values().stream()
                    .mapToLong(Long::longValue)
                    .sum();
            if (skipped > 0) {
                output().notice("JSON Lines holds only keys and map entries. The command export saves everything, and"
                        + " copy-redis copies collections and databases.");
            }
            output().result(totals, totals.exported() + " exported, " + skipped + " skipped");
            return skipped == 0 ? ExitCode.OK : ExitCode.NOT_APPLIED;
        }
    }

    @Command(
            name = "import-jsonl",
            description = "Verifies a file of JSON Lines, and writes its keys and map entries to the cluster.")
    static final class Import extends BackupCommands.Transfer {

        @Option(
                names = "--over-existing",
                description = "Replaces the keys that the cluster already has. By default, such keys stay unchanged.")
        private boolean overExisting;

        @Override
        public Integer call() {
            Path source = ConfiguredPaths.resolve("FILE", file);
            if (!Files.exists(source) || Files.isDirectory(source)) {
                throw new IllegalArgumentException(file + ": there is no such file");
            }
            try {
                return Files.isRegularFile(source) ? importFile(source) : importPipe(source);
            } catch (IOException e) {
                throw new UncheckedIOException("cannot read " + file + ": " + FileProblems.describe(e), e);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return output().error(ExitCode.UNKNOWN, "the import was interrupted; repeat the command to continue");
            }
        }

        /** Imports a temporary copy, because the input is read twice. */
        private int importPipe(Path pipe) throws IOException, InterruptedException {
            try (Scratch scratch = new Scratch(Path.of(System.getProperty("java.io.tmpdir")))) {
                Path copy = scratch.file("entries");
                try (InputStream in = Files.newInputStream(pipe)) {
                    Files.copy(in, copy);
                }
                return importFile(copy);
            }
        }

        private int importFile(Path source) throws IOException, InterruptedException {
            try {
                JsonLinesImport.verify(source);
            } catch (IllegalArgumentException e) {
                return output().error(ExitCode.USAGE, file + ", " + e.getMessage() + ". Nothing was imported.");
            }
            session().cluster(); // An unreachable cluster fails here after --timeout, instead of after --within.
            ProgressLines lines = session().progress();
            JsonLinesImport.Totals totals = new JsonLinesImport(
                            session().node().asyncStore(),
                            overExisting,
                            within,
                            soFar -> lines.report("importing", soFar.describe()),
                            notice -> lines.report("waiting", notice))
                    .run(source);
            if (totals.imported() + totals.existing() + totals.expired() == 0) {
                output().warning(file + " has no entries");
            }
            if (totals.existing() > 0) {
                output().warning(totals.existing() + " keys already existed or are repeated in the file, and kept their"
                        + " first value; --over-existing replaces them");
            }
            return succeed(totals, totals.describe());
        }
    }

    /** A temporary directory that only the user can read. */
    private static final class Scratch implements AutoCloseable {
        private final Path directory;

        Scratch(Path parent) throws IOException {
            directory = Files.createTempDirectory(parent, "elastickv-unfinished-");
            Runtime.getRuntime().addShutdownHook(new Thread(() -> FileTrees.deleteQuietly(directory)));
        }

        Path file(String name) {
            return directory.resolve(name);
        }

        @Override
        public void close() throws IOException {
            FileTrees.delete(directory);
        }
    }
}
