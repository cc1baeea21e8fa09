package io.elastickv.rocksdb.internal.db;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.files.FileTrees;
import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.storage.DiskSpace;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointInput;
import io.elastickv.embedded.internal.storage.engine.StorageException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * A directory with a complete, closed database. Table files are never modified, so an image shares them with its
 * database and with other images through hard links.
 *
 * @param files the length of each file by its name
 * @param checksum the CRC-32C of the files other than table files, in the order of their names. RocksDB would take a
 *     corrupt end of its manifest for an interrupted write, and silently open an older state.
 * @param exact false if the image may contain writes from after the moment at which it was requested
 */
public record Image(Path directory, NavigableMap<String, Long> files, long checksum, boolean exact) {
    private static final Pattern NAME = Pattern.compile("CURRENT|MANIFEST-[0-9]+|[0-9]+\\.sst");
    private static final int MAX_NAME_BYTES = 64;

    /** Links the flushed files of a database into a new directory. */
    static Image of(RocksDB db, Path directory, long sequence) throws RocksDBException {
        db.disableFileDeletions();
        try {
            RocksDB.LiveFiles live = db.getLiveFiles(false);
            boolean exact = db.getLiveFilesMetaData().stream().allMatch(file -> file.largestSeqno() <= sequence);
            Files.createDirectory(directory);
            for (String file : live.files) {
                String name = nameOf(file);
                Path source = Path.of(db.getName(), name);
                if (isTable(name)) {
                    Files.createLink(directory.resolve(name), source);
                } else if (name.startsWith("MANIFEST-")) {
                    try (InputStream in = Files.newInputStream(source)) {
                        Files.write(directory.resolve(name), in.readNBytes(Math.toIntExact(live.manifestFileSize)));
                    }
                    Files.writeString(directory.resolve("CURRENT"), name + "\n");
                }
            }
            return describe(directory, exact);
        } catch (IOException e) {
            FileTrees.deleteQuietly(directory);
            if (e instanceof NoSuchFileException) {
                throw new RocksDBException("a file is missing: " + e.getMessage());
            }
            throw new StorageException("the files of a database cannot be linked: " + e, e);
        } finally {
            db.enableFileDeletions();
        }
    }

    private static Image describe(Path directory, boolean exact) throws IOException {
        NavigableMap<String, Long> files = new TreeMap<>();
        CRC32C crc = new CRC32C();
        for (String name : NodeFiles.system().list(directory).stream()
                .filter(NAME.asMatchPredicate())
                .sorted()
                .toList()) {
            files.put(name, Files.size(directory.resolve(name)));
            if (!isTable(name)) {
                crc.update(Files.readAllBytes(directory.resolve(name)));
            }
        }
        return new Image(directory, files, crc.getValue(), exact);
    }

    static String nameOf(String path) {
        return path.substring(path.lastIndexOf('/') + 1);
    }

    /** Returns whether a file holds rows. */
    public static boolean isTable(String name) {
        return name.endsWith(".sst");
    }

    /** Creates a copy that RocksDB may open and change. */
    Image copyTo(Path target) throws IOException {
        Files.createDirectory(target);
        try {
            for (String name : files.keySet()) {
                if (isTable(name)) {
                    Files.createLink(target.resolve(name), directory.resolve(name));
                } else {
                    Files.copy(directory.resolve(name), target.resolve(name));
                }
            }
        } catch (IOException e) {
            FileTrees.deleteQuietly(target);
            throw e;
        }
        return new Image(target, files, checksum, exact);
    }

    /** Moves the image and makes its contents durable. RocksDB has already synced the table files. */
    public void persistAt(Path target) throws IOException {
        NodeFiles system = NodeFiles.system();
        system.move(directory, target);
        for (String name : files.keySet()) {
            if (!isTable(name)) {
                try (FileChannel file = FileChannel.open(target.resolve(name), StandardOpenOption.WRITE)) {
                    file.force(true);
                }
            }
        }
        system.forceDirectory(target);
        system.forceDirectory(Objects.requireNonNull(directory.getParent()));
    }

    /** Writes the list of files. */
    public void writeTo(ByteWriter out) {
        out.putVarint(checksum).putVarint(files.size());
        files.forEach((name, length) ->
                out.putBytes(name.getBytes(StandardCharsets.US_ASCII)).putVarint(length));
    }

    /** Reads a list of files, and checks that a directory matches the list. */
    public static Image read(CheckpointInput in, Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            throw in.damaged("the directory " + directory + " is missing");
        }
        Image found = describe(directory, true);
        long checksum = in.getVarint();
        for (long count = in.getNumber(Integer.MAX_VALUE); count > 0; count--) {
            String name = new String(in.getBytes(in.getLength(MAX_NAME_BYTES)), StandardCharsets.US_ASCII);
            if (in.getNumber(Long.MAX_VALUE) != found.files.getOrDefault(name, -1L)) {
                throw in.damaged("the file " + name + " in " + directory + " is missing or has the wrong length");
            }
        }
        if (checksum != found.checksum) {
            throw in.damaged("the files CURRENT and MANIFEST in " + directory + " have the wrong checksum");
        }
        return found;
    }

    /** Compares the checksums of all blocks of the table files, without changing the image. */
    public void verify() {
        try (Tuning tuning = new Tuning(8 << 20, DiskSpace.of(directory));
                RocksDB db = RocksDB.openReadOnly(tuning.database.setCreateIfMissing(false), directory.toString())) {
            db.verifyChecksum();
        } catch (RocksDBException e) {
            throw Database.translate(e, true);
        }
    }

    /** Receives a cursor. */
    public interface Scan {
        void read(Cursor cursor) throws IOException;
    }

    /** Reads a range of rows without changing the image. */
    public void scan(byte[] from, byte[] to, Scan scan) throws IOException {
        try (Tuning tuning = new Tuning(8 << 20, DiskSpace.of(directory));
                RocksDB db = RocksDB.openReadOnly(tuning.database.setCreateIfMissing(false), directory.toString());
                Cursor cursor =
                        new Cursor(db, tuning.reads, from, to, true, e -> Database.translate(e, true), () -> {})) {
            scan.read(cursor);
        } catch (RocksDBException e) {
            throw Database.translate(e, false);
        }
    }
}
