package io.elastickv.embedded.internal.files;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Implements {@link NodeFiles} with {@link FileChannel}. */
final class SystemFiles implements NodeFiles {

    private static final Logger LOG = LoggerFactory.getLogger(SystemFiles.class);

    static final SystemFiles INSTANCE = new SystemFiles(SystemFiles::sync);

    /** Syncs a directory. Tests replace this interface to simulate the errors of other operating systems. */
    interface DirectorySync {
        void force(Path directory) throws IOException;
    }

    private final DirectorySync directories;

    SystemFiles(DirectorySync directories) {
        this.directories = directories;
    }

    @Override
    public void createDirectories(Path directory) throws IOException {
        if (Files.isDirectory(directory)) {
            return;
        }
        Path parent = directory.toAbsolutePath().getParent();
        if (parent != null) {
            createDirectories(parent);
        }
        try {
            Files.createDirectory(directory);
        } catch (FileAlreadyExistsException e) {
            if (!Files.isDirectory(directory)) {
                throw e;
            }
        }
        if (parent != null) {
            try {
                forceDirectory(parent);
            } catch (AccessDeniedException e) {
                // A directory that is writable but not readable cannot be synced. That should not prevent the node from
                // starting.
                LOG.warn(
                        "cannot sync the directory {} to disk because it is not readable; after a power"
                                + " failure, its new subdirectory {} may be missing",
                        parent,
                        directory);
            }
        }
    }

    @Override
    public List<String> list(Path directory) throws IOException {
        List<String> names = new ArrayList<>();
        try (Stream<Path> files = Files.list(directory)) {
            files.forEach(file -> names.add(file.getFileName().toString()));
        }
        return names;
    }

    @Override
    public NodeFile openForWriting(Path file) throws IOException {
        return new ChannelFile(
                FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE));
    }

    @Override
    public NodeFile openForReading(Path file) throws IOException {
        return new ChannelFile(FileChannel.open(file, StandardOpenOption.READ));
    }

    @Override
    public void delete(Path file) throws IOException {
        Files.delete(file);
    }

    @Override
    public void move(Path file, Path target) throws IOException {
        Files.move(file, target, StandardCopyOption.ATOMIC_MOVE);
    }

    @Override
    public boolean exists(Path path) {
        return Files.exists(path);
    }

    @Override
    public void forceDirectory(Path directory) throws IOException {
        try {
            directories.force(directory);
        } catch (AccessDeniedException e) {
            // Ignore the exception on Windows. Windows cannot open a directory as a file, and needs no directory sync
            // because it journals directory entries. On a POSIX file system, the exception means that the directory's
            // permissions are wrong.
            if (directory.getFileSystem().supportedFileAttributeViews().contains("posix")) {
                throw e;
            }
        } catch (IOException e) {
            // Ignore the error EINVAL, as PostgreSQL does in fsync_fname_ext. Some network file systems return EINVAL
            // because their directories need no sync. The error is recognized by its text, because Java does not expose
            // the error number.
            if (!"Invalid argument".equals(e.getMessage())) {
                throw e;
            }
        }
    }

    private static void sync(Path directory) throws IOException {
        if (!directory.getFileSystem().equals(FileSystems.getDefault())) {
            return; // Only the operating system can open a directory as a file.
        }
        try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }

    private record ChannelFile(FileChannel channel) implements NodeFile {

        @Override
        public int read(ByteBuffer target, long position) throws IOException {
            return channel.read(target, position);
        }

        @Override
        public int write(ByteBuffer source, long position) throws IOException {
            return channel.write(source, position);
        }

        @Override
        public void force(boolean metadata) throws IOException {
            channel.force(metadata);
        }

        @Override
        public long size() throws IOException {
            return channel.size();
        }

        @Override
        public void close() throws IOException {
            channel.close();
        }
    }
}
