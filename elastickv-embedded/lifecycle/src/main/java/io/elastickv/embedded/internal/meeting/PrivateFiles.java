package io.elastickv.embedded.internal.meeting;

import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.shared.MeetingPlaceInput;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Creates durable files and directories that only their owner and their group can access. The umask still applies. */
final class PrivateFiles {

    private static final int BUFFER_BYTES = 64 * 1024;

    private PrivateFiles() {}

    /** Creates a directory unless it exists. Missing parents get the default permissions. */
    static void createDirectory(Path directory) throws IOException {
        Path parent = directory.getParent();
        if (parent == null || Files.isDirectory(directory)) {
            return;
        }
        NodeFiles.system().createDirectories(parent);
        try {
            Files.createDirectory(directory, permissions(directory, "rwxrwx---"));
        } catch (FileAlreadyExistsException e) {
            if (!Files.isDirectory(directory)) {
                throw e;
            }
        }
        NodeFiles.system().forceDirectory(parent);
    }

    /** Creates a file and syncs its content. The caller must sync the directory. */
    static void createFile(Path file, InputStream data, long length) throws IOException {
        try (FileChannel channel = FileChannel.open(
                file,
                Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
                permissions(file, "rw-rw----"))) {
            byte[] buffer = new byte[(int) Math.min(length, BUFFER_BYTES)];
            for (long left = length; left > 0; left -= buffer.length) {
                int count = (int) Math.min(left, buffer.length);
                MeetingPlaceInput.readFully(data, buffer, count);
                ByteBuffer bytes = ByteBuffer.wrap(buffer, 0, count);
                while (bytes.hasRemaining()) {
                    channel.write(bytes);
                }
            }
            channel.force(true);
        }
    }

    /**
     * Returns the names in a directory, or an empty list if the directory does not exist. An NFS client revalidates a
     * directory when it opens the directory, whereas it may answer {@link Files#exists} from its cache.
     */
    static List<String> list(Path directory) throws IOException {
        List<String> names = new ArrayList<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
            files.forEach(file -> names.add(file.getFileName().toString()));
            return names;
        } catch (NoSuchFileException e) {
            return List.of();
        } catch (DirectoryIteratorException e) {
            throw new IOException("Cannot list the directory " + directory + ".", e);
        }
    }

    private static FileAttribute<?>[] permissions(Path path, String permissions) {
        return path.getFileSystem().supportedFileAttributeViews().contains("posix")
                ? new FileAttribute<?>[] {
                    PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions))
                }
                : new FileAttribute<?>[0];
    }
}
