package io.elastickv.embedded;

import io.elastickv.embedded.internal.replicas.directory.DataDirectory;
import io.elastickv.embedded.internal.shared.ConfiguredPaths;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns the setting {@code dataDirectory} into the directory that the node opens.
 *
 * <p>Earlier releases took a path such as <code>${DATA_DIR}/kv</code> literally, and stored data in a directory of that
 * name. Such a directory stays in use. When the operator later defines the variable, the setting names a new directory,
 * in which the node would start empty. A new node therefore first looks for its data under such a literal name.
 */
final class DataPath {
    private static final Logger LOG = LoggerFactory.getLogger(DataPath.class);
    private static final int MAX_SEARCHED_DIRECTORIES = 1_000;

    private DataPath() {}

    /**
     * Returns the directory of a node.
     *
     * @throws IllegalArgumentException if the path contains unresolved text and does not exist
     * @throws IllegalStateException if the directory is new, and the node has data under a literal name
     */
    static Path resolve(String node, Path configured) {
        boolean literal = DataDirectory.hasNode(configured);
        Path directory = literal ? configured : ConfiguredPaths.expandHome(configured);
        if (!DataDirectory.hasNode(directory)) {
            refuseIfDataIsElsewhere(node, directory);
        }
        Optional<String> problem = ConfiguredPaths.problem(directory);
        if (problem.isPresent() && !Files.exists(directory)) {
            throw new IllegalArgumentException("dataDirectory = " + configured + ": " + problem.get()
                    + ". If the name is intended, create the directory first");
        }
        if (problem.isPresent()) {
            LOG.warn(
                    "dataDirectory = {}: the path is taken literally, because the directory {} exists. That directory"
                            + " may be outside the intended volume. To correct the path, stop node {}, move the"
                            + " directory to the intended place, and then change the setting.",
                    configured,
                    directory.toAbsolutePath(),
                    node);
        }
        return directory;
    }

    private static void refuseIfDataIsElsewhere(String node, Path directory) {
        Path absolute = directory.toAbsolutePath().normalize();
        Set<Path> parents = placesToSearch(
                absolute,
                directory.getFileSystem().getPath("").toAbsolutePath(),
                Path.of(System.getProperty("java.io.tmpdir")).toAbsolutePath());
        Deque<Path> candidates = new ArrayDeque<>();
        parents.forEach(parent -> addSubdirectories(parent, DataPath::isLiteral, candidates));
        // The search is breadth-first and bounded, because other programs may keep large trees under such a name.
        for (int visited = 0; visited < MAX_SEARCHED_DIRECTORIES && !candidates.isEmpty(); visited++) {
            Path candidate = candidates.remove();
            if (DataDirectory.belongsTo(candidate, node)) {
                throw new IllegalStateException("dataDirectory = " + directory + ": the directory has no data, but"
                        + " node " + node + " has data in " + candidate + ", whose path was taken literally at an"
                        + " earlier start. If the node last ran in that directory, move its contents to " + absolute
                        + ". Otherwise, remove that directory");
            }
            if (!DataDirectory.hasNode(candidate)) {
                addSubdirectories(candidate, entry -> true, candidates);
            }
        }
    }

    /** Returns the directories in which an earlier start may have created a literal name. */
    static Set<Path> placesToSearch(Path directory, Path working, Path temporary) {
        Set<Path> places = new LinkedHashSet<>();
        places.add(working);
        for (Path parent = directory.getParent(); parent != null; parent = parent.getParent()) {
            places.add(parent);
        }
        if (directory.startsWith(temporary)) {
            // The node of a test does not continue the data that a node of the same name has left elsewhere.
            places.removeIf(place -> !place.startsWith(temporary) || place.equals(temporary));
        }
        return places;
    }

    private static void addSubdirectories(Path parent, DirectoryStream.Filter<Path> filter, Deque<Path> candidates) {
        if (!Files.isDirectory(parent)) {
            return;
        }
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(parent, filter)) {
            for (Path entry : entries) {
                if (candidates.size() < MAX_SEARCHED_DIRECTORIES
                        && Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS)) {
                    candidates.add(entry);
                }
            }
        } catch (IOException | DirectoryIteratorException e) {
            LOG.debug("Cannot search {} for the data of an earlier start.", parent, e);
        }
    }

    private static boolean isLiteral(Path entry) {
        Path name = entry.getFileName();
        // A slash in a placeholder, as in ${DIR:/data}, splits the placeholder into several names.
        return name != null
                && (name.toString().contains("${")
                        || ConfiguredPaths.problem(name).isPresent());
    }
}
