package io.elastickv.embedded.internal.simulation;

import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.replicas.directory.HeldReplicas;
import io.elastickv.embedded.internal.simulation.process.SimulatedProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;

/**
 * The data directory as one process of a {@link RealNode} sees it. The log, the checkpoints and the list of replicas
 * are on the {@link SimulatedDisk}. The node also reaches its other files through {@code java.nio}, so those files stay
 * in the file system of their paths. The threads of a killed process can no longer reach any file by its name.
 */
final class ProcessFiles implements NodeFiles {
    private static final Set<String> ON_DISK =
            Set.of("wal", "checkpoints", HeldReplicas.FILE, HeldReplicas.FILE + ".tmp");

    private final SimulatedProcess process;
    private final SimulatedDisk disk;

    ProcessFiles(SimulatedProcess process, SimulatedDisk disk) {
        this.process = process;
        this.disk = disk;
    }

    private static boolean isOnDisk(Path path) {
        return path.getNameCount() < 2 || ON_DISK.contains(path.getName(1).toString());
    }

    private static Path locate(Path path) {
        return isOnDisk(path) ? Path.of(path.toString()) : path;
    }

    private NodeFiles filesOf(Path path) throws IOException {
        if (process.isDead()) {
            throw new IOException("the process is dead");
        }
        return isOnDisk(path) ? disk : NodeFiles.system();
    }

    @Override
    public void createDirectories(Path path) throws IOException {
        filesOf(path).createDirectories(locate(path));
    }

    @Override
    public List<String> list(Path path) throws IOException {
        return filesOf(path).list(locate(path));
    }

    @Override
    public NodeFile openForWriting(Path path) throws IOException {
        return filesOf(path).openForWriting(locate(path));
    }

    @Override
    public NodeFile openForReading(Path path) throws IOException {
        return filesOf(path).openForReading(locate(path));
    }

    @Override
    public void delete(Path path) throws IOException {
        filesOf(path).delete(locate(path));
    }

    @Override
    public boolean exists(Path path) throws IOException {
        return filesOf(path).exists(locate(path));
    }

    @Override
    public void forceDirectory(Path path) throws IOException {
        filesOf(path).forceDirectory(locate(path));
    }

    @Override
    public void move(Path path, Path target) throws IOException {
        filesOf(path).move(locate(path), locate(target));
    }
}
